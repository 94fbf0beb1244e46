// Decides how a rollout continues while Nodes are down. Their pods count as unavailable and never terminate, which can
// stop a controller for good.

import { z } from 'zod';
import { listSelectedHosts } from '../../lib/internal.ts';
import { conditionField, kindRows, type Rows } from './listing.ts';
import { nodeReadyRows } from './nodes.ts';

/** A DaemonSet, Deployment or StatefulSet. */
export interface WorkloadName {
  readonly kind: string;
  readonly name: string;
}

export interface RolloutPod {
  readonly name: string;
  /** Empty until it is scheduled, unless it can have only one Node, as in a DaemonSet. */
  readonly node: string;
  /** For example `ReplicaSet/web-5d4`. */
  readonly owner: string;
  readonly phase: string;
  readonly isReady: boolean;
  /** It has been Ready for the workload's `minReadySeconds`. */
  readonly isAvailable: boolean;
  /** Its kubelet has begun to run it. */
  readonly hasStarted: boolean;
  readonly isTerminating: boolean;
  readonly isUnschedulable: boolean;
  readonly isOutdated: boolean;
}

export type RolloutStep =
  /** Deletes one outdated pod of a DaemonSet. */
  | { readonly type: 'replace'; readonly pods: readonly [RolloutPod] }
  /** Deletes pods on Nodes that are down, gracefully, so that their ReplicaSet creates others. */
  | { readonly type: 'evict'; readonly pods: readonly RolloutPod[] }
  /** Removes a label from terminating pods, so that a Deployment with the strategy Recreate no longer waits for them. */
  | { readonly type: 'unlabel'; readonly pods: readonly RolloutPod[]; readonly label: string }
  /** Removes one old pod of a Deployment. */
  | { readonly type: 'scale'; readonly replicaSet: string; readonly from: number };

export interface RolloutPlan {
  /** Why the rollout is not finished. Undefined if it is, except on the Nodes that are down. */
  readonly pending?: string;
  readonly step?: RolloutStep;
  /** The number of outdated pods, which measures the progress. */
  readonly outdated: number;
}

export interface RolloutPolicy {
  /** The Deployments keep no data and tolerate a short outage, so a second instance or none is safe. */
  readonly isStateless: boolean;
  readonly mayEvict: boolean;
}

const owner = '{.metadata.ownerReferences[0].kind}/{.metadata.ownerReferences[0].name}';
const revisionHash = '{.metadata.labels.controller-revision-hash}';
const deploymentRevision = String.raw`{.metadata.annotations.deployment\.kubernetes\.io/revision}`;

/** The kinds use different fields; only one of each pair is set. */
const workloadFields = [
  '{.metadata.name}',
  '{.spec.updateStrategy.type}{.spec.strategy.type}',
  String.raw`{.metadata.annotations.deprecated\.daemonset\.template\.generation}${deploymentRevision}`,
  '{.metadata.generation}',
  '{.status.observedGeneration}',
  '{.spec.replicas}{.status.desiredNumberScheduled}',
  '{.status.updatedReplicas}',
  '{.spec.updateStrategy.rollingUpdate.partition}',
  '{.spec.selector.matchLabels}',
  '{.spec.minReadySeconds}',
  '{.spec.updateStrategy.rollingUpdate.maxUnavailable}',
  '{.spec.updateStrategy.rollingUpdate.maxSurge}',
  '{.status.currentNumberScheduled}',
];

export const rolloutKinds = [
  'nodes',
  'daemonsets',
  'deployments',
  'statefulsets',
  'replicasets',
  'controllerrevisions',
  'pods',
];

export const rolloutRows = [
  nodeReadyRows(),
  ...['DaemonSet', 'Deployment', 'StatefulSet'].map((kind) => kindRows(kind, workloadFields)),
  kindRows('ReplicaSet', ['{.metadata.name}', owner, deploymentRevision, '{.spec.replicas}']),
  kindRows('ControllerRevision', [owner, '{.revision}', revisionHash]),
  kindRows('Pod', [
    '{.metadata.name}',
    '{.spec.nodeName}',
    owner,
    '{.metadata.labels.pod-template-generation}',
    revisionHash,
    '{.status.phase}',
    conditionField('Ready'),
    conditionField('PodScheduled'),
    '{.metadata.deletionTimestamp}',
    '{.status.conditions[?(@.type=="Ready")].lastTransitionTime}',
    '{.status.startTime}',
    '{.spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms[*].matchFields[*].values[*]}',
  ]),
].join('');

interface Workload {
  readonly strategy: string;
  readonly isObserved: boolean;
  readonly desired: number;
  readonly updated: number;
  readonly partition: number;
  /** The strategy of a DaemonSet, in pods. */
  readonly maxUnavailable: number;
  readonly maxSurge: number;
  /** How many of a DaemonSet's Nodes have a pod. */
  readonly scheduled: number;
  /** A label that its selector requires. */
  readonly label: string | undefined;
  /** The size of each of its ReplicaSets, by `ReplicaSet/NAME`. */
  readonly sizes: ReadonlyMap<string, number>;
  /** Its pods on Nodes that are up, including terminating ones. */
  readonly live: readonly RolloutPod[];
  /** Its pods on Nodes that are down, including terminating ones. */
  readonly lost: readonly RolloutPod[];
  readonly unscheduled: readonly RolloutPod[];
  readonly downNodes: number;
}

/**
 * The node controller sets Ready to Unknown when a kubelet stops reporting. Any other Node that is not Ready may be
 * waiting for this rollout, so it counts as down only if the run selects some Nodes, but not this one.
 */
export function listDownNodes(getRows: Rows): readonly string[] {
  const nodes = getRows('Node');
  const selected = new Set(listSelectedHosts());
  const selectsNodes = nodes.some(([name = '']) => selected.has(name));
  return nodes.flatMap(([name = '', ready]) =>
    ready === 'Unknown' || (ready !== 'True' && selectsNodes && !selected.has(name)) ? [name] : [],
  );
}

/** The controller of DaemonSets rounds a percentage up. */
const toPodCount = (value: string, desired: number): number =>
  value.endsWith('%') ? Math.ceil((Number.parseInt(value, 10) * desired) / 100) : Number(value);

const labelsSchema = z.record(z.string(), z.string());

function readWorkload(getRows: Rows, { kind, name }: WorkloadName): Workload | undefined {
  const row = getRows(kind).find(([candidate]) => candidate === name);
  if (row === undefined) return undefined;
  const [, strategy = '', revision, generation, observed, desired, updated, partition, labels, ...limits] = row;
  const [minReady, maxUnavailable = '', maxSurge = '', current] = limits;
  const now = Number(getRows('Clock')[0]?.[0]);
  const id = `${kind}/${name}`;
  const isObserved = generation === observed;
  const replicaSets = getRows('ReplicaSet').filter(([, parent]) => parent === id);
  const sizes = new Map(replicaSets.map(([set, , , size]) => [`ReplicaSet/${set}`, Number(size)]));
  const newestSet = `ReplicaSet/${replicaSets.find(([, , own]) => own === revision)?.[0]}`;
  const newestHash = getRows('ControllerRevision')
    .filter(([parent]) => parent === id)
    .toSorted(([, a], [, b]) => Number(b) - Number(a))[0]?.[2];
  const pods = getRows('Pod').flatMap((cells): readonly RolloutPod[] => {
    const [pod = '', node = '', parent = '', podGeneration, hash, phase = '', ready, scheduled, ...rest] = cells;
    const [deleted, readySince = '', started, targets = ''] = rest;
    if ((parent !== id && !sizes.has(parent)) || phase === 'Succeeded' || phase === 'Failed') return [];
    // After a rollback, a pod of an earlier generation can have the newest template.
    const isOldDaemon = Number(podGeneration) < Number(revision) && !(isObserved && hash === newestHash);
    const isOutdated = kind === 'Deployment' ? parent !== newestSet : strategy === 'RollingUpdate' && isOldDaemon;
    const state = {
      node: node || (kind === 'DaemonSet' ? targets.replace(/ .*/, '') : ''),
      isReady: ready === 'True',
      isAvailable: ready === 'True' && (!minReady || Date.parse(readySince) / 1000 + Number(minReady) <= now),
      hasStarted: Boolean(started),
      isTerminating: Boolean(deleted),
      isUnschedulable: scheduled === 'False',
    };
    return [{ name: pod, owner: parent, phase, isOutdated, ...state }];
  });
  const down = new Set(listDownNodes(getRows));
  const nodes = new Set(getRows('Node').map(([node]) => node));
  return {
    strategy,
    isObserved,
    desired: Number(desired),
    updated: Number(updated),
    partition: Number(partition),
    maxUnavailable: toPodCount(maxUnavailable, Number(desired)),
    maxSurge: toPodCount(maxSurge, Number(desired)),
    scheduled: Number(current),
    label: Object.keys(labelsSchema.parse(JSON.parse(labels || '{}')))[0],
    sizes,
    live: pods.filter(({ node }) => nodes.has(node) && !down.has(node)),
    lost: pods.filter(({ node }) => down.has(node)),
    unscheduled: pods.filter(({ node }) => node === ''),
    downNodes: down.size,
  };
}

/** Lists the outdated pods of a DaemonSet on Nodes that are up, if its pods on other Nodes may hold up their replacement. */
export function findStalledPods(getRows: Rows, name: string): readonly RolloutPod[] {
  const daemonSet = readWorkload(getRows, { kind: 'DaemonSet', name });
  return daemonSet === undefined || daemonSet.lost.length === 0 || daemonSet.maxSurge > 0
    ? []
    : daemonSet.live.filter((pod) => pod.isOutdated);
}

/** Returns the next step of a workload's rollout, or what it waits for. The row `Clock` has the Unix time. */
export function planRollout(getRows: Rows, name: WorkloadName, policy: RolloutPolicy): RolloutPlan {
  const [error] = getRows('Error');
  if (error !== undefined) return { pending: `cannot be read: ${error.join('|')}`, outdated: Number.POSITIVE_INFINITY };
  const workload = readWorkload(getRows, name);
  if (workload === undefined) return { pending: 'does not exist', outdated: 0 };
  const outdated = workload.live.filter((pod) => pod.isOutdated).length;
  if (!workload.isObserved) return { pending: 'has a change that its controller has not seen', outdated };
  const unready = workload.live.find((pod) => !pod.isAvailable || pod.isTerminating);
  if (unready !== undefined) {
    const readiness = unready.isReady ? 'not yet Ready for minReadySeconds' : 'not Ready';
    const state = unready.isTerminating ? 'terminating' : readiness;
    return { pending: `has the pod ${unready.name} on ${unready.node}, which is ${state}`, outdated };
  }
  if (name.kind === 'DaemonSet') return { ...planDaemonSet(workload), outdated };
  return { ...(name.kind === 'Deployment' ? planDeployment(workload, policy) : planStatefulSet(workload)), outdated };
}

// In these functions, all live pods are available.

type Decision = Omit<RolloutPlan, 'outdated'>;

const lacksPods = ({ live, desired }: Workload): Decision => ({ pending: `has ${live.length} of ${desired} pods` });

/**
 * Acts only while the Nodes that are down use up the strategy's whole allowance. It does not raise that allowance, which
 * the controller would spend on live Nodes once the others return, also after a killed run.
 */
function planDaemonSet(daemonSet: Workload): Decision {
  const { live, lost, desired, scheduled, maxUnavailable, maxSurge } = daemonSet;
  if (scheduled < desired || live.length + lost.length < desired) return lacksPods(daemonSet);
  const next = live.find((pod) => pod.isOutdated);
  if (next === undefined) return {};
  const pending = 'has outdated pods';
  // With maxSurge, the controller passes such Nodes by itself, and an old pod must outlast the start of the new one.
  if (maxSurge > 0) return { pending };
  const blocking = lost.filter((pod) => !pod.isReady || pod.isTerminating);
  if (new Set(blocking.map(({ node }) => node)).size < maxUnavailable) return { pending };
  const suspect = blocking.find((pod) => pod.hasStarted && !pod.isOutdated && !pod.isTerminating);
  if (suspect !== undefined)
    return {
      pending: `has started the new pod ${suspect.name} on ${suspect.node}, which is down, perhaps because of it`,
    };
  return { pending, step: { type: 'replace', pods: [next] } };
}

/** A StatefulSet cannot replace a pod on a Node that is down, nor update the pods that follow it. */
function planStatefulSet(statefulSet: Workload): Decision {
  const { live, lost, desired, updated, partition, strategy } = statefulSet;
  if (lost.length > 0) return {};
  if (live.length < desired) return lacksPods(statefulSet);
  return strategy === 'OnDelete' || updated >= desired - partition ? {} : { pending: 'has outdated pods' };
}

function planDeployment(deployment: Workload, policy: RolloutPolicy): Decision {
  const { live, lost, unscheduled, desired, updated, downNodes } = deployment;
  const stranded = lost.filter((pod) => !pod.isTerminating);
  const needed = Math.max(desired - downNodes, Math.min(desired, 1));
  const isUpdated = updated >= desired && !live.some((pod) => pod.isOutdated);
  if (isUpdated && live.length >= needed) return {};
  // A pod that tolerates all taints can be scheduled on a Node that is down, and is never evicted from it.
  const pods = stranded.filter(({ phase }) => policy.isStateless || phase === 'Pending');
  const waiting = isUpdated ? lacksPods(deployment) : { pending: 'has outdated pods' };
  if (pods.length > 0 && policy.mayEvict) return { ...waiting, step: { type: 'evict', pods } };
  if (isUpdated) return !policy.isStateless && live.length + stranded.length >= needed ? {} : waiting;
  if (deployment.strategy === 'Recreate') return planRecreate(deployment, policy);
  // The Nodes that are down use up maxUnavailable, and an old pod occupies the node or port that a new one needs.
  const isBlocked = [...stranded, ...unscheduled.filter((pod) => pod.isUnschedulable)].some((pod) => !pod.isOutdated);
  const canSpare = live.length < desired && live.length >= Math.max(needed, policy.isStateless ? 1 : 2);
  const replicaSet = live.find((pod) => pod.isOutdated)?.owner ?? '';
  const from = deployment.sizes.get(replicaSet) ?? 0;
  return isBlocked && canSpare && from > 0 ? { ...waiting, step: { type: 'scale', replicaSet, from } } : waiting;
}

function planRecreate({ live, lost, updated, label }: Workload, { isStateless }: RolloutPolicy): Decision {
  const pods = lost.filter((pod) => pod.isTerminating);
  const [first] = pods;
  if (first === undefined || live.length > 0 || updated > 0) return { pending: 'has outdated pods' };
  const pending = `has the strategy Recreate, and waits for the end of the pod ${first.name} on ${first.node}, which is down`;
  return isStateless && label !== undefined ? { pending, step: { type: 'unlabel', pods, label } } : { pending };
}
