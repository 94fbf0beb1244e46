import type { Problem } from '../../lib/index.ts';
import { familyOf, networkContains, networkOfFamily } from '../../lib/internal.ts';
import { nameServerAddress } from '../../roles/coredns/vars.ts';
import { clusterWide, controlPlanes, type Feature, onEachHost } from '../core/feature.ts';
import { at, error, type Path } from '../core/problems.ts';
import { builtInVars, getDnsAddress } from '../core/settings.ts';
import type { ClusterHost } from '../core/topology.ts';
import type { ClusterVars } from '../vars.ts';

/** Finds name servers that would make CoreDNS ask itself, and stub domains that would hide the cluster's own names. */
function checkCoredns({ coredns, cluster }: ClusterVars): readonly Problem[] {
  if (coredns === undefined) return [];
  const ownAddress = getDnsAddress(cluster);
  const checkServers = (path: Path, servers: readonly string[]): readonly Problem[] =>
    servers.flatMap((server) => {
      const address = nameServerAddress(server) ?? '';
      const isLocal = ['127.0.0.0/8', '0.0.0.0/32', '::/127'].some((network) => networkContains(network, address));
      const fix = 'use a name server that pods reach over the network';
      return at(
        path,
        isLocal || address === ownAddress
          ? error(`${server} is CoreDNS itself, seen from its pod`, fix)
          : networkOfFamily(cluster.podSubnet, familyOf(address)) === undefined &&
              error(`${server} is an IPv6 address, but pods have only IPv4`, 'use the IPv4 address of the name server'),
      );
    });
  return [
    ...checkServers(['coredns', 'upstreams'], coredns.upstreams),
    ...Object.entries(coredns.stubDomains).flatMap(([zone, servers]) => {
      const path = ['coredns', 'stubDomains', zone];
      const isOwn = [cluster.dnsDomain, `svc.${cluster.dnsDomain}`].includes(zone);
      return [
        ...at(path, isOwn && error("would hide the names of the cluster's Services", 'remove it')),
        ...checkServers(path, servers),
      ];
    }),
  ];
}

export const dnsRoleVars = {
  coredns: ({ vars }: ClusterHost) => ({ ...builtInVars(vars).coredns, apiPort: vars.cluster.apiPort }),
};

export const dnsFeature: Feature = {
  effects: { coredns: clusterWide },
  checks: [onEachHost(checkCoredns, controlPlanes)],
};
