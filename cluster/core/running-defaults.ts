// Vars that mean, while they are unset, the safe value for a new cluster, and what it really has for a running one.

import type { Probe, VarsPatch } from '../../lib/index.ts';
import type { ClusterVars } from '../vars.ts';
import type { ClusterHost } from './topology.ts';

/** `new` includes a host whose `kubeadm init` or reset has not finished. Before the first connection, every host is new. */
export type HostState = 'new' | 'member' | 'unreachable';

export interface ObservedHost<Fact> {
  readonly host: ClusterHost;
  /** A `member` is a node or an etcd member, whoever has built it. */
  readonly state: HostState;
  /** Undefined if the host has no probe or is unreachable, and before the first connection. */
  readonly fact: Fact | undefined;
}

export interface ObservedCluster<Fact> {
  /** Every host of the cluster, including leaving ones, regardless of `--limit`. */
  readonly hosts: readonly ObservedHost<Fact>[];
}

/** Returns the values of the vars that a host has left unset, or undefined to leave them so. */
export type Decision<Fact> = {
  // As a method, it lets defaults with different facts share a list.
  decide(observed: ObservedHost<Fact>): VarsPatch<ClusterVars> | undefined;
}['decide'];

/** cluster/features/running-defaults.ts lists these, and applies them. */
export interface RunningDefault<Fact> {
  /** Returns undefined if this host need not be read. The script must succeed on every host, also a new or broken one. */
  probe(host: ClusterHost): Probe<Fact> | undefined;
  /** Does no I/O. It is called once, and its result for each host. */
  decide(cluster: ObservedCluster<Fact>): Decision<Fact>;
}
