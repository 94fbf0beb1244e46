import { z } from 'zod';
import { waitForApiServer, waitForEtcdMember } from '../../kube/api/waits.ts';
import { controlPlaneTarget, hostApiServer, listControlPlanes } from '../../kube/control-plane/nodes.ts';
import { returnToService, takeOutOfService } from '../../kube/control-plane/out-of-service.ts';
import { defineStackedEtcdctl } from '../../kube/etcd/etcdctl.ts';
import { etcdHosts, localEtcdctl } from '../../kube/etcd/external/peers.ts';
import { etcdVars } from '../../kube/etcd/external/vars.ts';
import { transferLeadership } from '../../kube/etcd/member-changes.ts';
import { etcdStateProbe } from '../../kube/etcd/state.ts';
import { clusterShape, etcdTopology } from '../../kube/kubeadm/settings.ts';
import { defineRole, type RoleContext } from '../../lib/index.ts';
import { defragmentedMember, hasNoSpaceAlarm, noSpaceAlarmCleared } from './resources.ts';

const etcdDefragVars = z.strictObject({
  controlPlaneGroup: clusterShape.controlPlaneGroup,
  apiPort: clusterShape.apiPort,
  endpointMode: clusterShape.endpointMode,
  etcd: clusterShape.etcd,
  etcdGroup: etcdVars.shape.etcdGroup,
});

type EtcdDefragVars = z.output<typeof etcdDefragVars>;

/**
 * Defragments the etcd member on this host and clears a NOSPACE alarm. Run it on every host that has a member, one at a
 * time (`serial: 1`).
 */
export const etcdDefrag = defineRole({ name: 'etcd-defrag', vars: etcdDefragVars, run: defragment });

async function defragment(context: RoleContext, vars: EtcdDefragVars): Promise<void> {
  const { host, inventory, failedHosts, ensure, read } = context;
  const stacked = etcdTopology(vars) === 'stacked';
  const etcdctl = stacked ? defineStackedEtcdctl(controlPlaneTarget(context, vars)) : localEtcdctl(host.address);
  const logCommand = stacked ? `kubectl -n kube-system logs etcd-${host.name}` : 'journalctl -u etcd';
  const state = await read(etcdStateProbe(etcdctl));
  if (hasNoSpaceAlarm(state)) {
    const members = stacked
      ? listControlPlanes(inventory, vars.controlPlaneGroup)
      : etcdHosts(inventory, vars.etcdGroup);
    // etcd rejects writes anyway, so the first host defragments all members at once.
    if (members.find(({ name }) => !failedHosts.has(name))?.name !== host.name) return;
    await ensure(noSpaceAlarmCleared(etcdctl), waitForEtcdMember(host, etcdctl, logCommand));
    return;
  }
  const member = defragmentedMember(host.name, etcdctl);
  if (member.diff(state, { changed: () => false }).length === 0) return;
  // With stacked etcd, the API server uses only the local member, which is blocked while it defragments.
  if (stacked) await takeOutOfService(context, vars);
  else await ensure(transferLeadership(host.name, etcdctl));
  await ensure(member, waitForEtcdMember(host, etcdctl, logCommand));
  if (!stacked) return;
  await ensure(waitForApiServer(host.name, hostApiServer(host, vars)));
  await returnToService(context, vars);
}
