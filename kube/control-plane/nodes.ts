import { type Context, type Diagnostic, type HostHandle, type HostView, refused } from '../../lib/index.ts';
import { toRoleContext } from '../../lib/internal.ts';
import type { ApiServer, NamedApiServer } from '../api/kubectl.ts';
import { type ClusterSettings, stackedEtcdDataDir } from '../kubeadm/settings.ts';
import { apiStateProbe, type HostRole, type KubeadmState, kubeadmStateProbe } from '../kubeadm/state.ts';
import { ifReachable, tryConnect } from '../query-hosts.ts';

/** The settings needed to find and query control-plane nodes. */
export type ControlPlaneAccess = Pick<ClusterSettings, 'controlPlaneGroup' | 'apiPort'> & {
  readonly etcd?: ClusterSettings['etcd'];
  readonly endpointMode?: ClusterSettings['endpointMode'];
};

export function listControlPlanes(inventory: readonly HostView[], group: string): readonly HostView[] {
  return inventory.filter((host) => host.groups.includes(group));
}

/** Lists the control-plane nodes and the workers. */
export const listClusterNodes = (inventory: readonly HostView[], controlPlaneGroup: string): readonly HostView[] =>
  inventory.filter(({ groups }) => groups.includes(controlPlaneGroup) || groups.includes('workers'));

/** Reports a host that is outside the group a role is meant for. */
export const checkHostInGroup = (group: string, { name, groups }: HostView): readonly Diagnostic[] =>
  groups.includes(group)
    ? []
    : [{ message: `${name} is not in the group ${group}`, fix: `run this role only on hosts in ${group}` }];

export function hostApiServer(
  host: Pick<HostView, 'address'>,
  { apiPort }: Pick<ControlPlaneAccess, 'apiPort'>,
): ApiServer {
  return { address: host.address, port: apiPort };
}

export function readKubeadmState(handle: HostHandle, vars: ControlPlaneAccess): Promise<KubeadmState> {
  const { etcd } = vars;
  return handle.read(
    kubeadmStateProbe(handle.host.name, hostApiServer(handle.host, vars), etcd && stackedEtcdDataDir({ etcd })),
  );
}

/** Whether the node has completed its setup and its own API server is ready. */
export const isHealthyControlPlane = (state: Pick<KubeadmState, 'api' | 'configured' | 'initUnfinished'>): boolean =>
  state.api === 'ready' && state.configured && !state.initUnfinished;

/**
 * Returns the first healthy control-plane node in inventory order, or undefined if there is none. The node named
 * `avoid` is tried last.
 */
export async function findHealthyControlPlane(
  context: Context,
  vars: ControlPlaneAccess,
  avoid?: string,
): Promise<HostHandle | undefined> {
  for await (const handle of healthyControlPlanes(context, vars, avoid)) return handle;
  return undefined;
}

/** Yields the healthy control-plane nodes in the same order, probing each one on demand. */
export async function* healthyControlPlanes(
  context: Context,
  vars: ControlPlaneAccess,
  avoid?: string,
): AsyncGenerator<HostHandle> {
  const all = listControlPlanes(context.inventory, vars.controlPlaneGroup);
  const ordered = [...all.filter(({ name }) => name !== avoid), ...all.filter(({ name }) => name === avoid)];
  for (const { name } of ordered) {
    const handle = await tryConnect(context, name);
    if (handle === undefined) continue;
    const state = await ifReachable(() => handle.read(apiStateProbe(hostApiServer(handle.host, vars))));
    if (state !== undefined && isHealthyControlPlane(state)) yield handle;
  }
}

/** Returns the node on which `kubeadm init` would run: the first control-plane node that has not failed in this run. */
export function findInitCandidate(context: Context, { controlPlaneGroup }: ControlPlaneAccess): string | undefined {
  return listControlPlanes(context.inventory, controlPlaneGroup).find(
    ({ name }) => !toRoleContext(context).failedHosts.has(name),
  )?.name;
}

export function getHostRole(host: HostView, { controlPlaneGroup }: ControlPlaneAccess): HostRole {
  return host.groups.includes(controlPlaneGroup) ? 'control-plane' : 'worker';
}

/** Returns the name and API server of a control-plane node, for use in scripts. */
export function controlPlaneTarget(handle: HostHandle, vars: ControlPlaneAccess): NamedApiServer {
  return { name: handle.host.name, ...hostApiServer(handle.host, vars) };
}

export const noControlPlane = 'no control-plane node with a ready API server is reachable';

/** Like `findHealthyControlPlane`. @throws Refused with `fix` if there is none */
export async function requireControlPlane(
  context: Context,
  vars: ControlPlaneAccess,
  fix: string,
  avoid?: string,
): Promise<HostHandle> {
  const controlPlane = await findHealthyControlPlane(context, vars, avoid);
  if (controlPlane === undefined) throw refused(noControlPlane, { fix });
  return controlPlane;
}
