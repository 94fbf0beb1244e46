import { readTimeoutMultiplier } from '../../compat/inventory.ts';
import type { Diagnostic } from '../core/errors.ts';
import { ipFamily } from '../core/ip.ts';
import { port } from '../schema/fields.ts';
import type { InventoryLocations } from './locations.ts';
import type { LocatedProblem } from './problems.ts';
import type { Origin } from './tree.ts';
import type { HostEntry, InventoryDefinition, SshSettings } from './types.ts';

// A host's name becomes its Node's name, so it must be a lowercase RFC 1123 name.
const hostNamePattern = /^(?=.{1,63}$)[a-z0-9](?:[-a-z0-9]*[a-z0-9])?(?:\.[a-z0-9](?:[-a-z0-9]*[a-z0-9])?)*$/;

/** Validates the hosts. The compiler catches many of these mistakes, but hosts.ts may run without a type check. */
export function checkDefinition(
  { hosts }: InventoryDefinition,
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
  const hostByMachine = new Map<string, string>();
  for (const [name, entry] of Object.entries(hosts)) {
    const machine = identifyMachine(entry);
    const duplicate = hostByMachine.get(machine);
    hostByMachine.set(machine, duplicate ?? name);
    const diagnostics = [...checkHost(name, entry, duplicate)];
    if (diagnostics.length > 0) report(locations.find(name), ...diagnostics);
  }
  return problems;
}

function* checkHost(name: string, entry: HostEntry, duplicate: string | undefined): Iterable<Diagnostic> {
  const { address, ipv6Address, ssh } = entry;
  const state: string | undefined = entry.state;
  const multiplier = readTimeoutMultiplier(entry) ?? 1;
  if (!hostNamePattern.test(name) && !isAddress(name))
    yield { message: `'${name}' is not a valid host name`, fix: 'use lowercase letters, digits and hyphens' };
  if (duplicate !== undefined)
    yield {
      message: `${name} and ${duplicate} have the same address ${address}`,
      fix: 'give each host its own address',
    };
  if (ipv6Address !== undefined && ipFamily(ipv6Address) !== 'IPv6')
    yield {
      message: `${name}: ipv6Address '${ipv6Address}' is not a valid IPv6 address`,
      fix: 'write an address such as fd00:10::11, without a prefix length, zone or brackets',
    };
  yield* checkSsh(name, ssh ?? {});
  if (!Number.isInteger(multiplier) || multiplier < 1) {
    const message = `${name}: timeoutMultiplier ${multiplier} is not a positive integer`;
    yield { message, fix: 'set it to 5, for example, to make all timeouts five times longer' };
  }
  if (state !== undefined && state !== 'leaving')
    yield { message: `${name}: unknown state '${state}'`, fix: "set it to 'leaving', or remove it" };
}

/** Hosts behind one address, such as containers or forwarded ports, differ in how SSH reaches them. */
const identifyMachine = ({ address, ssh = {}, local = false }: HostEntry): string =>
  JSON.stringify(local ? [address] : [address, ssh.host ?? address, ssh.port ?? 22, ssh.jump]);

function* checkSsh(name: string, { port: number, transport, options = [] }: SshSettings): Iterable<Diagnostic> {
  if (number !== undefined && !port.safeParse(number).success)
    yield { message: `${name}: ssh.port ${number} is not a valid port`, fix: "set sshd's port; the default is 22" };
  if (transport !== undefined && !['auto', 'node-ssh', 'openssh'].includes(transport))
    yield {
      message: `${name}: unknown ssh.transport '${transport}'`,
      fix: "set it to 'auto', 'node-ssh' or 'openssh'",
    };
  if (!Array.isArray(options) || !options.every((option: unknown) => /^\w+[=\s][^\n]+$/.test(String(option)))) {
    const fix = "write it as ['CertificateFile=~/.ssh/prod-cert.pub']";
    yield { message: `${name}: ssh.options is not a list of Name=value`, fix };
  }
}

const isAddress = (name: string): boolean => ipFamily(name) !== undefined;
