import { clusterShape } from '../../../kube/kubeadm/settings.ts';
import { type Cluster, hostSet, type Play, type Problem, play } from '../../../lib/index.ts';
import { withoutLeavingHosts } from '../../../lib/internal.ts';
import { nodeMetadata } from '../../../roles/node-metadata/index.ts';
import { controlPlaneTaint, type DesiredNode, type Taint } from '../../../roles/node-metadata/internal.ts';
import { type ClusterCheck, checkEach, type Feature, perNode } from '../../core/feature.ts';
import { labelKey, labelValue } from '../../core/labels.ts';
import { at, error, note } from '../../core/problems.ts';
import { firstProblem, satisfying } from '../../core/rules.ts';
import {
  type ClusterHost,
  isControlPlane,
  isNode,
  isWorker,
  listControlPlanes,
  listNodes,
} from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';
import { hasExplicitTaint } from './schema.ts';

type NodeVars = Pick<ClusterVars, 'node'>;

/** Returns the labels or annotations without the entries that are set to null. */
const withoutNulls = (map: Readonly<Record<string, string | null>> = {}): Record<string, string> =>
  Object.fromEntries(Object.entries(map).flatMap(([key, value]) => (value === null ? [] : [[key, value]])));

/** Splits each `VALUE:EFFECT` or `EFFECT` of one key in `node.taints`. The parts are not validated. */
const splitTaints = (key: string, texts: string | readonly string[] | null) =>
  [texts ?? []].flat().map((text) => {
    const colon = text.lastIndexOf(':');
    return { key, ...(colon > 0 && { value: text.slice(0, colon) }), effect: text.slice(colon + 1) };
  });

/** Returns the taints of `node.taints` that have a valid effect; `checkNodeMetadata` refuses the others. */
const listTaints = (vars: NodeVars): Taint[] =>
  Object.entries(vars.node?.taints ?? {})
    .flatMap(([key, texts]) => splitTaints(key, texts))
    .flatMap((taint) => clusterShape.taints.unwrap().element.safeParse(taint).data ?? []);

/** Whether kubeadm's CoreDNS tolerates the taints in the vars. It tolerates the control-plane taint too. */
export const canRunDns = (vars: NodeVars): boolean =>
  listTaints(vars).every(({ key, effect }) => effect === 'PreferNoSchedule' || key === 'CriticalAddonsOnly');

/** Whether a control-plane node has the taint that keeps workloads off it. */
interface TaintChoice {
  readonly tainted: boolean;
  /** False if this is only the default for a node that registers now. */
  readonly explicit: boolean;
}

/** Membership of `workers` comes first, then `kubeadm.taintControlPlanes`, then whether the cluster has workers. */
export function chooseControlPlaneTaint({ groups, vars }: ClusterHost, hasWorkers: boolean): TaintChoice {
  if (groups.includes('workers')) return { tainted: false, explicit: true };
  if (!vars.kubeadm.taintControlPlanes) return { tainted: false, explicit: true };
  const explicit = hasExplicitTaint(vars.kubeadm);
  return { tainted: explicit || hasWorkers, explicit };
}

/** Returns kubeadm's var `taints`. It is absent if kubeadm's default is right. */
export function registrationTaints(host: ClusterHost, hasWorkers: boolean): { taints?: Taint[] } {
  const taints = listTaints(host.vars);
  if (!isControlPlane(host)) return taints.length === 0 ? {} : { taints };
  if (!chooseControlPlaneTaint(host, hasWorkers).tainted) return { taints };
  return taints.length === 0 ? {} : { taints: [controlPlaneTaint, ...taints] };
}

export function describeNode(host: ClusterHost, hasWorkers: boolean): DesiredNode {
  const { node } = host.vars;
  const choice = isControlPlane(host) ? chooseControlPlaneTaint(host, hasWorkers) : undefined;
  return {
    name: host.name,
    ...(node && {
      labels: withoutNulls(node.labels),
      annotations: withoutNulls(node.annotations),
      taints: listTaints(host.vars),
    }),
    ...(choice?.explicit === true && { taintControlPlane: choice.tainted }),
  };
}

type NodeCluster = Pick<Cluster<'controlPlane' | 'workers', ClusterVars>, 'group' | 'leaving' | 'isSelected'>;

/** One host does the work, and the others stand in if it has failed. */
const maxPlayHosts = 3;

function createPlay(title: string, cluster: NodeCluster, applyDefaultTaint: boolean): Play<ClusterVars> {
  const { group, isSelected = () => true } = cluster;
  const hasWorkers = group('workers').hosts.length > 0;
  const nodes = listNodes(group).filter(({ name }) => isSelected(name));
  const hosts = nodes.slice(0, maxPlayHosts);
  const step = nodeMetadata.for(({ vars }: ClusterHost) => ({
    nodes: nodes.map((node) => describeNode(node, hasWorkers)),
    hasWorkers,
    applyDefaultTaint,
    runOn: hosts.map(({ name }) => name),
    apiPort: vars.cluster.apiPort,
  }));
  return play(title, hostSet(hosts), [step]);
}

/** Sets the labels, taints and annotations of the Nodes that `--limit` selects. */
export const nodeMetadataPlay = (cluster: NodeCluster): Play<ClusterVars> =>
  createPlay('Set node labels, taints and annotations', cluster, false);

/** If the last worker is leaving, lets the control-plane nodes take its pods, unless the vars keep them tainted. */
export function lastWorkerPlays(cluster: NodeCluster): readonly Play<ClusterVars>[] {
  const losesWorkers = cluster.leaving.hosts.some(({ groups }) => groups.includes('workers'));
  if (!losesWorkers || cluster.group('workers').hosts.length > 0) return [];
  return [createPlay('Let control-plane nodes run pods', cluster, true)];
}

/** Validates the var `node` as the API server would, and refuses the keys that belong to Kubernetes or konverge. */
const checkNodeMetadata: ClusterCheck = (all) => {
  const nodes = withoutLeavingHosts(all).filter(isNode);
  const configured = nodes.filter(({ vars }) => vars.node !== undefined);
  return [
    ...checkEach(configured, (vars) => [...checkLabels(vars), ...checkAnnotations(vars), ...checkTaints(vars)]),
    ...checkEach(configured.filter(isWorker), checkWorker),
    ...checkNulls(configured),
    ...at(['node', 'taints'], configured.length > 0 && !nodes.some(({ vars }) => canRunDns(vars)) && noDns),
    ...checkTaintedWorkers(listControlPlanes(all)),
  ];
};

const noDns = note(
  'every node has a taint that CoreDNS does not tolerate, so its new pods will stay Pending',
  'leave one node without it, or use the effect PreferNoSchedule',
);

const reserved = (owner: string, fix = 'remove it'): Problem => error(`is set by ${owner}`, fix);

function checkReservedLabel(key: string): Problem | undefined {
  if (/^(?:kubernetes\.io\/(?:hostname|os|arch)|beta\.kubernetes\.io\/(?:os|arch))$/.test(key))
    return reserved('the kubelet');
  return key === controlPlaneTaint.key ? reserved('kubeadm') : undefined;
}

const checkLabels = ({ node }: ClusterVars): readonly Problem[] =>
  Object.entries(withoutNulls(node?.labels)).flatMap(([key, value]) =>
    at(['node', 'labels', key], labelKey(key) ?? labelValue(value) ?? checkReservedLabel(key)),
  );

/** TotalAnnotationSizeLimitB in k8s.io/apimachinery. */
const maxAnnotationBytes = 256 * 1024;

function checkAnnotations({ node }: ClusterVars): readonly Problem[] {
  const entries = Object.entries(withoutNulls(node?.annotations));
  const bytes = Buffer.byteLength(entries.flat().join(''));
  const tooLarge = error(`have ${bytes} bytes, but a Node may have ${maxAnnotationBytes}`, 'shorten them');
  return [
    ...entries.flatMap(([key]) => at(['node', 'annotations', key], checkAnnotationKey(key))),
    ...at(['node', 'annotations'], bytes > maxAnnotationBytes && tooLarge),
  ];
}

function checkAnnotationKey(key: string): Problem | undefined {
  if (key.startsWith('konverge/')) return reserved('konverge', 'use another prefix');
  if (key.startsWith('kubeadm.alpha.kubernetes.io/')) return reserved('kubeadm');
  // Unlike that of a label, the prefix may have capital letters.
  return labelKey(key.toLowerCase());
}

const taintEffects = ['NoSchedule', 'PreferNoSchedule', 'NoExecute'];
const taintEffect = satisfying(
  (text) => taintEffects.includes(text),
  'the effect of a taint',
  `write EFFECT or VALUE:EFFECT, with one of ${taintEffects.join(', ')}`,
);

/** The node lifecycle controller removes these from a Node that does not have the condition. */
const conditionTaint =
  /^node\.kubernetes\.io\/(?:not-ready|unreachable|unschedulable|network-unavailable|(?:memory|disk|pid)-pressure)$/;

function checkTaintKey(key: string, texts: string | readonly string[] | null): Problem | undefined {
  const taints = splitTaints(key, texts);
  if (taints.length === 0) return undefined;
  if (conditionTaint.test(key)) return reserved('Kubernetes');
  if (key === controlPlaneTaint.key) return reserved('kubeadm', 'set kubeadm.taintControlPlanes instead');
  if (new Set(taints.map(({ effect }) => effect)).size < taints.length)
    return error('has the same effect twice', 'keep one value for each effect');
  return labelKey(key) ?? firstProblem(taints, ({ value = '', effect }) => taintEffect(effect) ?? labelValue(value));
}

const checkTaints = ({ node }: ClusterVars): readonly Problem[] =>
  Object.entries(node?.taints ?? {}).flatMap(([key, texts]) => at(['node', 'taints', key], checkTaintKey(key, texts)));

const masterLabel = 'node-role.kubernetes.io/master';

function checkWorker(vars: ClusterVars): readonly Problem[] {
  const { kubelet, kubeletExtraArgs } = vars.kubeadm;
  const hasOwnTaints = 'registerWithTaints' in kubelet || 'register-with-taints' in kubeletExtraArgs;
  const conflict = error(
    "cannot be combined with the kubelet's registerWithTaints or register-with-taints: one would replace the other",
    'move those taints to node.taints',
  );
  const isMaster = masterLabel in withoutNulls(vars.node?.labels);
  return [
    ...at(['node', 'taints'], hasOwnTaints && listTaints(vars).length > 0 && conflict),
    ...at(['node', 'labels', masterLabel], isMaster && error('marks a control-plane node', 'remove it from workers')),
  ];
}

/** YAML reads `key:` as null, which drops the entry. That is a mistake if no other host has the key. */
function checkNulls(hosts: readonly ClusterHost[]): readonly Problem[] {
  return (['labels', 'annotations', 'taints'] as const).flatMap((kind) => {
    const entries = ({ node }: ClusterVars) => Object.entries(node?.[kind] ?? {});
    const inUse = new Set(
      hosts.flatMap(({ vars }) => entries(vars).flatMap(([key, value]) => (value === null ? [] : key))),
    );
    const fix = kind === 'taints' ? 'write its effect, or remove it' : 'write "" for an empty value, or remove it';
    return checkEach(hosts, (vars) =>
      entries(vars).flatMap(([key]) =>
        at(['node', kind, key], !inUse.has(key) && note('is null, so no Node gets it', fix)),
      ),
    );
  });
}

function checkTaintedWorkers(controlPlanes: readonly ClusterHost[]): readonly Problem[] {
  const asking = controlPlanes.filter(({ vars }) => vars.kubeadm.taintControlPlanes && hasExplicitTaint(vars.kubeadm));
  if (!asking.every(({ groups }) => groups.includes('workers'))) return [];
  const problem = note('has no effect on a host that is also in workers', 'remove it, or remove the host from workers');
  return checkEach(asking, () => at(['kubeadm', 'taintControlPlanes'], problem));
}

/** A cluster without workers runs workloads only if its control-plane nodes are not tainted. */
const checkSchedulable: ClusterCheck = (hosts) => {
  const controlPlanes = listControlPlanes(hosts);
  const runsPods = hosts.some(isWorker) || controlPlanes.some((host) => !chooseControlPlaneTaint(host, false).tainted);
  if (runsPods || controlPlanes.length === 0) return [];
  const message = 'there are no workers and the control-plane nodes are tainted, so your pods will stay Pending';
  return [
    { path: ['kubeadm', 'taintControlPlanes'], message, fix: 'set it to false, or add workers', severity: 'note' },
  ];
};

export const nodesFeature: Feature = {
  effects: { node: perNode },
  checks: [checkSchedulable, checkNodeMetadata],
};
