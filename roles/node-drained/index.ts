import { type Context, defineRole, refused } from '../../lib/index.ts';
import { drainedNode, findHealthyControlPlane, hostApiServer } from '../../lib/kubernetes/internal.ts';
import { nodePrograms, reasonsToDrain } from './reasons.ts';
import { type NodeDrainedVars, nodeDrainedVars } from './vars.ts';

/**
 * Afterwards the node’s pods have gone elsewhere, if what carries them is about to be upgraded; else nothing is touched. The cordon
 * is a lease: `kubelet-upgrade` gives it back, in this run or in the next.
 */
export const nodeDrained = defineRole({ name: 'node-drained', vars: nodeDrainedVars, run: sendPodsAway });

async function sendPodsAway(context: Context, vars: NodeDrainedVars): Promise<void> {
  const { host, read, note } = context;
  const wished = { kubelet: vars.version, containerd: vars.containerd, runc: vars.runc };
  const reasons = reasonsToDrain(await read(nodePrograms(host.name)), wished);
  if (reasons.length === 0) return;
  note(reasons.join(', '));
  const via = await findHealthyControlPlane(context, vars);
  if (via === undefined) {
    throw refused('no control plane with a ready API server can be reached', {
      fix: 'a node is drained through any of them: bring one back first',
    });
  }
  const { seconds, evenAlone } = vars;
  await via.ensure(
    drainedNode(host.name, hostApiServer(via.host, vars), {
      why: `upgrade: ${reasons.join(', ')}`,
      seconds,
      evenAlone,
    }),
  );
}

export { drainSettings, nodeDrainedVars } from './vars.ts';
