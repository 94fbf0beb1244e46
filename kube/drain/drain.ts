import {
  asKonvergeError,
  type Change,
  type Context,
  type HostHandle,
  precondition,
  type Resource,
  refused,
  sh,
  type Writer,
} from '../../lib/index.ts';
import type { ApiServer } from '../api/kubectl.ts';
import { getDrains, startDrain } from './availability.ts';
import { type Budgets, budgetsProbe, findBlockingBudgets } from './budgets.ts';
import { getCordonTime, getPlannedDrains, uncordonNode } from './cordon.ts';
import { evictPods } from './evict.ts';
import { markForGate } from './gate.ts';
import { checkUnmanagedPods } from './obstacles.ts';
import type { Drain, DrainOptions } from './options.ts';
import { isTypha, isUnmanaged, type PodSummary, qualifiedName } from './pods.ts';
import { type DrainState, drainStateProbe, type NodeWithPods } from './state.ts';

/** Ensures `drainedNode` for a role, on the control-plane node `via`, whose API server is `api`. */
export async function drainNode(
  { check, note, failedHosts }: Context,
  { node, via, api }: { readonly node: string; readonly via: HostHandle; readonly api: ApiServer },
  options: DrainOptions,
): Promise<void> {
  const budgets = check ? await via.read(budgetsProbe(api)) : undefined;
  const [{ status }] = await via.ensure(drainedNode(node, api, { ...options, note, failedHosts }, budgets));
  if (status === 'would-change') getPlannedDrains().set(node, options.batchNodes ?? []);
}

/**
 * Cordons a Node and evicts its pods, by the rules in rules.ts. Runs on a control-plane node. The cordon annotation
 * lets a later run resume; `uncordonedNode` removes it. `budgets` only add to the description of the changes.
 * @throws Refused on timeout, naming the remaining pods, after uncordoning the Node
 */
export function drainedNode(
  node: string,
  api: ApiServer,
  options: DrainOptions,
  budgets: Budgets = new Map(),
): Resource<DrainState> {
  return {
    kind: 'drain',
    // This drain may wait until another node has been uncordoned through the same host.
    concurrent: true,
    id: node,
    ...guardUnmanagedPods(node, api, options),
    diff(state, prior): readonly Change[] {
      if (state === undefined) return [];
      // `apply` has seen each pod leave, so those that are there afterwards are replacements.
      const pods = prior.changed(this) ? [] : state.pods.filter((pod) => !hasReturned(pod, state));
      return [
        ...(state.unschedulable ? [] : [{ path: 'cordon', to: options.why }]),
        ...pods.map((pod) => ({ path: 'pod', from: qualifiedName(pod), to: describeEviction(pod, budgets, options) })),
      ];
    },
    async apply(host, state) {
      if (state !== undefined) await runDrain({ ...options, ...connect(host, node), node, api }, state);
    },
  };
}

/** Whether an earlier run has left the pod on the Node that it drained. */
const hasReturned = (pod: PodSummary, { lease }: NodeWithPods): boolean =>
  lease !== undefined &&
  !pod.isTerminating &&
  pod.toleratesCordon &&
  (isTypha(pod) || pod.createdAt > getCordonTime(lease));

function connect(writer: Writer, node: string): Pick<Drain, 'host' | 'read' | 'report'> {
  const what = `drain ${node}`;
  // A drain reads the cluster itself in each round.
  const host: Writer = { ...writer, run: (script, options) => writer.run(script, { ...options, reprobe: false }) };
  let reported = '';
  return {
    host,
    // The environment of a pod may have passwords.
    read: async (probe) => probe.parse((await host.run(probe.script, { what, secret: true })).stdout),
    async report(text) {
      if (text !== reported && text !== '') await host.run(sh`printf 'waiting: %s\n' ${text}`, { what });
      reported = text;
    },
  };
}

async function runDrain(drain: Drain, before: NodeWithPods): Promise<void> {
  const { host, node, api } = drain;
  await startDrain(drain);
  try {
    if (drain.gate) await markForGate(drain);
    // Pods may have arrived until the cordon.
    const { pods = [] } = (await drain.read(drainStateProbe(node, api))) ?? {};
    const targets = pods.filter((pod) => !hasReturned(pod, before));
    if (targets.length > 0) await evictPods(drain, targets);
  } catch (error) {
    const isOwnCordon = !before.unschedulable || before.lease !== undefined;
    if (isOwnCordon && asKonvergeError(error).code === 'Refused') await uncordonNode(host, node, api);
    throw error;
  } finally {
    getDrains().evicting.delete(node);
  }
}

type UnmanagedPolicy = Pick<DrainOptions, 'deleteUnmanagedPods'>;

/**
 * Checks up front that a drain would lose no pods.
 * @throws Refused if the Node has pods without a controller that cannot end
 */
export const drainPrecondition = (node: string, via: ApiServer, policy: UnmanagedPolicy): Resource<DrainState> =>
  precondition('drainable', node, guardUnmanagedPods(node, via, policy));

const guardUnmanagedPods = (node: string, via: ApiServer, policy: UnmanagedPolicy) => ({
  probe: drainStateProbe(node, via),
  refuse(state: DrainState) {
    const [problem] = checkUnmanagedPods(node, state?.pods ?? [], policy);
    return problem && refused(problem.message, { fix: problem.fix });
  },
});

function describeEviction(pod: PodSummary, budgets: Budgets, { seconds, deleteUnmanagedPods }: DrainOptions): string {
  if (pod.isFinished) return `given ${seconds} s to unmount its volumes`;
  if (isUnmanaged(pod) && !deleteUnmanagedPods) return `given ${seconds} s to end (no controller)`;
  const patience = pod.canEnd ? `given ${seconds} s to end, then ` : '';
  if (isUnmanaged(pod)) return `${patience}deleted permanently (no controller)`;
  const blocking = findBlockingBudgets(pod, budgets);
  const condition =
    blocking.length === 0 ? '' : ` ${isTypha(pod) ? 'if' : 'once'} ${blocking.map(qualifiedName).join(', ')} allows it`;
  const { hasEmptyDir, graceSeconds } = pod;
  const delay =
    graceSeconds > seconds ? `; it may take ${graceSeconds} s to stop, and the drain waits ${seconds} s` : '';
  return `${patience}evicted${condition}${hasEmptyDir ? ', which deletes its emptyDir data' : ''}${delay}`;
}
