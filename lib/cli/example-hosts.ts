import { cidrContains, parseAddress, parseCidr } from '../core/cidr.ts';
import { badInput } from '../core/errors.ts';
import type { HostView } from '../inventory/types.ts';

// The hosts of the inventories that come with konverge. RFC 5737 keeps this network for documentation: nobody has a machine in it.
const examples = parseCidr('192.0.2.0/24');

function isExample({ address }: Pick<HostView, 'address'>): boolean {
  const number = parseAddress(address);
  return examples !== undefined && number !== undefined && cidrContains(examples, number);
}

/** Nobody is contacted while the inventory still names machines of the example. @throws BadInput naming them */
export function refuseExampleHosts(hosts: readonly Pick<HostView, 'name' | 'address'>[]): void {
  const left = hosts.filter(isExample);
  if (left.length === 0) return;
  const named = left.slice(0, 5).map(({ name, address }) => `${name} ${address}`);
  const more = left.length > named.length ? ` and ${left.length - named.length} more` : '';
  throw badInput(`the inventory still has addresses of the example: ${named.join(', ')}${more}`, {
    fix: 'write names and addresses of your machines into hosts.ts, their network and a free address in it (vip) into group_vars/all.yaml',
  });
}
