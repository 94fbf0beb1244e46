import { type Context, defineRole } from '../../lib/index.ts';
import {
  controlPlaneTarget,
  defineStackedEtcdctl,
  etcdStateProbe,
  etcdTopology,
  hostApiServer,
  listControlPlanes,
  transferLeadership,
  waitForApiServer,
  waitForEtcdMember,
} from '../../lib/kubernetes/internal.ts';
import { localEtcdctl } from '../etcd/member-state.ts';
import { etcdHosts } from '../etcd/peers.ts';
import { returnToService, takeOutOfService } from '../haproxy/out-of-service.ts';
import { defragmentedMember, noSpaceAlarmCleared } from './resources.ts';
import { hasNoSpaceAlarm } from './space.ts';
import { type EtcdDefragVars, etcdDefragVars } from './vars.ts';

/**
 * Afterwards the file of this host's member of etcd is hardly larger than its data, and where a full file had ended all writes, etcd takes
 * them again. One at a time (`serial: 1`), on every host that has a member.
 */
export const etcdDefrag = defineRole({ name: 'etcd-defrag', vars: etcdDefragVars, run: defragment });

async function defragment(context: Context, vars: EtcdDefragVars): Promise<void> {
  const { host, inventory, failedHosts: lost, ensure, read } = context;
  const stacked = etcdTopology(vars) === 'stacked';
  const etcdctl = stacked ? defineStackedEtcdctl(controlPlaneTarget(context, vars)) : localEtcdctl(host.address);
  const log = stacked ? `kubectl -n kube-system logs etcd-${host.name}` : 'journalctl -u etcd';
  const view = await read(etcdStateProbe(etcdctl));
  if (hasNoSpaceAlarm(view)) {
    const members = stacked
      ? listControlPlanes(inventory, vars.controlPlaneGroup)
      : etcdHosts(inventory, vars.etcdGroup);
    // Nothing can be written meanwhile, so the first one sees to all members at once.
    if (members.find(({ name }) => !lost.has(name))?.name !== host.name) return;
    await ensure(noSpaceAlarmCleared(etcdctl), waitForEtcdMember(host, etcdctl, log));
    return;
  }
  const own = defragmentedMember(host.name, etcdctl);
  if (own.diff(view, { changed: () => false }).length === 0) return;
  // An API server asks the member beside it, which answers nobody meanwhile.
  if (stacked) await takeOutOfService(context, vars);
  else await ensure(transferLeadership(host.name, etcdctl));
  await ensure(own, waitForEtcdMember(host, etcdctl, log));
  if (!stacked) return;
  await ensure(waitForApiServer(host.name, hostApiServer(host, vars)));
  await returnToService(context, vars.controlPlaneGroup);
}

export { etcdDefragVars } from './vars.ts';
