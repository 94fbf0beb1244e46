import type { Problem } from '../../../lib/index.ts';
import { ipFamily } from '../../../lib/internal.ts';
import type { ClusterCheck } from '../../core/feature.ts';

const rfc1123Name = /^(?=.{1,63}$)[a-z0-9](?:[-a-z0-9]*[a-z0-9])?(?:\.[a-z0-9](?:[-a-z0-9]*[a-z0-9])?)*$/;

const isAddress = (name: string): boolean => ipFamily(name) !== undefined;

/** Checks that the name of each host can be its hostname and the name of its Node. */
export const checkHostNames: ClusterCheck = (hosts) => {
  const names = hosts.map(({ name }) => name);
  const problems: Problem[] = names
    .filter((name) => !rfc1123Name.test(name) && !isAddress(name))
    .map((host) => ({
      path: [],
      host,
      message: `'${host}' is not a valid host name`,
      fix: 'use lowercase letters, digits and hyphens; for a host outside the cluster, set nonClusterHosts: ignore',
    }));
  // Reported once: an inventory that uses an address as one host's name usually does so for all.
  const [address, ...others] = names.filter(isAddress);
  if (address !== undefined) {
    problems.push({
      path: [],
      host: address,
      message: `the address ${address}${others.length === 0 ? ' is' : ` and ${others.length} more are`} used as a host name, which would become the machine's hostname`,
      fix: "give the host a name and set its address separately: address: '…' in hosts.ts, NAME ansible_host=… in an Ansible inventory",
    });
  }
  return problems;
};
