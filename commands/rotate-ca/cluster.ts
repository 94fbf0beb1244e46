// Reads how far a rotation has come on the hosts, and what it includes.

import { isControlPlane, usesExternalEtcd } from '../../cluster/core/topology.ts';
import { fileExistsProbe } from '../../kube/api/record.ts';
import { readOtherConsumers } from '../../kube/certificates/other-consumers.ts';
import { listClusterNodes, listControlPlanes } from '../../kube/control-plane/nodes.ts';
import { memberMarker } from '../../kube/etcd/external/paths.ts';
import { etcdHosts, localEtcdctl } from '../../kube/etcd/external/peers.ts';
import { etcdPeerUrl } from '../../kube/etcd/members.ts';
import { optionalEtcdStateProbe } from '../../kube/etcd/state.ts';
import { queryHosts } from '../../kube/query-hosts.ts';
import type { Context, HostView } from '../../lib/index.ts';
import type { NodeTask } from '../node-task.ts';
import type { ClusterProgress } from './progress.ts';
import { etcdEntry, progressProbe } from './progress.ts';
import type { Rotation } from './steps.ts';

export interface ClusterRotation extends Rotation {
  /** The hosts that must have finished the previous step. */
  readonly progress: ClusterProgress;
  /** The members of an external etcd whose CA is rotated, in the order in which they take a step. */
  readonly members: readonly string[];
  /** The one of them that generates the CA. */
  readonly firstMember: string;
}

async function readProgress(context: Context, hosts: readonly HostView[]): Promise<ClusterProgress> {
  const results = await queryHosts(context, hosts, (handle) => handle.read(progressProbe));
  return new Map(results.map(({ host, answer }) => [host.name, answer]));
}

/** Whether konverge runs every member. One that is unreachable or does not respond counts, and later refuses the rotation. */
async function isManagedEtcd(context: Context): Promise<boolean> {
  const hosts = etcdHosts(context.inventory, 'etcd');
  const peerUrls = hosts.map(({ address }) => etcdPeerUrl(address));
  const results = await queryHosts(context, hosts, async ({ host, read }) => {
    if (!(await read(fileExistsProbe(memberMarker)))) return false;
    const state = await read(optionalEtcdStateProbe(localEtcdctl(host.address)));
    return (state?.members ?? []).every((member) => member.peerUrls.some((url) => peerUrls.includes(url)));
  });
  return results.every(({ answer }) => answer !== false);
}

/** A rotation keeps the choice that it started with. Releases up to 0.12.0 started theirs without etcd. */
async function includesEtcd({ context, host, settings }: NodeTask): Promise<boolean> {
  if (!usesExternalEtcd(host)) return false;
  const known = await readProgress(context, [
    host,
    ...listControlPlanes(context.inventory, settings.controlPlaneGroup),
  ]);
  const started = [...known.values()].find((progress) => progress?.has('prepare'));
  return started === undefined ? isManagedEtcd(context) : started.has(etcdEntry);
}

export async function readRotation(task: NodeTask): Promise<ClusterRotation> {
  const { context, host, settings } = task;
  const controlPlanes = listControlPlanes(context.inventory, settings.controlPlaneGroup);
  const etcd = (await includesEtcd(task)) ? etcdHosts(context.inventory, 'etcd') : [];
  const members = [
    ...controlPlanes.filter((each) => etcd.includes(each)),
    ...etcd.filter((each) => !isControlPlane(each)),
  ];
  const all = [...new Set([...listClusterNodes(context.inventory, settings.controlPlaneGroup), ...members])];
  // A plain worker asks only the control-plane nodes, which take each step first, and have then asked all hosts.
  const asksAll = isControlPlane(host) || members.some(({ name }) => name === host.name);
  const progress = await readProgress(context, asksAll ? all : [...controlPlanes, host]);
  const findFirst = (hosts: readonly HostView[]): string =>
    (hosts.find(({ name }) => progress.get(name)?.has('prepare')) ?? hosts[0] ?? host).name;
  return {
    ...task,
    progress,
    members: members.map(({ name }) => name),
    first: findFirst(controlPlanes),
    firstMember: findFirst(members),
    since: Math.max(...controlPlanes.map(({ name }) => progress.get(name)?.get('reissue') ?? Date.now())),
    otherPods: await readOtherConsumers(context),
  };
}
