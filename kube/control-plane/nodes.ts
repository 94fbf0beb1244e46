import { type Context, type Diagnostic, type HostHandle, type HostView, refused } from '../../lib/index.ts';
import { memoizeWeakly } from '../../lib/internal.ts';
import type { ApiServer, NamedApiServer } from '../api/kubectl.ts';
import { type ClusterSettings, stackedEtcdDataDir } from '../kubeadm/settings.ts';
import { apiStateProbe, type HostRole, type KubeadmState, kubeadmStateProbe } from '../kubeadm/state.ts';
import { ifReachable, tryConnect } from '../query-hosts.ts';

/** The settings needed to find and query control-plane nodes. */
export type ControlPlaneAccess = Pick<ClusterSettings, 'controlPlaneGroup' | 'apiPort'> & {
  readonly etcd?: ClusterSettings['etcd'];
  readonly endpointMode?: ClusterSettings['endpointMode'];
};

/** Most roles list the control-plane nodes for each host, so each group of an inventory is listed once. */
const groupsOf = memoizeWeakly((_inventory: readonly HostView[]) => new Map<string, readonly HostView[]>());

export function listControlPlanes(inventory: readonly HostView[], group: string): readonly HostView[] {
  return groupsOf(inventory).getOrInsertComputed(group, () => inventory.filter((host) => host.groups.includes(group)));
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

/** The conditions on a control-plane node that acts for the cluster. It must always be reachable. */
interface NodeChoice {
  /** If set, a node must also pass this test, and must not have failed in this run. */
  readonly isSelected?: (name: string) => boolean;
  /** If set, a node must be healthy, with its API server on this port. */
  readonly healthyOn?: number;
  /** Whether the offline run assumes a healthy node, instead of ending there. */
  readonly assumeHealthy?: boolean;
  /** The node that is tried last. */
  readonly avoid?: string | undefined;
}

/** Lists the nodes that may be chosen, in inventory order, without contacting them. */
export function listCandidates(context: Context, group: string, { isSelected, avoid }: NodeChoice): readonly string[] {
  const names = listControlPlanes(context.inventory, group)
    .map(({ name }) => name)
    .filter((name) => isSelected === undefined || (!context.failedHosts.has(name) && isSelected(name)));
  return [...names.filter((name) => name !== avoid), ...names.filter((name) => name === avoid)];
}

const healthy = { api: 'ready', configured: true, initUnfinished: false } as const;

/** Yields the nodes that meet the conditions, probing each one on demand. */
async function* eligibleNodes(context: Context, group: string, choice: NodeChoice): AsyncGenerator<HostHandle> {
  async function isEligible(handle: HostHandle): Promise<boolean> {
    if (choice.healthyOn === undefined) return true;
    const probe = apiStateProbe({ address: handle.host.address, port: choice.healthyOn });
    const state = await ifReachable(() => handle.read(choice.assumeHealthy ? { ...probe, assumed: healthy } : probe));
    return state !== undefined && isHealthyControlPlane(state);
  }
  for (const name of listCandidates(context, group, choice)) {
    const handle = await tryConnect(context, name);
    if (handle !== undefined && (await isEligible(handle))) yield handle;
  }
}

/** Returns the first control-plane node that meets the conditions, or undefined if there is none. */
export async function actingNode(context: Context, group: string, choice: NodeChoice): Promise<HostHandle | undefined> {
  for await (const handle of eligibleNodes(context, group, choice)) return handle;
  return undefined;
}

/**
 * Returns the first healthy control-plane node in inventory order, or undefined if there is none. The node named
 * `avoid` is tried last.
 */
export const findHealthyControlPlane = (
  context: Context,
  vars: ControlPlaneAccess,
  avoid?: string,
): Promise<HostHandle | undefined> => actingNode(context, vars.controlPlaneGroup, { healthyOn: vars.apiPort, avoid });

/** Whether this host is that node, and so acts for the cluster. */
export const isActingNode = async (context: Context, vars: ControlPlaneAccess): Promise<boolean> =>
  (await findHealthyControlPlane(context, vars))?.host.name === context.host.name;

/** Yields the healthy control-plane nodes in the same order. */
export const healthyControlPlanes = (
  context: Context,
  vars: ControlPlaneAccess,
  avoid?: string,
): AsyncGenerator<HostHandle> => eligibleNodes(context, vars.controlPlaneGroup, { healthyOn: vars.apiPort, avoid });

/** Returns the node on which `kubeadm init` would run: the first control-plane node that has not failed in this run. */
export function findInitCandidate(context: Context, { controlPlaneGroup }: ControlPlaneAccess): string | undefined {
  return listCandidates(context, controlPlaneGroup, { isSelected: () => true })[0];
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
