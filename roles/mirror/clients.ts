import type { Facts, HostView } from '../../lib/index.ts';
import { ipFamily, networkContains, parseNetwork } from '../../lib/internal.ts';

/**
 * Returns the networks that may download: `networks`, and the subnet of each host outside them, so that a new host beside
 * it is admitted too. That is the subnet which it shares with the mirror, or else its /24. nginx listens only on IPv4.
 */
export function listClientNetworks(
  networks: readonly string[],
  hosts: readonly Pick<HostView, 'address'>[],
  { interfaces }: Pick<Facts, 'interfaces'>,
): readonly string[] {
  const attached = interfaces.flatMap(({ addresses }) => addresses).filter((address) => !address.endsWith('/32'));
  const subnets = hosts
    .map(({ address }) => address)
    .filter((address) => ipFamily(address) === 'IPv4' && !networks.some((each) => networkContains(each, address)))
    .map((address) => attached.find((each) => networkContains(each, address)) ?? `${address}/24`);
  const all = ['127.0.0.0/8', ...networks, ...subnets].flatMap((network) => parseNetwork(network)?.text ?? []);
  // Sorted, so that the order of the inventory does not restart the server.
  return [...new Set(all)].toSorted();
}
