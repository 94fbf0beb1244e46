import { clusterShape } from '../../../kube/kubeadm/settings.ts';
import { type Cluster, hostSet, type Play, play } from '../../../lib/index.ts';
import { nodeMetadata } from '../../../roles/node-metadata/index.ts';
import { controlPlaneTaint, type DesiredNode, type Taint } from '../../../roles/node-metadata/vars.ts';
import { type Feature, perNode } from '../../core/feature.ts';
import { builtInVars } from '../../core/settings.ts';
import { type ClusterHost, isControlPlane, isWorker } from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';
import { hasExplicitTaint } from './schema.ts';

type NodeVars = Pick<ClusterVars, 'node'>;

/** Returns the labels or annotations without the entries that are set to null. */
export const withoutNulls = (map: Readonly<Record<string, string | null>> = {}): Record<string, string> =>
  Object.fromEntries(Object.entries(map).flatMap(([key, value]) => (value === null ? [] : [[key, value]])));

/** Splits each `VALUE:EFFECT` or `EFFECT` of one key in `node.taints`. The parts are not validated. */
export const splitTaints = (key: string, texts: string | readonly string[] | null) =>
  [texts ?? []].flat().map((text) => {
    const colon = text.lastIndexOf(':');
    return { key, ...(colon > 0 && { value: text.slice(0, colon) }), effect: text.slice(colon + 1) };
  });

/** Returns the taints of `node.taints` that have a valid effect; `checkNodeMetadata` refuses the others. */
export const listTaints = (vars: NodeVars): Taint[] =>
  Object.entries(builtInVars(vars).node?.taints ?? {})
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

function describeNode(host: ClusterHost, hasWorkers: boolean): DesiredNode {
  const { node } = builtInVars(host.vars);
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
  const workers = group('workers').hosts;
  const hasWorkers = workers.length > 0;
  const nodes = [...group('controlPlane').hosts, ...workers.filter(isWorker)].filter(({ name }) => isSelected(name));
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

export const nodesFeature: Feature = { effects: { node: perNode } };
