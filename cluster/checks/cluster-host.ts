import type { HostView, Problem } from '../../lib/index.ts';
import { withoutLeavingHosts } from '../../lib/internal.ts';
import { isControlPlane } from '../nodes.ts';
import type { ClusterVars } from '../schema/index.ts';

export type ClusterHost = HostView<ClusterVars>;

/** What a check returns: [] = nothing wrong. It sees every host of the inventory and touches nothing. */
export type ClusterCheck = (hosts: readonly ClusterHost[]) => readonly Problem[];

export const controlPlanesOf = (hosts: readonly ClusterHost[]): readonly ClusterHost[] =>
  withoutLeavingHosts(hosts).filter(isControlPlane);

/** What is odd for ever is a mistake; while hosts are leaving it may be odd for a time, and is worth a note. */
export const forNow = (hosts: readonly ClusterHost[]): Pick<Problem, 'severity'> =>
  withoutLeavingHosts(hosts).length < hosts.length ? { severity: 'note' } : {};
