import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import type { ApiServer } from '../../kube/api/kubectl.ts';
import { type Resource, sh } from '../../lib/index.ts';
import { named, poll } from '../../lib/internal.ts';

const pki = '/etc/kubernetes/pki';

/** Returns the names and addresses that the certificate does not cover, or all of them if there is no certificate. */
export function missingNames(pem: string, names: readonly string[]): readonly string[] {
  if (!pem.includes('BEGIN CERTIFICATE')) return names;
  const certificate = new X509Certificate(pem);
  const sans = (certificate.subjectAltName ?? '').split(', ').map((name) => name.toLowerCase());
  const covers = (name: string): boolean =>
    isIP(name) === 0
      ? sans.includes(`dns:${name.toLowerCase()}`) || certificate.checkHost(name) !== undefined
      : certificate.checkIP(name) !== undefined;
  return names.filter((name) => !covers(name));
}

/**
 * Reissues the API server certificate if it lacks any of these names. kubeadm writes the new pair to a temporary
 * directory, and both files are then moved into place together. The API server reloads them within a minute.
 */
export function apiServerCertificate(
  names: readonly string[],
  config: string,
  { address, port }: ApiServer,
): Resource<readonly string[]> {
  const isServed = sh`[ "$(openssl s_client -connect ${`${address}:${port}`} </dev/null 2>/dev/null | serial 2>/dev/null)" = "$expected" ]`;
  return {
    kind: 'certificate',
    id: 'kube-apiserver',
    probe: {
      script: named('api-server-certificate', sh`cat ${pki}/apiserver.crt 2>/dev/null || :`),
      parse: (out) => missingNames(out.toString('utf8'), names),
    },
    diff: (missing) => missing.map((name) => ({ path: 'SAN', to: name })),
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
expected=$(serial <${pki}/apiserver.crt)
${poll(isServed, { seconds: 180 })} || { echo 'the API server still serves the old certificate' >&2; exit 1; }`,
        { stdin: config, what: 'reissue the API server certificate' },
      );
    },
  };
}
