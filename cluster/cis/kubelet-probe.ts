import { defineApiGet } from '../../kube/api/api-get.ts';
import type { ApiServer } from '../../kube/api/kubectl.ts';
import { type Probe, sh } from '../../lib/index.ts';
import { getAtPath, isPlainMap } from '../../lib/internal.ts';

/** The KubeletConfiguration that a kubelet runs with, after defaults, drop-in files and flags. */
export type KubeletConfiguration = Readonly<Record<string, unknown>>;

/**
 * Asks the kubelets for their configuration, concurrently and through an API server. A kubelet that does not answer has
 * no entry. The probe runs on a control-plane node, and fails if its API server is not ready.
 */
export const kubeletConfigurationsProbe = (
  nodes: readonly string[],
  api: ApiServer,
): Probe<ReadonlyMap<string, KubeletConfiguration>> => ({
  script: sh`${defineApiGet(api)}
k get --raw /readyz >/dev/null || exit 1
d=$(mktemp -d) || exit 1
trap 'rm -rf "$d"' EXIT
for node in ${nodes}; do
  api_get "/api/v1/nodes/$node/proxy/configz" >"$d/$node" 2>/dev/null </dev/null &
done
wait
for node in ${nodes}; do printf '%s %s\n' "$node" "$(tr -d '\n' <"$d/$node")"; done`,
  parse: (out) => new Map(out.toString('utf8').split('\n').flatMap(parseAnswer)),
});

function parseAnswer(line: string): readonly (readonly [string, KubeletConfiguration])[] {
  const [, node = '', json = ''] = /^(\S+) (.*)$/.exec(line) ?? [];
  try {
    const configuration = getAtPath(JSON.parse(json), ['kubeletconfig']);
    return isPlainMap(configuration) ? [[node, configuration]] : [];
  } catch {
    return [];
  }
}
