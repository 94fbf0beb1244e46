import type { Context, Fault, HostView, Reach } from '../index.ts';
import { ifReachable, reachOf } from './ask-hosts.ts';
import { apiWitness, type HostRole, type HostWitness, hostWitness } from './host-witness.ts';
import { type ClusterSettings, memberDataOf } from './kubeadm/settings.ts';
import type { ApiServer } from './kubectl.ts';

/** The settings that say where control planes are and how they are asked. */
export type Whereabouts = Pick<ClusterSettings, 'controlPlaneGroup' | 'apiPort'> & {
  readonly etcd?: ClusterSettings['etcd'];
};

export function controlPlanesOf(inventory: readonly HostView[], group: string): readonly HostView[] {
  return inventory.filter((host) => host.groups.includes(group));
}

/** Of a role that a playbook gives to hosts that it is not for. */
export const onlyIn = (group: string, { name, groups }: HostView): readonly Fault[] =>
  groups.includes(group)
    ? []
    : [{ message: `${name} is not in the group ${group}`, fix: `run this role on hosts of ${group} alone` }];

export function apiOf(host: Pick<HostView, 'address'>, { apiPort }: Pick<Whereabouts, 'apiPort'>): ApiServer {
  return { address: host.address, port: apiPort };
}

export function witnessOf(reach: Reach, vars: Whereabouts): Promise<HostWitness> {
  const { etcd } = vars;
  return reach.read(hostWitness(reach.host.name, apiOf(reach.host, vars), etcd && memberDataOf({ etcd })));
}

/** A finished control plane whose own API server is ready. */
export const isHealthy = (witness: Pick<HostWitness, 'api' | 'configured' | 'initUnfinished'>): boolean =>
  witness.api === 'ready' && witness.configured && !witness.initUnfinished;

/**
 * The first healthy control plane in inventory order, `avoid` only as the last resort; undefined = none.
 * No control plane is special: whichever answers is asked.
 */
export async function healthyControlPlane(
  context: Context,
  vars: Whereabouts,
  avoid?: string,
): Promise<Reach | undefined> {
  for await (const reach of healthyControlPlanes(context, vars, avoid)) return reach;
  return undefined;
}

/** All of them, in the same order, for a question that one may be unable to answer; each is looked for when it is asked for. */
export async function* healthyControlPlanes(
  context: Context,
  vars: Whereabouts,
  avoid?: string,
): AsyncGenerator<Reach> {
  const all = controlPlanesOf(context.inventory, vars.controlPlaneGroup);
  const ordered = [...all.filter(({ name }) => name !== avoid), ...all.filter(({ name }) => name === avoid)];
  for (const { name } of ordered) {
    const reach = await reachOf(context, name);
    if (reach === undefined) continue;
    const witness = await ifReachable(() => reach.read(apiWitness(apiOf(reach.host, vars))));
    if (witness !== undefined && isHealthy(witness)) yield reach;
  }
}

/** Where a cluster would be started: the first control plane that this run has not lost. */
export function initCandidate(context: Context, { controlPlaneGroup }: Whereabouts): string | undefined {
  return controlPlanesOf(context.inventory, controlPlaneGroup).find(({ name }) => !context.lost.has(name))?.name;
}

export function roleOf(host: HostView, { controlPlaneGroup }: Whereabouts): HostRole {
  return host.groups.includes(controlPlaneGroup) ? 'control-plane' : 'worker';
}

/** How a control plane is asked, in the terms of scripts. */
export function viaOf(reach: Reach, vars: Whereabouts): { readonly name: string } & ApiServer {
  return { name: reach.host.name, ...apiOf(reach.host, vars) };
}
