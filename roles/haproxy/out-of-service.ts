import { type Context, type Resource, sh } from '../../lib/index.ts';
import {
  type ControlPlaneAccess,
  controlPlaneTarget,
  defineStackedEtcdctl,
  etcdManifest,
  ifReachable,
  listControlPlanes,
  transferLeadership,
  tryConnect,
} from '../../lib/kubernetes/internal.ts';
import { backendDrained, backendRestored } from './backend-state.ts';

/**
 * haproxy runs on every control plane, and whichever holds the VIP sends the clients. One that is off sends nobody. What is given back
 * in the same breath is no change, and no line of `--check`; what a killed run had taken is one, of the role haproxy.
 */
async function onBalancers(context: Context, group: string, wish: Resource<unknown>): Promise<void> {
  for (const { name } of listControlPlanes(context.inventory, group)) {
    const reach = await tryConnect(context, name);
    if (reach !== undefined) await ifReachable(() => reach.ensure({ ...wish, gate: true }));
  }
}

/**
 * No load balancer sends new clients to the API server of this control plane, which is about to restart, and the member of etcd beside it
 * leads nobody.
 */
export async function takeOutOfService(context: Context, vars: ControlPlaneAccess): Promise<void> {
  const { host, ensure } = context;
  await onBalancers(context, vars.controlPlaneGroup, backendDrained(host.name));
  const etcdctl = sh`[ -e ${etcdManifest} ] || exit 0
${defineStackedEtcdctl(controlPlaneTarget(context, vars))}`;
  await ensure(transferLeadership(host.name, etcdctl));
}

/** Every load balancer sends clients to it again, unless somebody else took it out. */
export const returnToService = (context: Context, group: string): Promise<void> =>
  onBalancers(context, group, backendRestored(context.host.name));
