import type { z } from 'zod';
import { hostApiServer, requireControlPlane } from '../../kube/control-plane/nodes.ts';
import { drainNode } from '../../kube/drain/drain.ts';
import { isOnlyNode } from '../../kube/drain/only-node.ts';
import { runcPath } from '../../kube/paths.ts';
import { nodeVersionsProbe } from '../../kube/upgrade/node-versions.ts';
import { defineRole, type RoleContext } from '../../lib/index.ts';
import { describeSkippedContainerd, listDrainReasons } from './reasons.ts';
import { nodeDrainedVars } from './vars.ts';

type NodeDrainedVars = z.output<typeof nodeDrainedVars>;

/**
 * Drains the node if its kubelet, containerd or runc is about to be upgraded. `kubelet-upgrade` uncordons it, in this
 * run or a later one. The only Node of a cluster is not drained.
 */
export const nodeDrained = defineRole({ name: 'node-drained', vars: nodeDrainedVars, run: drainIfNeeded });

async function drainIfNeeded(context: RoleContext, vars: NodeDrainedVars): Promise<void> {
  const { host, read, note } = context;
  const desired = { kubelet: vars.version, containerd: vars.containerd, runc: vars.runc };
  const current = await read(nodeVersionsProbe(host.name, runcPath));
  if (current.problem !== undefined)
    note(`cannot read the Node, so its kubelet counts as outdated: ${current.problem}`);
  const reasons = listDrainReasons(current, desired);
  if (reasons.length === 0) return;
  note(reasons.join(', '));
  const skipped = describeSkippedContainerd(current.containerd, vars.containerd);
  if (skipped !== undefined) note(skipped);
  const via = await requireControlPlane(context, vars, 'recover a control-plane node first: a drain needs the API');
  if (await isOnlyNode(context, via, vars)) return note(`${host.name} is the only Node, so it is not drained`);
  await drainNode(
    context,
    { node: host.name, via, api: hostApiServer(via.host, vars) },
    {
      ...vars,
      why: `upgrade: ${reasons.join(', ')}`,
    },
  );
}
