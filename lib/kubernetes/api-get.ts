import { type Script, sh } from '../index.ts';
import { defineApiReader } from '../internal.ts';
import { type ApiServer, defineKubectl } from './kubectl.ts';
import { adminConf } from './paths.ts';

// Succeeds if there are `count` responses, all 200 or 404, and only then prints the bodies of the former.
const selectFound = `/^#kubectl$/ { found = error = ""; seen = 0 }
/^#problem / { error = substr($0, 10) }
/^#[0-9]/ { if ($1 == "#200") found = found body "\\n"; if ($1 == "#200" || $1 == "#404") seen++; else error = $2 ": " body }
/^#/ { body = ""; next }
NF { body = $0 }
END { if (seen != count) { print error | "cat >&2"; exit 1 }; printf "%s", found }`;

/**
 * Defines the shell functions `k` and `api_get PATH...`, which prints one line of JSON for each path that exists, and
 * fails if the API server does not answer. It reads as cluster admin, in a subshell that keeps the reader's variables.
 */
export const defineApiGet = (api: ApiServer): Script => sh`${defineKubectl(api)}
api_get() {
  {
${defineApiReader({ kubeconfig: adminConf, server: `https://${api.address}:${api.port}`, kubectl: sh`k` })}
    for path; do shift; set -- "$@" "$path?pretty=false"; done
    api_read application/json "$@"
  } | awk -v count=$# ${selectFound}
}`;

/** Returns the API path of an object in kube-system. */
export const systemObjectPath = (resource: 'configmaps' | 'services' | 'daemonsets', name: string): string =>
  `/${resource === 'daemonsets' ? 'apis/apps' : 'api'}/v1/namespaces/kube-system/${resource}/${name}`;

/** Parses the output of `api_get`. */
export const parseApiObjects = (text: string): readonly unknown[] =>
  text
    .split('\n')
    .filter((line) => line.startsWith('{'))
    .map((line): unknown => JSON.parse(line));
