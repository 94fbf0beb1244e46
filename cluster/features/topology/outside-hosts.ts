// Decides `nonClusterHosts` where it is unset: a host in no group is left alone, unless the cluster already uses it.

import { managedBlock, nodeEndpointProbe } from '../../../kube/endpoint/state.ts';
import type { Probe } from '../../../lib/index.ts';
import type { RunningDefault } from '../../core/running-defaults.ts';
import { type ClusterHost, isOutsideCluster } from '../../core/topology.ts';

/** Reads whether `site` has configured the host. Its first change is the block in /etc/hosts. */
const isConfiguredProbe: Probe<boolean> = {
  script: nodeEndpointProbe.script,
  parse: (out) => nodeEndpointProbe.parse(out).hosts.search(managedBlock) !== -1,
};

/** `chrony.allow` alone shows nothing, because all.yaml gives it to every host. */
const servesTime = ({ name, address, dnsName, vars }: ClusterHost, sources: ReadonlySet<string>): boolean =>
  vars.chrony.allow.length > 0 && [name, address, dnsName ?? name].some((each) => sources.has(each));

export const outsideHostsDefault: RunningDefault<boolean> = {
  probe: (host) => (host.vars.nonClusterHosts === undefined && isOutsideCluster(host) ? isConfiguredProbe : undefined),
  decide({ hosts }) {
    const sources = new Set(hosts.flatMap(({ host }) => host.vars.chrony.servers ?? []));
    // The guard refuses a member in no group. Ignoring an unreachable host would remove it from /etc/hosts on the nodes.
    return ({ host, state, fact: isConfigured }) =>
      state === 'new' && isConfigured === false && !servesTime(host, sources)
        ? { nonClusterHosts: 'ignore' }
        : undefined;
  },
};
