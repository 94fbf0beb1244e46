import { type ApiServer, defineKubectl } from '../../kube/api/kubectl.ts';
import { lines, type Resource, refused, type Script, sh, type Writer } from '../../lib/index.ts';
import type { NodePlan } from './plan.ts';
import { type LiveNodes, nodesProbe } from './state.ts';

export const kind = 'node-metadata';
export const id = 'labels, taints and annotations';

/** Returns the plan of each Node by its name. */
export type PlanNodes = (live: LiveNodes) => ReadonlyMap<string, NodePlan>;

const maxAttempts = 5;
const parallelPatches = 4;
const patchSeconds = 240;

/** Patches the Nodes that differ, with one request for each. Nodes with the same patch share one kubectl process. */
export function patchedNodes(plan: PlanNodes, api: ApiServer): Resource<LiveNodes> {
  const probe = nodesProbe(api);
  return {
    kind,
    id,
    probe,
    diff: (live) => [...plan(live).values()].flatMap(({ changes }) => changes),
    async apply(host, live) {
      let pending = groupByPatch(plan(live));
      // Controllers change the taints of a Node, above all a new one, and a patch of the previous list is rejected.
      for (let attempt = 1; pending.size > 0; attempt++) {
        const errors = await sendPatches(host, pending, api);
        if (errors === '') return;
        if (attempt === maxAttempts) throw patchError(errors);
        pending = groupByPatch(plan(probe.parse((await host.run(probe.script, { what: 'list the Nodes' })).stdout)));
      }
    },
  };
}

type NodesByPatch = ReadonlyMap<string, readonly string[]>;

function groupByPatch(plans: ReadonlyMap<string, NodePlan>): NodesByPatch {
  const groups = new Map<string, readonly string[]>();
  for (const [name, { patch }] of plans) {
    const text = JSON.stringify(patch);
    if (patch.length > 0) groups.set(text, [...(groups.get(text) ?? []), name]);
  }
  return groups;
}

/** Returns what kubectl reported for the patches that failed. It is one command, because the Nodes are listed after each. */
async function sendPatches(host: Writer, groups: NodesByPatch, api: ApiServer): Promise<string> {
  const scripts = [...groups].flatMap(([patch, names], i) => [
    patchInBackground(patch, names),
    ...((i + 1) % parallelPatches === 0 ? [sh`wait`] : []),
  ]);
  const timeout = (Math.ceil(groups.size / parallelPatches) + 1) * patchSeconds;
  const script = lines(defineKubectl(api, patchSeconds), ...scripts, sh`wait`);
  return (await host.run(script, { what: 'patch Nodes', timeout })).stdout.toString('utf8');
}

/**
 * A file of names spares kubectl from reading each Node first. The patch goes through a pipe, because annotations may
 * exceed the size of an argument.
 */
function patchInBackground(patch: string, names: readonly string[]): Script {
  const items = names.map((name) => ({ apiVersion: 'v1', kind: 'Node', metadata: { name } }));
  return sh`printf %s ${patch} | {
  said=$(printf %s ${JSON.stringify({ apiVersion: 'v1', kind: 'List', items })} |
    k patch -f - --type json --patch-file /dev/fd/3 2>&1 >/dev/null) || printf '%s\n' "\${said:-kubectl timed out}"
} 3<&0 &`;
}

const patchError = (errors: string) =>
  refused(`Nodes could not be patched in ${maxAttempts} attempts`, {
    touched: true,
    said: errors.trim().split('\n').slice(-20).join('\n'),
    fix: 'correct what the API server rejects, in the var node or in the admission policy, and run again',
  });
