// kubeadm cannot change the role of a node, so the node leaves the cluster and joins it again.

import { isControlPlane, usesExternalEtcd } from '../../cluster/core/topology.ts';
import { getBalancer } from '../../cluster/features/endpoint/modes.ts';
import { describeNode } from '../../cluster/features/nodes/index.ts';
import { waitForNodesReady } from '../../kube/api/waits.ts';
import { userKubeconfigAbsent } from '../../kube/certificates/user-kubeconfig.ts';
import { getHostRole, hostApiServer, requireControlPlane } from '../../kube/control-plane/nodes.ts';
import type { HostRole } from '../../kube/kubeadm/state.ts';
import { changeMarker } from '../../kube/paths.ts';
import { absent } from '../../lib/index.ts';
import { listSelectedHosts } from '../../lib/internal.ts';
import { etcdClient } from '../../roles/etcd-client/index.ts';
import { kubePackages } from '../../roles/kube-packages/index.ts';
import { kubeadmJoin } from '../../roles/kubeadm-join/index.ts';
import { kubeadmLeaveVars, leaveToRejoin } from '../../roles/kubeadm-leave/internal.ts';
import { localHaproxy } from '../../roles/local-haproxy/index.ts';
import { nodeMetadata } from '../../roles/node-metadata/index.ts';
import type { NodeTask } from '../node-task.ts';
import { previewAs } from '../node-task.ts';
import { recordedChange } from './plan.ts';

/** A reset leaves these, but a worker must not keep them. */
async function removeAdminAccess({ context, host }: NodeTask): Promise<void> {
  for (const user of host.vars.kubeconfig.users) await context.ensure(userKubeconfigAbsent(user));
  context.note('delete other copies of admin.conf from this host, if it has any');
}

async function rejoin({ context, host, vars, settings }: NodeTask): Promise<void> {
  if (getBalancer(host) === 'node-local') await context.use(localHaproxy(vars.localHaproxy(host)));
  if (isControlPlane(host) && usesExternalEtcd(host)) await context.use(etcdClient(vars.etcdClient(host)));
  await context.use(kubePackages(vars.kubePackages(host)));
  await context.use(kubeadmJoin(vars.kubeadmJoin(host)));
  // The pods of the next node may need this one, and its labels.
  const hasWorkers = context.inventory.some(({ groups }) => groups.includes('workers'));
  await context.use(
    nodeMetadata({
      nodes: [describeNode(host, hasWorkers)],
      hasWorkers,
      runOn: [host.name],
      apiPort: settings.apiPort,
    }),
  );
  const via = await requireControlPlane(context, settings, 'check npx konverge status, then run again', host.name);
  await via.ensure(waitForNodesReady(300, hostApiServer(via.host, settings), [], listSelectedHosts()));
  await context.ensure(absent(changeMarker));
}

export async function leaveAs(task: NodeTask, from: HostRole): Promise<void> {
  const { context, host, vars } = task;
  const { drainSeconds, deleteUnmanagedPods } = vars.osPatch(host);
  const settings = kubeadmLeaveVars.parse({
    ...vars.kubeadmLeave(host),
    leaving: [],
    drainSeconds,
    deleteUnmanagedPods,
  });
  await leaveToRejoin(context, settings, from, async () => {
    await context.ensure(recordedChange({ kind: 'leave', from }));
    if (from === 'control-plane') await removeAdminAccess(task);
  });
}

export async function joinWithNewRole(task: NodeTask, from: HostRole): Promise<void> {
  const { context, host, settings } = task;
  await previewAs('change-nodes')(task, 'role', [`join as a ${getHostRole(host, settings)} node`], async () => {
    await context.ensure(recordedChange({ kind: 'join', from }));
    await rejoin(task);
  });
}
