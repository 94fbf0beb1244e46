import type { Problem } from '../../lib/index.ts';
import { familyOf, networkContains, networkOfFamily } from '../../lib/internal.ts';
import { nameServerAddress } from '../../roles/coredns/internal.ts';
import { clusterWide, controlPlanes, type Feature, onEachHost } from '../core/feature.ts';
import { at, error, note } from '../core/problems.ts';
import { buildAdmissionVars, getDnsAddress } from '../core/settings.ts';
import type { ClusterHost } from '../core/topology.ts';
import { parseAddress } from '../core/values.ts';
import type { ClusterVars } from '../vars.ts';

const addressOf = (server: string): string => parseAddress(nameServerAddress(server) ?? '') ?? '';

/** These plugins give pods the IP families of `cluster.podSubnet`. Others can be configured to add IPv6. */
const pluginsWithFixedFamilies = ['calico', 'flannel', 'kube-router'];

function checkServers(servers: readonly string[], vars: ClusterVars): readonly Problem[] {
  const { cluster } = vars;
  const isUnreachable = (server: string): boolean =>
    networkOfFamily(cluster.podSubnet, familyOf(addressOf(server))) === undefined;
  // CoreDNS falls back to the other servers of a list.
  const report = servers.every(isUnreachable) && pluginsWithFixedFamilies.includes(vars.network.plugin) ? error : note;
  return servers.flatMap((server) => {
    const address = addressOf(server);
    const isLocal = ['127.0.0.0/8', '0.0.0.0/32', '::/127'].some((network) => networkContains(network, address));
    if (isLocal || address === getDnsAddress(cluster))
      return error(
        `${server} is CoreDNS itself, seen from its pod`,
        'use a name server that pods reach over the network',
      );
    const fix = 'use the IPv4 address of the name server';
    return isUnreachable(server) ? report(`${server} is an IPv6 address, but pods have only IPv4`, fix) : [];
  });
}

/** Finds name servers that would make CoreDNS ask itself, and stub domains that would hide the cluster's own names. */
function checkCoredns(vars: ClusterVars): readonly Problem[] {
  const { coredns, cluster } = vars;
  if (coredns === undefined) return [];
  return [
    ...at(['coredns', 'upstreams'], checkServers(coredns.upstreams, vars)),
    ...Object.entries(coredns.stubDomains).flatMap(([zone, servers]) => {
      const path = ['coredns', 'stubDomains', zone];
      const isOwn = [cluster.dnsDomain, `svc.${cluster.dnsDomain}`].includes(zone);
      return [
        ...at(path, isOwn && error("would hide the names of the cluster's Services", 'remove it')),
        ...at(path, checkServers(servers, vars)),
      ];
    }),
  ];
}

export const dnsRoleVars = {
  coredns: ({ vars }: ClusterHost) => ({
    ...vars.coredns,
    ...buildAdmissionVars(vars),
    apiPort: vars.cluster.apiPort,
  }),
};

export const dnsFeature: Feature = {
  effects: { coredns: clusterWide },
  checks: [onEachHost(checkCoredns, controlPlanes)],
};
