import { isIPv4, isIPv6 } from 'node:net';
import { readTimeoutMultiplier } from '../compat/inventory.ts';
import type { Diagnostic } from '../core/errors.ts';
import { didYouMean } from '../core/suggest.ts';
import { port } from '../schema/fields.ts';
import type { InventoryLocations } from './locations.ts';
import type { LocatedProblem } from './problems.ts';
import type { Origin } from './tree.ts';
import type { HostEntry, InventoryDefinition } from './types.ts';

// A host's name becomes its Node's name, so it must be a lowercase RFC 1123 name.
const hostNamePattern = /^(?=.{1,63}$)[a-z0-9](?:[-a-z0-9]*[a-z0-9])?(?:\.[a-z0-9](?:[-a-z0-9]*[a-z0-9])?)*$/;
export const groupNamePattern = /^[A-Za-z][A-Za-z0-9_-]*$/;

/** Validates hosts and groups. The compiler catches many of these mistakes, but hosts.ts may run without a type check. */
export function checkDefinition(
  { hosts, groups }: InventoryDefinition,
  locations: InventoryLocations,
): readonly LocatedProblem[] {
  const problems: LocatedProblem[] = [];
  const report = (origin: Origin, ...diagnostics: readonly Diagnostic[]): void => {
    problems.push(...diagnostics.map((diagnostic) => ({ origin, path: [], ...diagnostic })));
  };
  const names = Object.keys(hosts);
  if (names.length === 0)
    report(locations.file, { message: 'there are no hosts', fix: 'add at least one host with its address' });
  // Reported once: an inventory that uses an address as one host's name usually does so for all.
  const [address, ...others] = names.filter(isAddress);
  if (address !== undefined) {
    report(locations.find(address), {
      message: `the address ${address}${others.length === 0 ? ' is' : ` and ${others.length} more are`} used as a host name, which would become the machine's hostname`,
      fix: "give the host a name and set its address separately: address: '…' in hosts.ts, NAME ansible_host=… in an Ansible inventory",
    });
  }
  const hostByAddress = new Map<string, string>();
  for (const [name, entry] of Object.entries(hosts)) {
    const duplicate = hostByAddress.get(entry.address);
    hostByAddress.set(entry.address, duplicate ?? name);
    const diagnostics = [...checkHost(name, entry, duplicate)];
    if (diagnostics.length > 0) report(locations.find(name), ...diagnostics);
  }
  for (const [group, members] of Object.entries(groups))
    report(locations.find(group), ...checkGroup(group, members, names));
  return problems;
}

function* checkHost(name: string, entry: HostEntry, duplicate: string | undefined): Iterable<Diagnostic> {
  const { address, ssh } = entry;
  const state: string | undefined = entry.state;
  const multiplier = readTimeoutMultiplier(entry) ?? 1;
  if (!hostNamePattern.test(name) && !isAddress(name))
    yield { message: `'${name}' is not a valid host name`, fix: 'use lowercase letters, digits and hyphens' };
  if (duplicate !== undefined)
    yield { message: `${name} and ${duplicate} have the same address ${address}`, fix: 'give each host its own' };
  if (ssh?.port !== undefined && !port.safeParse(ssh.port).success)
    yield { message: `${name}: ssh.port ${ssh.port} is not a valid port`, fix: "set sshd's port; the default is 22" };
  if (!Number.isInteger(multiplier) || multiplier < 1) {
    const message = `${name}: timeoutMultiplier ${multiplier} is not a positive integer`;
    yield { message, fix: 'set it to 5, for example, to make all timeouts five times longer' };
  }
  if (state !== undefined && state !== 'leaving')
    yield { message: `${name}: unknown state '${state}'`, fix: "set it to 'leaving', or remove it" };
}

function* checkGroup(group: string, members: readonly string[], hosts: readonly string[]): Iterable<Diagnostic> {
  if (group === 'all') yield { message: "the group 'all' is built in and cannot be defined", fix: 'remove it' };
  else if (!groupNamePattern.test(group))
    yield { message: `'${group}' is not a valid group name`, fix: 'use letters and digits' };
  if (hosts.includes(group)) yield { message: `'${group}' is both a host and a group`, fix: 'rename one of them' };
  for (const [index, member] of members.entries()) {
    if (!hosts.includes(member)) {
      const fix = didYouMean(member, hosts) ?? 'add it to hosts, or remove it from the group';
      yield { message: `group ${group}: unknown host '${member}'`, fix };
    } else if (members.indexOf(member) !== index) {
      yield { message: `group ${group} lists ${member} twice`, fix: 'remove the duplicate' };
    }
  }
}

// Node takes milliseconds to compile its IPv6 pattern, so avoid it where possible.
const isAddress = (name: string): boolean => (name.includes(':') ? isIPv6(name) : isIPv4(name));
