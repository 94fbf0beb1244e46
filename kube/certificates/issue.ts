// kubeadm keeps existing certificates, so these scripts let it write to a temporary directory. They read its configuration from stdin.

import type { Script } from '../../lib/index.ts';
import { sh } from '../../lib/index.ts';
import { pkiDir } from '../paths.ts';
import { appendChain } from './authorities.ts';

/** Runs phases of `kubeadm init phase certs` in `$d`, which is removed when the script exits. `prepare` runs first. */
export const runCertPhases = (phases: readonly string[], prepare: Script = sh`:`): Script => sh`umask 077
d=$(mktemp -d ${pkiDir}/new.XXXXXX) || exit 1
trap 'rm -rf "$d"' EXIT
sed "s|^kind: ClusterConfiguration|certificatesDir: $d\n&|" >"$d/config" && ${prepare} || exit 1
for phase in ${phases}; do
  kubeadm init phase certs "$phase" --config "$d/config" >"$d/log" 2>&1 </dev/null || { tail -n 20 "$d/log" >&2; exit 1; }
done`;

/** Issues certificates, such as `etcd/peer`, for the names in the configuration, and then moves each pair into place. */
export function reissueCertificates(paths: readonly string[]): Script {
  const linkCas = sh`mkdir "$d/etcd" && ln -s ../ca.crt ../ca.key ../front-proxy-ca.crt ../front-proxy-ca.key "$d/" && ln -s ../../etcd/ca.crt ../../etcd/ca.key "$d/etcd/"`;
  return sh`${runCertPhases(
    paths.map((path) => path.replace('/', '-')),
    linkCas,
  )}
for name in ${paths}; do
  chmod 0644 "$d/$name.crt" && mv -f "$d/$name.key" "$d/$name.crt" "$(dirname ${pkiDir}/"$name")/" || exit 1
done
${appendChain} || exit 1`;
}
