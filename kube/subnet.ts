import type { Diagnostic } from '../lib/core/errors.ts';
import { familyOf } from '../lib/core/ip.ts';
import { findInvalidNetwork, networkList } from '../lib/schema/networks.ts';

function findFamilyProblem(networks: readonly string[]): Diagnostic | undefined {
  const families = networks.map(familyOf);
  const example = 'such as [10.244.0.0/16, fd00:10:244::/56]';
  if (new Set(families).size < families.length)
    return {
      message: 'has more than one network of the same IP family',
      fix: `write one IPv4 network, or for dual stack one of each family, ${example}`,
    };
  if (families[0] === 'IPv4') return undefined;
  return families.length === 1
    ? { message: 'has no IPv4 network, and IPv6-only clusters are not supported', fix: `use dual stack, ${example}` }
    : { message: 'has IPv6 as its primary family, which is not supported', fix: 'write the IPv4 network first' };
}

/** A pod or Service subnet: an IPv4 network, followed by an IPv6 network for dual stack. */
export const clusterSubnet = networkList(
  '10.244.0.0/16',
  (networks) => findInvalidNetwork(networks) ?? findFamilyProblem(networks),
);

export const defaultPodSubnet = '10.244.0.0/16';
export const defaultServiceSubnet = '10.96.0.0/16';
