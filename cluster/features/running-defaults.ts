// Observes the cluster once, and decides the unset vars from that. See "Clusters" in docs/internals.md.

import type { DecidedVars, GuardContext, HostDefaults, VarsPatch } from '../../lib/index.ts';
import type { HostState, ObservedHost, RunningDefault } from '../core/running-defaults.ts';
import { type ClusterHost, isClusterHost } from '../core/topology.ts';
import type { ClusterVars } from '../vars.ts';
import { shutdownDelayDefault } from './certificates/shutdown-delay.ts';
import { protectionsDefault } from './host/protections.ts';
import { calicoDefault } from './network/plugins/calico-default.ts';
import { hubbleRenewalDefault } from './network/plugins/hubble-renewal.ts';
import { type Observation, observationProbe } from './observation.ts';
import { containerdOrderDefault } from './runtime-default.ts';
import { encryptionDefault } from './security/encryption-default.ts';
import { outsideHostsDefault } from './topology/outside-hosts.ts';

const runningDefaults: readonly RunningDefault<unknown>[] = [
  protectionsDefault,
  outsideHostsDefault,
  shutdownDelayDefault,
  hubbleRenewalDefault,
  encryptionDefault,
  calicoDefault,
  containerdOrderDefault,
];

/** What a host has. */
export interface HostObservation {
  readonly host: ClusterHost;
  readonly state: HostState;
  /** The result of each default's probe. */
  readonly facts: ReadonlyMap<RunningDefault<unknown>, unknown>;
}

/** Decides every unset var whose default depends on the running cluster. */
export function decideVars(observed: readonly HostObservation[]): DecidedVars<ClusterVars> {
  const decided = new Map<string, readonly VarsPatch<ClusterVars>[]>();
  for (const entry of runningDefaults) {
    const hosts = observed.map(
      ({ host, state, facts }): ObservedHost<unknown> => ({ host, state, fact: facts.get(entry) }),
    );
    const decision = entry.decide({ hosts });
    for (const observedHost of hosts) {
      const { name } = observedHost.host;
      const patch = decision(observedHost);
      if (patch !== undefined) decided.set(name, [...(decided.get(name) ?? []), patch]);
    }
  }
  return decided;
}

function toState(observation: Observation | undefined): HostState {
  if (observation === undefined) return 'unreachable';
  const { unfinished, node, hasLostKubeconfig, member, foreign } = observation;
  // The data of a stacked member has no marker, and exists before the init has finished.
  if (unfinished.includes('init') && member === 'foreign') return 'new';
  return (node ?? hasLostKubeconfig ?? member ?? foreign) === undefined ? 'new' : 'member';
}

/** The probes share one round trip, and the guard's checks get the same observation. */
async function observeHost(host: ClusterHost, read: GuardContext<ClusterVars>['read']): Promise<HostObservation> {
  const facts = runningDefaults.map(async (entry) => {
    const probe = entry.probe(host);
    return [entry, probe && (await read(host.name, probe))] as const;
  });
  const [observation, ...entries] = await Promise.all([
    read(host.name, observationProbe(host.vars.etcd.dataDir)),
    ...facts,
  ]);
  return { host, state: toState(observation), facts: new Map(entries) };
}

const asNewHost = (host: ClusterHost): HostObservation => ({ host, state: 'new', facts: new Map() });

/** The `defaults` of every cluster guard: an unset var is the safe value for a new cluster, and what a running one has. */
export const clusterDefaults: HostDefaults<ClusterVars> = {
  assume: (hosts) => decideVars(hosts.filter(isClusterHost).map(asNewHost)),
  async observe({ hosts, read }) {
    const observed = await Promise.all(hosts.filter(isClusterHost).map((host) => observeHost(host, read)));
    return decideVars(observed);
  },
};
