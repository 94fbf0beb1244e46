import { type Context, refused } from '../../lib/index.ts';
import { type ControlPlaneAccess, controlPlaneTarget, listControlPlanes } from '../control-plane/nodes.ts';
import { queryHosts } from '../query-hosts.ts';
import { defineStackedEtcdctl } from './etcdctl.ts';
import { etcdStateProbe } from './state.ts';

/** @throws Refused if the stacked etcd member of an unreachable host is down, so that no other one may restart */
export async function assertEtcdCanRestart(context: Context, vars: ControlPlaneAccess): Promise<void> {
  const results = await queryHosts(context, listControlPlanes(context.inventory, vars.controlPlaneGroup), () => true);
  const unreachable = results.filter(({ answer }) => answer === undefined).map(({ host }) => host.name);
  if (unreachable.length === 0) return;
  const { members } = await context.read(etcdStateProbe(defineStackedEtcdctl(controlPlaneTarget(context, vars))));
  const down = members.filter(({ name, healthy }) => !healthy && unreachable.includes(name)).map(({ name }) => name);
  if (down.length === 0) return;
  throw refused(`etcd on ${context.host.name} must restart, but it is down on ${down.join(', ')}`, {
    fix: "recover that host first; if it is lost, set `state: 'leaving'` in hosts.ts and run npx konverge remove",
  });
}
