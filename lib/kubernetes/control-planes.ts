import { type Context, type Diagnostic, type HostHandle, type HostView, refused } from '../index.ts';
import { type ClusterSettings, stackedEtcdDataDir } from './kubeadm/settings.ts';
import { apiStateProbe, type HostRole, type KubeadmState, kubeadmStateProbe } from './kubeadm-state.ts';
import type { ApiServer } from './kubectl.ts';
import { ifReachable, tryConnect } from './query-hosts.ts';

/** The settings that say where control planes are and how they are asked. */
export type ControlPlaneAccess = Pick<ClusterSettings, 'controlPlaneGroup' | 'apiPort'> & {
  readonly etcd?: ClusterSettings['etcd'];
};

export function listControlPlanes(inventory: readonly HostView[], group: string): readonly HostView[] {
  return inventory.filter((host) => host.groups.includes(group));
}

/** Of a role that a playbook gives to hosts that it is not for. */
export const checkHostInGroup = (group: string, { name, groups }: HostView): readonly Diagnostic[] =>
  groups.includes(group)
    ? []
    : [{ message: `${name} is not in the group ${group}`, fix: `run this role on hosts of ${group} alone` }];

export function hostApiServer(
  host: Pick<HostView, 'address'>,
  { apiPort }: Pick<ControlPlaneAccess, 'apiPort'>,
): ApiServer {
  return { address: host.address, port: apiPort };
}

export function readKubeadmState(reach: HostHandle, vars: ControlPlaneAccess): Promise<KubeadmState> {
  const { etcd } = vars;
  return reach.read(
    kubeadmStateProbe(reach.host.name, hostApiServer(reach.host, vars), etcd && stackedEtcdDataDir({ etcd })),
  );
}

/** A finished control plane whose own API server is ready. */
export const isHealthyControlPlane = (witness: Pick<KubeadmState, 'api' | 'configured' | 'initUnfinished'>): boolean =>
  witness.api === 'ready' && witness.configured && !witness.initUnfinished;

/**
 * The first healthy control plane in inventory order, `avoid` only as the last resort; undefined = none.
 * No control plane is special: whichever answers is asked.
 */
export async function findHealthyControlPlane(
  context: Context,
  vars: ControlPlaneAccess,
  avoid?: string,
): Promise<HostHandle | undefined> {
  for await (const reach of healthyControlPlanes(context, vars, avoid)) return reach;
  return undefined;
}

/** All of them, in the same order, for a question that one may be unable to answer; each is looked for when it is asked for. */
export async function* healthyControlPlanes(
  context: Context,
  vars: ControlPlaneAccess,
  avoid?: string,
): AsyncGenerator<HostHandle> {
  const all = listControlPlanes(context.inventory, vars.controlPlaneGroup);
  const ordered = [...all.filter(({ name }) => name !== avoid), ...all.filter(({ name }) => name === avoid)];
  for (const { name } of ordered) {
    const reach = await tryConnect(context, name);
    if (reach === undefined) continue;
    const witness = await ifReachable(() => reach.read(apiStateProbe(hostApiServer(reach.host, vars))));
    if (witness !== undefined && isHealthyControlPlane(witness)) yield reach;
  }
}

/** Where a cluster would be started: the first control plane that this run has not lost. */
export function findInitCandidate(context: Context, { controlPlaneGroup }: ControlPlaneAccess): string | undefined {
  return listControlPlanes(context.inventory, controlPlaneGroup).find(({ name }) => !context.failedHosts.has(name))
    ?.name;
}

export function getHostRole(host: HostView, { controlPlaneGroup }: ControlPlaneAccess): HostRole {
  return host.groups.includes(controlPlaneGroup) ? 'control-plane' : 'worker';
}

/** How a control plane is asked, in the terms of scripts. */
export function controlPlaneTarget(reach: HostHandle, vars: ControlPlaneAccess): { readonly name: string } & ApiServer {
  return { name: reach.host.name, ...hostApiServer(reach.host, vars) };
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
