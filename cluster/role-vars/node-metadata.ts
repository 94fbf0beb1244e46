import { builtInVars } from '../../compat/redefined-vars.ts';
import { type Cluster, hostSet, type Play, play } from '../../lib/index.ts';
import { nodeMetadata } from '../../roles/node-metadata/index.ts';
import { controlPlaneTaint, type DesiredNode, type Taint } from '../../roles/node-metadata/vars.ts';
import { chooseControlPlaneTaint } from '../control-plane-taint.ts';
import { listTaints, withoutNulls } from '../node-metadata.ts';
import type { ClusterVars } from '../schema/index.ts';
import { type ClusterHost, isControlPlane, isWorker } from '../topology.ts';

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
