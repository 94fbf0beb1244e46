import { type Probe, type Resource, scaledTimeout, sh } from '../../lib/index.ts';
import { caFile, checkKubeletHealth, kubeletClientFile, kubeletConf } from '../../lib/kubernetes/internal.ts';
import { diffKubeletClient, type KubeletClient, kubeletClientProbe } from './bootstrap.ts';

const caKey = '/etc/kubernetes/pki/ca.key';

/** Whether this host can sign for the cluster, as a control plane can unless the key of its CA is kept elsewhere. */
export const hasCaKeyProbe: Probe<boolean> = {
  script: sh`[ ! -s ${caKey} ] || echo yes`,
  parse: (out) => out.toString('utf8').trim() === 'yes',
};

/**
 * The kubelet of a control plane has a certificate that is good, made with the CA that lies beside it. Nobody is asked: it is this
 * kubelet that starts the API server.
 */
export const locallySignedCertificate = (name: string): Resource<KubeletClient> => ({
  kind: 'kubelet-certificate',
  id: name,
  probe: kubeletClientProbe,
  diff: diffKubeletClient,
  async apply(host) {
    await host.run(signed(name), { what: `new certificate for ${name}`, timeout: 180 });
  },
});

// A file of its own that `current` leads to, as the kubelet does it: it renews no other.
const signed = (name: string) => sh`umask 077
d=$(mktemp -d /run/konverge-kubelet.XXXXXX) || exit 1
trap 'rm -rf "$d"' EXIT
openssl ecparam -name prime256v1 -genkey -noout -out "$d/key" || exit 1
printf '%s\n' '[req]' prompt=no distinguished_name=dn '[dn]' O=system:nodes ${`CN=system:node:${name}`} >"$d/request"
printf '%s\n' keyUsage=critical,digitalSignature extendedKeyUsage=clientAuth >"$d/usage"
openssl req -new -sha256 -config "$d/request" -key "$d/key" -out "$d/csr" &&
  openssl x509 -req -sha256 -days 365 -set_serial "0x$(openssl rand -hex 16)" -CA ${caFile} -CAkey ${caKey} \
    -extfile "$d/usage" -in "$d/csr" -out "$d/crt" 2>/dev/null || { echo 'openssl could not sign it' >&2; exit 1; }
current=${kubeletClientFile}
new=\${current%current.pem}$(date -u +%Y-%m-%d-%H-%M-%S).pem
mkdir -p "\${current%/*}" && cat "$d/crt" "$d/key" >"$new" && ln -sfn "$new" "$current.new" && mv -fT "$current.new" "$current" || exit 1
sed -e "s|client-certificate-data: .*|client-certificate: $current|" -e "s|client-key-data: .*|client-key: $current|" \
  ${kubeletConf} >${`${kubeletConf}.konverge`} && mv -f ${`${kubeletConf}.konverge`} ${kubeletConf} || exit 1
systemctl restart kubelet || exit 1
n=0
until ${checkKubeletHealth}; do
  n=$((n + 1)); [ $n -lt ${scaledTimeout(60)} ] || { journalctl -u kubelet -n 20 --no-pager >&2; exit 1; }
  sleep 2
done`;
