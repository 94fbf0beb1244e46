// Decides what `change-nodes` does to each node.

import { isIPv4 } from 'node:net';
import { z } from 'zod';
import { attempt } from '../../cluster/core/problems.ts';
import type { ClusterHost } from '../../cluster/core/topology.ts';
import { isControlPlane } from '../../cluster/core/topology.ts';
import { hasOtherAddress, hasOtherRole } from '../../cluster/features/guard.ts';
import type { Observation } from '../../cluster/features/observation.ts';
import { changeMarker } from '../../kube/paths.ts';
import type { AnyResource, Diagnostic, GuardProblem } from '../../lib/index.ts';
import { file } from '../../lib/index.ts';
import { problemIf, rootFile } from '../../lib/internal.ts';

const changeSchema = z.discriminatedUnion('kind', [
  /** Out of service, with the address that the inventory has. */
  z.object({ kind: z.literal('drained') }),
  /** `to` is the address that the node's files are being given. */
  z.object({ kind: z.literal('address'), from: z.ipv4(), to: z.ipv4() }),
  /** The two halves of a change of the role. */
  z.object({ kind: z.enum(['leave', 'join']), from: z.enum(['control-plane', 'worker']) }),
]);

export type NodeChange = z.output<typeof changeSchema>;
export type NodeChanges = ReadonlyMap<string, NodeChange>;

export const changesRole = (
  change: NodeChange | undefined,
): change is Extract<NodeChange, { kind: 'leave' | 'join' }> => change?.kind === 'leave' || change?.kind === 'join';

/** The node's files do not show its previous address or role once the change has begun. */
export const recordedChange = (change: NodeChange): AnyResource =>
  file(changeMarker, { ...rootFile, content: `${JSON.stringify(change)}\n` });

export function findChange(host: ClusterHost, { node, change }: Observation): NodeChange | undefined {
  const recorded = changeSchema.safeParse(attempt((): unknown => JSON.parse(change ?? ''))).data;
  if (node === undefined || (recorded !== undefined && recorded.kind !== 'drained')) return recorded;
  if (hasOtherRole(host, node)) return { kind: 'leave', from: node.isControlPlane ? 'control-plane' : 'worker' };
  if (hasOtherAddress(host, node))
    return { kind: 'address', from: node.addresses.find(isIPv4) ?? host.address, to: host.address };
  return change === undefined ? undefined : { kind: 'drained' };
}

export interface ObservedNode {
  readonly host: ClusterHost;
  readonly observation: Observation;
}

/** `site` would give the kubelet its previous address again, which it cannot bind. */
function checkKubeletVars({ address, vars: { kubeadm } }: ClusterHost, from: string): readonly Diagnostic[] {
  const settings = {
    'kubelet.address': kubeadm.kubelet['address'],
    'kubelet.healthzBindAddress': kubeadm.kubelet['healthzBindAddress'],
    'kubeletExtraArgs.address': kubeadm.kubeletExtraArgs['address'],
    'kubeletExtraArgs.healthz-bind-address': kubeadm.kubeletExtraArgs['healthz-bind-address'],
  };
  return Object.entries(settings)
    .filter(([, value]) => value === from)
    .map(([name]) => ({ message: `kubeadm.${name} has its previous address ${from}`, fix: `set it to ${address}` }));
}

/** Finds the combinations of changes that could leave the cluster without a control plane. */
export function checkChanges(nodes: readonly ObservedNode[], changes: NodeChanges): readonly GuardProblem[] {
  const isMoving = nodes.some(
    ({ host, observation: { node } }) =>
      changes.get(host.name)?.kind === 'address' || (node !== undefined && hasOtherAddress(host, node)),
  );
  const controlPlanes = nodes.filter(
    ({ host, observation }) => isControlPlane(host) && observation.node?.isControlPlane,
  );
  return nodes.flatMap(({ host }) => {
    const change = changes.get(host.name);
    const move = change?.kind === 'address' ? change : undefined;
    const heir = controlPlanes.find((other) => other.host !== host && other.host.address === move?.from);
    return [
      ...problemIf(changesRole(change) && isMoving, {
        message: 'its role cannot change in the same run as an address',
        fix: 'restore its groups, and change them after this run',
      }),
      ...problemIf(changesRole(change) && controlPlanes.length === 0, {
        message: 'no control-plane node would keep its role',
        fix: 'promote the new control-plane nodes in one run, and demote the old ones in the next',
      }),
      ...problemIf(move !== undefined && move.to !== host.address, {
        message: `its change to the address ${move?.to} has not finished`,
        fix: 'give the machine and hosts.ts that address again, and finish the change first',
      }),
      ...(move === undefined ? [] : checkKubeletVars(host, move.from)),
      ...problemIf(heir !== undefined && isControlPlane(host), {
        message: `${heir?.host.name} takes its previous address, but two etcd members cannot have the same one`,
        fix: 'move control-plane nodes to unused addresses',
      }),
    ].map((problem) => ({ ...problem, host: host.name }));
  });
}
