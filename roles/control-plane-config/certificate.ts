import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { type Resource, scaledTimeout, sh } from '../../lib/index.ts';
import type { ApiServer } from '../../lib/kubernetes/internal.ts';

const pki = '/etc/kubernetes/pki';

/** Of these names and addresses, those that the certificate is not for; all where there is none. */
export function missingNames(pem: string, names: readonly string[]): readonly string[] {
  if (!pem.includes('BEGIN CERTIFICATE')) return names;
  const certificate = new X509Certificate(pem);
  const written = (certificate.subjectAltName ?? '').split(', ').map((name) => name.toLowerCase());
  const has = (name: string): boolean =>
    isIP(name) === 0
      ? written.includes(`dns:${name.toLowerCase()}`) || certificate.checkHost(name) !== undefined
      : certificate.checkIP(name) !== undefined;
  return names.filter((name) => !has(name));
}

/**
 * The API server shows a certificate that is for all of these names. It takes a new one up by itself, within a minute. kubeadm makes
 * it beside the old one; key and certificate then take their places at once.
 */
export function certificateFor(names: readonly string[], config: string, api: ApiServer): Resource<readonly string[]> {
  const [address, port] = [api.address, api.port];
  return {
    kind: 'certificate',
    id: 'of the API server',
    probe: {
      script: sh`cat ${pki}/apiserver.crt 2>/dev/null || :`,
      parse: (out) => missingNames(out.toString('utf8'), names),
    },
    diff: (missing) => missing.map((name) => ({ path: 'name', to: name })),
    async apply(host) {
      await host.run(
        sh`umask 077
d=$(mktemp -d ${pki}/new.XXXXXX) || exit 1
trap 'rm -rf "$d"' EXIT
sed "s|^kind: ClusterConfiguration|certificatesDir: $d\n&|" >"$d/config" && ln -s ../ca.crt ../ca.key "$d/" || exit 1
kubeadm init phase certs apiserver --config "$d/config" >"$d/log" 2>&1 </dev/null ||
  { tail -n 20 "$d/log" >&2; exit 1; }
chmod 0644 "$d/apiserver.crt"
mv -f "$d/apiserver.key" "$d/apiserver.crt" ${pki}/ || exit 1
serial() { openssl x509 -noout -serial; }
wished=$(serial <${pki}/apiserver.crt)
n=0
until [ "$(openssl s_client -connect ${`${address}:${port}`} </dev/null 2>/dev/null | serial 2>/dev/null)" = "$wished" ]; do
  n=$((n + 1)); [ $n -lt ${scaledTimeout(90)} ] || { echo 'the API server still shows the old one' >&2; exit 1; }
  sleep 1
done`,
        { stdin: config, what: 'a new certificate for the API server' },
      );
    },
  };
}
