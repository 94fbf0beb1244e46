import { type Context, type HostHandle, type Resource, sh } from '../../lib/index.ts';
import { fileExistsProbe } from '../api/record.ts';
import { adminPaths, backendDrained, backendRestored } from '../endpoint/backend-state.ts';
import { localAdminPaths } from '../endpoint/local-haproxy.ts';
import { defineStackedEtcdctl } from '../etcd/etcdctl.ts';
import { transferLeadership } from '../etcd/member-changes.ts';
import { etcdManifest } from '../paths.ts';
import { ifReachable, tryConnect } from '../query-hosts.ts';
import { type ControlPlaneAccess, controlPlaneTarget, listClusterNodes, listControlPlanes } from './nodes.ts';

type Balancers = Pick<ControlPlaneAccess, 'controlPlaneGroup' | 'endpointMode'>;

/**
 * Ensures a state of the node's backend in every reachable haproxy, all at once: on every node in node-local mode, and
 * otherwise on the control-plane nodes, because any of them can hold the VIP. A temporary drain is not reported as a
 * change, not even in a dry run. Restoring a backend after an interrupted run is reported, by the haproxy role.
 */
async function ensureOnBalancers(
  context: Context,
  { controlPlaneGroup, endpointMode }: Balancers,
  state: (server: string, paths: typeof adminPaths) => Resource<unknown>,
  node: HostHandle,
): Promise<void> {
  // An external load balancer notices the restart by itself, because the API server delays its shutdown.
  if (endpointMode === 'external') return;
  const isLocal = endpointMode === 'node-local';
  const hosts = (isLocal ? listClusterNodes : listControlPlanes)(context.inventory, controlPlaneGroup);
  const resource = {
    ...state(node.host.name, isLocal ? localAdminPaths : adminPaths),
    effect: 'temporary' as const,
  };
  const results = await Promise.allSettled(
    hosts.map(async ({ name }) => {
      const balancer = await tryConnect(context, name);
      if (balancer !== undefined) await ifReachable(() => balancer.ensure(resource));
    }),
  );
  for (const result of results) if (result.status === 'rejected') throw result.reason;
}

/** Prepares a node's API server for a restart: drains it in every haproxy and moves etcd leadership away. */
export async function takeOutOfService(
  context: Context,
  vars: ControlPlaneAccess,
  node: HostHandle = context,
): Promise<void> {
  const { host, ensure } = node;
  await ensureOnBalancers(context, vars, backendDrained, node);
  const etcdctl = sh`[ -e ${etcdManifest} ] || exit 0
${defineStackedEtcdctl(controlPlaneTarget(node, vars))}`;
  await ensure(transferLeadership(host.name, etcdctl));
}

/** Re-enables a node's API server in every haproxy, unless an operator disabled it. A string names the control-plane group. */
export const returnToService = (
  context: Context,
  vars: Balancers | string,
  node: HostHandle = context,
): Promise<void> =>
  ensureOnBalancers(context, typeof vars === 'string' ? { controlPlaneGroup: vars } : vars, backendRestored, node);

/** Whether this control-plane node is still drained in its own haproxy, as after an interrupted restart. */
export function isOutOfService({ host, read }: Context, { endpointMode }: Balancers): Promise<boolean> {
  const { markers } = endpointMode === 'node-local' ? localAdminPaths : adminPaths;
  return read(fileExistsProbe(`${markers}/${host.name}`));
}
