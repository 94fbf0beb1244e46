import { isIPv4, isIPv6 } from 'node:net';
import type { Diagnostic } from '../core/errors.ts';
import { didYouMean } from '../core/suggest.ts';
import { port } from '../schema/fields.ts';
import type { InventoryLocations } from './locations.ts';
import type { LocatedProblem } from './problems.ts';
import type { Origin } from './tree.ts';
import type { InventoryDefinition } from './types.ts';

// RFC 1123 as Kubernetes reads it for node names: lower case, and a host's name becomes its node's name.
const hostName = /^(?=.{1,63}$)[a-z0-9](?:[-a-z0-9]*[a-z0-9])?(?:\.[a-z0-9](?:[-a-z0-9]*[a-z0-9])?)*$/;
const groupName = /^[A-Za-z][A-Za-z0-9_-]*$/;

/** What is wrong with hosts and groups by themselves; most of it cannot even compile, but a file need not be compiled. */
export function checkDefinition(
  { hosts, groups }: InventoryDefinition,
  { file, of }: InventoryLocations,
): readonly LocatedProblem[] {
  const problems: LocatedProblem[] = [];
  const tell = (origin: Origin, message: string, fix: string): void => {
    problems.push({ origin, path: [], message, fix });
  };
  const names = Object.keys(hosts);
  if (names.length === 0) tell(file, 'there are no hosts', 'name one at least, with its address');
  const [addressed, ...more] = names.filter(isAddress);
  if (addressed !== undefined) tell(of(addressed), ...noName(addressed, more.length));
  const owners = new Map<string, string>();
  for (const [name, { address, ssh, state, timeoutMultiplier: patience = 1 }] of Object.entries(hosts)) {
    if (!hostName.test(name) && !isAddress(name))
      tell(of(name), `'${name}' is no host name`, 'use lower case letters, digits and -');
    const owner = owners.get(address);
    if (owner !== undefined)
      tell(of(name), `${name} has the address ${address}, and so has ${owner}`, 'give each host its own');
    owners.set(address, owner ?? name);
    if (!isPort(ssh?.port))
      tell(
        of(name),
        `${name}: ssh.port ${ssh?.port} is no port`,
        'write the port that sshd listens on; 22 is the default',
      );
    if (!Number.isInteger(patience) || patience < 1)
      tell(of(name), `${name}: patience ${patience} is no whole number from 1 on`, 'write 5 for five times the time');
    if (!isState(state)) tell(of(name), `${name}: there is no state '${state}'`, "write 'leaving', or leave it out");
  }
  for (const [group, members] of Object.entries(groups)) {
    for (const problem of groupProblems(group, members, names)) tell(of(group), problem.message, problem.fix);
  }
  return problems;
}

/** Once, however many there are: an inventory that names one host by its address names them all so. */
const noName = (address: string, more: number): readonly [string, string] => [
  `${address} is an address, which would become the machine's host name${more === 0 ? '' : `, and so are ${more} more names`}`,
  "name it, and say the address beside the name: address: '…' in hosts.ts, NAME ansible_host=… in an Ansible inventory",
];

function groupProblems(group: string, members: readonly string[], hosts: readonly string[]): readonly Diagnostic[] {
  const told: Diagnostic[] = [];
  if (group === 'all') told.push({ message: "'all' is every host and cannot be defined", fix: 'leave it out' });
  else if (!groupName.test(group)) told.push({ message: `'${group}' is no group name`, fix: 'use letters and digits' });
  if (hosts.includes(group)) told.push({ message: `'${group}' is a host and a group`, fix: 'rename one of them' });
  for (const [index, member] of members.entries()) {
    if (!hosts.includes(member)) {
      told.push({
        message: `group ${group}: no host is named '${member}'`,
        fix: didYouMean(member, hosts) ?? 'name it under hosts, or take it out here',
      });
    } else if (members.indexOf(member) !== index) {
      told.push({ message: `group ${group} names ${member} twice`, fix: 'name it once' });
    }
  }
  return told;
}

const isState = (state: string | undefined): boolean => state === undefined || state === 'leaving';

const isPort = (given: number | undefined): boolean => given === undefined || port.safeParse(given).success;

// Node takes milliseconds to compile its pattern for IPv6.
const isAddress = (name: string): boolean => (name.includes(':') ? isIPv6(name) : isIPv4(name));
