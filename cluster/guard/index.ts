import type { Diagnostic, Guard } from '../../lib/index.ts';
import type { ClusterVars } from '../schema/index.ts';
import { type ClusterHost, isClusterHost } from '../topology.ts';
import { checkAgainstInventory, checkOwnership } from './compare.ts';
import { type Observation, observationProbe } from './observe.ts';

type Check = (host: ClusterHost, observation: Observation) => readonly Diagnostic[];

const createGuard = (includes: (host: ClusterHost) => boolean, checks: readonly Check[]): Guard<ClusterVars> => ({
  async check({ hosts, read }) {
    const problems = hosts.filter(includes).map(async (host) => {
      const observation = await read(host.name, observationProbe(host.vars.etcd.dataDir));
      const found = observation === undefined ? [] : checks.flatMap((check) => check(host, observation));
      return found.map((problem) => ({ ...problem, host: host.name }));
    });
    return (await Promise.all(problems)).flat();
  },
});

/** Refuses a run if a host belongs to a cluster that konverge did not build. For commands that repair or destroy. */
export const ownershipGuard: Guard<ClusterVars> = createGuard(isClusterHost, [checkOwnership]);

/** Also refuses a run if the inventory contradicts a joined node. Leaving hosts are exempt, because `remove` is the fix. */
export const clusterGuard: Guard<ClusterVars> = createGuard(
  (host) => isClusterHost(host) && host.state !== 'leaving',
  [checkOwnership, checkAgainstInventory],
);
