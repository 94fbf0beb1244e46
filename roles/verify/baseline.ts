// A run answers for the pods that konverge manages, and for those that were healthy when it began.

import { type ControlPlaneAccess, hostApiServer, isActingNode } from '../../kube/control-plane/nodes.ts';
import { recordEarlierFaults } from '../../kube/diagnosis/earlier-faults.ts';
import { recordUnhealthyPods, settledMs } from '../../kube/upgrade/unhealthy-pods.ts';
import { asKonvergeError, defineRole, type HostHandle } from '../../lib/index.ts';
import { groupBy, runState } from '../../lib/internal.ts';
import { type ClusterState, clusterStateProbe, hasEnded, isUnready, type PodView } from './cluster-state.ts';
import { verifyVars } from './vars.ts';

const getState = runState((): { baseline?: ClusterState } => ({}));

/** Returns the run's first observation. */
export const getBaseline = (): ClusterState | undefined => getState().baseline;

/** Keeps the state unless the run has an earlier one, so it is safe to repeat. */
export function keepBaseline(state: ClusterState): void {
  if (getBaseline() !== undefined) return;
  getState().baseline = state;
  recordEarlierFaults({
    nodes: state.nodes.filter(({ ready }) => !ready).map(({ name }) => name),
    pods: state.pods.filter((pod) => isManaged(pod) && isUnready(pod)).map(({ name }) => name),
  });
  const isUnhealthy = (pod: PodView): boolean => countByHealth([pod], state.now).unhealthy > 0;
  recordUnhealthyPods([...groupRunning(state).values()].flat().filter(isUnhealthy));
}

/** Observes the pods before the first change. Without an API there is no baseline, and every pod must become Ready. */
export const verifyPreflight = defineRole({
  name: 'verify-preflight',
  vars: verifyVars.pick({ controlPlaneGroup: true, apiPort: true }),
  async run(context, access) {
    if (await isActingNode(context, access)) await observeBaseline(context, access);
  },
});

/** Reads the baseline through the control-plane node `via`. */
export async function observeBaseline(via: HostHandle, access: ControlPlaneAccess): Promise<void> {
  try {
    keepBaseline(await via.read(clusterStateProbe(hostApiServer(via.host, access))));
  } catch (error) {
    if (asKonvergeError(error).code !== 'ProbeFailed') throw error;
  }
}

/** Identifies a pod across its replacements. A ReplicaSet or Job is named after its owner, plus a hash or a time. */
function getWorkload({ name, owner = '' }: PodView): string {
  const [kind, ownerName = ''] = owner.split('/');
  if (kind === 'ReplicaSet' || kind === 'Job') return ownerName.replace(/-[^-]+$/, '');
  return kind === 'Node' || ownerName === '' ? name : ownerName;
}

const managedWorkload =
  /^(?:kube-proxy|coredns|node-local-dns|calico-(?:node|typha|kube-controllers)|cilium(?:-operator|-envoy)?)$/;
const controlPlanePods = ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'];

/** Add-ons have checks of their own. */
export const isManaged = (pod: PodView): boolean =>
  managedWorkload.test(getWorkload(pod)) || controlPlanePods.some((name) => pod.name === `${name}-${pod.node}`);

function countByHealth(pods: readonly PodView[], now: Date) {
  const healthy = pods.filter(
    ({ ready, restarts, since }) => ready && (restarts === 0 || now.getTime() - (since?.getTime() ?? 0) > settledMs),
  ).length;
  return { healthy, unhealthy: pods.length - healthy };
}

export const listOtherPods = (pods: readonly PodView[]): readonly PodView[] =>
  pods.filter((pod) => !hasEnded(pod) && !isManaged(pod));

const groupRunning = ({ pods }: ClusterState) => groupBy(listOtherPods(pods), getWorkload);

/** Returns the pods of other parties' workloads that were unhealthy in the baseline, and have not become worse. */
export function findExcusedPods(baseline: ClusterState | undefined, state: ClusterState): readonly PodView[] {
  if (baseline === undefined) return [];
  const earlier = groupRunning(baseline);
  return [...groupRunning(state)].flatMap(([workload, pods]) => {
    const before = countByHealth(earlier.get(workload) ?? [], baseline.now);
    const ready = pods.filter((pod) => pod.ready).length;
    const isWorse = ready < before.healthy && pods.length - ready > before.unhealthy;
    return before.unhealthy > 0 && !isWorse ? pods : [];
  });
}
