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
 * Ensures a backend state on every reachable control-plane node, because any of them can hold the VIP. A temporary
 * drain is not reported as a change, not even in a dry run. Restoring a backend after an interrupted run is reported, by
 * the haproxy role.
 */
async function ensureOnBalancers(context: Context, group: string, resource: Resource<unknown>): Promise<void> {
  for (const { name } of listControlPlanes(context.inventory, group)) {
    const balancer = await tryConnect(context, name);
    if (balancer !== undefined) await ifReachable(() => balancer.ensure({ ...resource, gate: true }));
  }
}

/** Prepares this node's API server for a restart: drains it in every haproxy and moves etcd leadership away. */
export async function takeOutOfService(context: Context, vars: ControlPlaneAccess): Promise<void> {
  const { host, ensure } = context;
  await ensureOnBalancers(context, vars.controlPlaneGroup, backendDrained(host.name));
  const etcdctl = sh`[ -e ${etcdManifest} ] || exit 0
${defineStackedEtcdctl(controlPlaneTarget(context, vars))}`;
  await ensure(transferLeadership(host.name, etcdctl));
}

/** Re-enables this node's API server in every haproxy, unless an operator disabled it. */
export const returnToService = (context: Context, group: string): Promise<void> =>
  ensureOnBalancers(context, group, backendRestored(context.host.name));
