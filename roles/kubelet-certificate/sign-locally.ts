import { checkKubeletHealth } from '../../kube/api/kubectl.ts';
import { caFile, kubeletClientFile, kubeletConf } from '../../kube/paths.ts';
import { type Probe, type Resource, scaledTimeout, sh } from '../../lib/index.ts';
import { diffKubeletClient, type KubeletClient, kubeletClientProbe } from './bootstrap.ts';

const caKey = '/etc/kubernetes/pki/ca.key';

/** Checks for the cluster CA's key, which a control-plane node has unless the CA is external. */
export const hasCaKeyProbe: Probe<boolean> = {
  script: sh`[ ! -s ${caKey} ] || echo yes`,
  parse: (out) => out.toString('utf8').trim() === 'yes',
};

/** Signs a kubelet client certificate with the local CA. It does not use the API server, which this kubelet starts. */
export const locallySignedCertificate = (name: string): Resource<KubeletClient> => ({
  kind: 'kubelet-certificate',
  id: name,
  probe: kubeletClientProbe,
  diff: diffKubeletClient,
  async apply(host) {
    await host.run(signScript(name), { what: `sign a new kubelet certificate for ${name}`, timeout: 180 });
  },
});

// Write a dated file and link `current` to it, as the kubelet does. It cannot rotate a regular file.
const signScript = (name: string) => sh`umask 077
d=$(mktemp -d /run/konverge-kubelet.XXXXXX) || exit 1
trap 'rm -rf "$d"' EXIT
openssl ecparam -name prime256v1 -genkey -noout -out "$d/key" || exit 1
printf '%s\n' '[req]' prompt=no distinguished_name=dn '[dn]' O=system:nodes ${`CN=system:node:${name}`} >"$d/request"
printf '%s\n' keyUsage=critical,digitalSignature extendedKeyUsage=clientAuth >"$d/usage"
openssl req -new -sha256 -config "$d/request" -key "$d/key" -out "$d/csr" &&
  openssl x509 -req -sha256 -days 365 -set_serial "0x$(openssl rand -hex 16)" -CA ${caFile} -CAkey ${caKey} \
    -extfile "$d/usage" -in "$d/csr" -out "$d/crt" 2>/dev/null || { echo 'openssl could not sign the kubelet certificate' >&2; exit 1; }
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
