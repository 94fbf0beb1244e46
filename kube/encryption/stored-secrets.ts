import { type Probe, type Resource, type Script, sh } from '../../lib/index.ts';
import { named } from '../../lib/internal.ts';
import { defineKubectl, type NamedApiServer } from '../api/kubectl.ts';
import { staticPodManifestPath } from '../control-plane/static-pod.ts';
import { defineEtcdctl } from '../etcd/etcdctl.ts';
import type { ExternalEtcd } from '../kubeadm/settings.ts';
import { oneShot } from '../one-shot.ts';
import { identity } from './config.ts';

/** How a control-plane node reaches its API server and etcd. */
export interface StorageAccess {
  readonly api: NamedApiServer;
  readonly externalEtcd: ExternalEtcd | undefined;
}

const pageSize = 200;

/** Reduces the output of `etcdctl get -w fields` to `KEY PROVIDER` lines, and a last line `more true` or `more false`. */
const summarizeFields = `/^"Key" : / { key = substr($3, 2, length($3) - 2) }
/^"Value" : / { split($3, part, ":"); print key, (part[1] != "\\"k8s" || part[2] != "enc" ? "${identity}" : part[3] == "secretbox" ? part[5] : part[3]) }
/^"More" : / { print "more", $3 }`;

/**
 * Defines `k`, and `list_secrets [PAGES]`, which reads etcd and prints `NAMESPACE/NAME PROVIDER` for each Secret. An
 * encrypted value starts with `k8s:enc:secretbox:v1:KEY:`. The values stay in a pipe on the host.
 */
const defineListSecrets = ({ api, externalEtcd }: StorageAccess): Script => sh`
${defineEtcdctl(api, externalEtcd)}
${defineKubectl(api)}
list_secrets() {
  root=$(sed -n 's|^ *- --etcd-prefix=/*||p' ${staticPodManifestPath('kube-apiserver')})
  root=/\${root:-registry}; root=\${root%/}/secrets
  from=$root/ pages=0
  while :; do
    page=$(e get "$from" "$root"0 --limit ${pageSize} --command-timeout=30s -w fields | cut -c 1-600 | awk ${summarizeFields})
    case $page in *'more true' | *'more false') ;; *) echo 'cannot read the Secrets in etcd' >&2; return 1 ;; esac
    printf '%s\n' "$page" | sed '$d' | cut -c $((\${#root} + 2))-
    pages=$((pages + 1))
    case $page in *'more false') return 0 ;; esac
    [ $pages != "\${1:-}" ] || return 0
    # No character of a name sorts before "!".
    from=$(printf '%s\n' "$page" | tail -n 2 | sed 's/ .*/!/; q')
  done
}`;

const sampledPages = 10;

/** Counts the first 2000 Secrets in etcd by provider. Reading all could transfer gigabytes. */
export const storedSecretsProbe = (access: StorageAccess): Probe<Readonly<Record<string, number>>> => ({
  script: named(
    'stored-secrets',
    sh`${defineListSecrets(access)}
all=$(list_secrets ${sampledPages}) || exit 1
printf '%s\n' "$all" | awk 'NF { count[$2]++ } END { for (name in count) print name, count[name] }'`,
  ),
  parse: (out) =>
    Object.fromEntries(
      [...out.toString('utf8').matchAll(/^(\S+) (\d+)$/gm)].map(([, name = '', count]) => [name, Number(count)]),
    ),
});

const toObjects = `NF { split($1, id, "/"); printf "{\\"apiVersion\\":\\"v1\\",\\"kind\\":\\"Secret\\",\\"metadata\\":{\\"namespace\\":\\"%s\\",\\"name\\":\\"%s\\"}}\\n", id[1], id[2] }`;

/**
 * An empty patch makes the API server store a Secret with its current provider. It cannot undo a concurrent change, and
 * works on immutable Secrets. Its result is ignored, because a Secret may have been deleted: only etcd decides.
 */
const rewriteScript = (access: StorageAccess, target: string): Script => sh`${defineListSecrets(access)}
${defineKubectl(access.api, 3000)}
before= errors=
while :; do
  all=$(list_secrets) || exit 1
  outdated=$(printf '%s\n' "$all" | awk -v target=${target} 'NF && $2 != target')
  [ -n "$outdated" ] || break
  if [ "$outdated" = "$before" ]; then
    printf '%s\n' "$errors" | head -n 5 | cut -c 1-400 >&2
    echo 'These Secrets could not be rewritten, so the previous keys are kept:' >&2
    printf '%s\n' "$outdated" | head -n 10 >&2
    exit 1
  fi
  before=$outdated
  errors=$(printf '%s\n' "$outdated" | awk ${toObjects} | k patch --type merge -p '{}' -f - 2>&1 >/dev/null)
done
[ -z "$all" ] || exit 0
served=$(k get secrets --all-namespaces -o name) || exit 1
[ -z "$served" ] || { echo "the cluster has Secrets, but this etcd has none: check --etcd-servers-overrides" >&2; exit 1; }`;

/** Stores every Secret with `target`, the provider that all API servers write with, and verifies that in etcd. */
export function rewrittenSecrets(access: StorageAccess, target: string): Resource<undefined> {
  const what = `rewrite all Secrets ${target === identity ? 'in plain text' : 'with the newest key'}`;
  return oneShot('secrets', 'etcd', [{ path: what }], (host) =>
    host.run(rewriteScript(access, target), { what, timeout: 3600 }),
  );
}
