import { lines, type Probe, type Script, sh } from '../../lib/index.ts';
import { named } from '../../lib/internal.ts';
import { type ApiServer, defineKubectl } from './kubectl.ts';
import { defineAdminClient } from './request.ts';

// Succeeds if there are `count` responses, all 200 or 404, and only then prints the bodies of the former. Otherwise it
// prints the message of each Status, or the body if it is none.
const selectFound = String.raw`/^#page$/ { next }
/^#problem / { errors = errors substr($0, 10) "\n"; next }
!/^#/ { body = body $0 "\n"; last = $0; next }
$1 == "#200" { found = found body }
$1 == "#200" || $1 == "#404" { seen++; body = last = ""; next }
{
  if (match(last, /"message":"([^"\\]|\\.)*"/)) { last = substr(last, RSTART + 11, RLENGTH - 12); gsub(/\\"/, "\"", last) }
  errors = errors "GET " $2 ": HTTP " substr($1, 2) ": " last "\n"; body = last = ""
}
END { if (seen != count) { printf "%s", errors | "cat >&2"; exit 1 }; printf "%s", found }`;

/**
 * Defines the shell functions `k` and `api_get PATH...`, which prints one line of JSON for each object that exists and
 * each page of a list. If a read fails, it fails with the API server's response on stderr. It reads as cluster admin, in
 * a subshell that keeps the reader's variables.
 */
export const defineApiGet = (api: ApiServer): Script => sh`${defineKubectl(api)}
api_get() {
  {
${defineAdminClient(api)}
    api_read application/json "$@"
  } | awk -v count=$# ${selectFound}
}`;

export interface ObjectName {
  /** A kind of the core group or of `kindsByGroup`, whose plural is regular. */
  readonly kind: string;
  readonly namespace?: string;
  readonly name: string;
}

const kindsByGroup = {
  apps: ['DaemonSet', 'Deployment', 'ReplicaSet', 'StatefulSet'],
  batch: ['Job'],
  'rbac.authorization.k8s.io': ['ClusterRole', 'ClusterRoleBinding', 'Role', 'RoleBinding'],
};

export function objectPath({ kind, namespace, name }: ObjectName): string {
  const [group] = Object.entries(kindsByGroup).find(([, kinds]) => kinds.includes(kind)) ?? [];
  const scope = namespace === undefined ? '' : `/namespaces/${namespace}`;
  return `/${group === undefined ? 'api' : `apis/${group}`}/v1${scope}/${kind.toLowerCase()}s/${name}`;
}

/** Returns the API path of an object in kube-system. */
export const systemObjectPath = (kind: 'ConfigMap' | 'Service' | 'DaemonSet' | 'Deployment', name: string): string =>
  objectPath({ kind, namespace: 'kube-system', name });

/** Parses the output of `api_get`. */
export const parseApiObjects = (text: string): readonly unknown[] =>
  text
    .split('\n')
    .filter((line) => line.startsWith('{'))
    .map((line): unknown => JSON.parse(line));

/** Returns a named probe that reads these paths with `api_get`. */
export const apiObjectsProbe = <State>(
  name: string,
  api: ApiServer,
  paths: readonly string[],
  parse: (objects: readonly unknown[]) => State,
): Probe<State> => ({
  script: named(name, lines(defineApiGet(api), sh`api_get ${paths}`)),
  parse: (out) => parse(parseApiObjects(out.toString('utf8'))),
});
