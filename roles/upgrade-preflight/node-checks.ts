// Finds what would stop the upgrade at one node, after other hosts have changed.

import { checkAdmission } from '../../kube/api/admission.ts';
import { hostApiServer } from '../../kube/control-plane/nodes.ts';
import { checkDrain, clusterDns } from '../../kube/drain/obstacles.ts';
import { runcPath } from '../../kube/paths.ts';
import { nodeVersionsProbe } from '../../kube/upgrade/node-versions.ts';
import type { ClusterVersions } from '../../kube/upgrade/versions.ts';
import type { Context, Diagnostic, HostHandle } from '../../lib/index.ts';
import type { UpgradePreflightVars } from './vars.ts';

/** Whether an interrupted run has left a Node cordoned. A refusal would keep it so. */
const isResumed = (nodes: ClusterVersions['nodes']): boolean =>
  nodes.some(({ lease }) => lease?.startsWith('upgrade') === true);

/** Reports what would keep the upgrade from recreating the control plane's mirror pods, DNS and the network's pods. */
export async function checkSystemPods(
  context: Context,
  { nodes }: ClusterVersions,
  vars: UpgradePreflightVars,
): Promise<readonly Diagnostic[]> {
  // The drains follow the upgrade of the control plane.
  if (isResumed(nodes)) return [];
  const namespace = 'kube-system';
  const daemonSets = [
    'kube-proxy',
    ...(vars.calico === undefined ? [] : ['calico-node']),
    ...(vars.cilium === undefined ? [] : ['cilium']),
  ];
  const workloads = [
    clusterDns,
    { kind: 'Pod', namespace, name: `kube-apiserver-${context.host.name}` },
    ...daemonSets.map((name) => ({ kind: 'DaemonSet', namespace, name })),
  ];
  const { ignoreAdmissionErrors } = vars;
  return checkAdmission(context, { api: hostApiServer(context.host, vars), workloads, ignoreAdmissionErrors });
}

/** Reports what would block the drain that precedes an upgrade of the host's kubelet, containerd or runc. */
export async function checkNodeDrain(
  context: Context,
  via: HostHandle,
  { nodes }: ClusterVersions,
  vars: UpgradePreflightVars,
): Promise<readonly Diagnostic[]> {
  const node = nodes.find(({ name }) => name === context.host.name);
  if (node === undefined) return [];
  const changesKubelet = node.version !== vars.version;
  if (!changesKubelet && (isResumed(nodes) || !(await changesRuntime(context, vars)))) return [];
  return checkDrain(context, via, vars);
}

async function changesRuntime({ host, read }: Context, vars: UpgradePreflightVars): Promise<boolean> {
  const { containerd, runc } = vars;
  if (runc === undefined) return false;
  const current = await read(nodeVersionsProbe(host.name, runcPath));
  return current.containerd !== containerd || current.runc !== runc;
}

/** A kubelet must not be newer than any API server, and `--limit` can leave one at its old version. */
export function checkSkippedApiServers(
  { host, note }: Context,
  { components }: ClusterVersions,
  { skippedHosts = [], version, controlPlaneGroup }: UpgradePreflightVars,
): readonly Diagnostic[] {
  const outdated = components
    .filter((pod) => pod.name === 'kube-apiserver' && pod.version !== version && skippedHosts.includes(pod.host))
    .map((pod) => pod.host);
  if (outdated.length === 0) return [];
  const message = `the kubelet of ${host.name} cannot be upgraded: --limit leaves out ${outdated.join(', ')}, whose API server does not run ${version}`;
  if (!host.groups.includes(controlPlaneGroup))
    return [{ message, fix: 'run without --limit, or include the control-plane nodes' }];
  // The run can still upgrade the control-plane components of this node.
  note(message);
  return [];
}
