import type { Diagnostic } from '../core/errors.ts';
import { ipFamily } from '../core/ip.ts';
import { port } from '../schema/fields.ts';
import type { InventoryLocations } from './locations.ts';
import type { LocatedProblem } from './problems.ts';
import type { Origin } from './tree.ts';
import type { HostEntry, InventoryDefinition, SshSettings } from './types.ts';

// A name is used as a file name and as an argument. The cluster's checks have stricter rules for its hosts.
const hostNamePattern = /^(?!-|\.\.?$|__proto__$)[^\p{C}/]{1,253}$/u;

/** Validates the hosts. The compiler catches many of these mistakes, but hosts.ts may run without a type check. */
export function checkDefinition(
  { hosts, source }: InventoryDefinition,
  locations: InventoryLocations,
): readonly LocatedProblem[] {
  const problems: LocatedProblem[] = [];
  const report = (origin: Origin, ...diagnostics: readonly Diagnostic[]): void => {
    problems.push(...diagnostics.map((diagnostic) => ({ origin, path: [], ...diagnostic })));
  };
  if (Object.keys(hosts).length === 0)
    report(locations.file, { message: 'there are no hosts', fix: 'add at least one host with its address' });
  const hostByMachine = new Map<string, string>();
  for (const [name, entry] of Object.entries(hosts)) {
    const machine = identifyMachine(entry);
    const duplicate = hostByMachine.get(machine);
    hostByMachine.set(machine, duplicate ?? name);
    // Ansible allows several names for one machine.
    const diagnostics = [...checkHost(name, entry, source?.repository === undefined ? duplicate : undefined)];
    if (diagnostics.length > 0) report(locations.find(name), ...diagnostics);
  }
  return problems;
}

function* checkHost(name: string, entry: HostEntry, duplicate: string | undefined): Iterable<Diagnostic> {
  const { address, ipv6Address, ssh } = entry;
  const state: string | undefined = entry.state;
  const multiplier = entry.timeoutMultiplier ?? 1;
  if (!hostNamePattern.test(name))
    yield {
      message: `'${name}' is not a valid host name`,
      fix: 'use at most 253 characters, without a slash, a control character or a leading hyphen',
    };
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
  yield* checkContainer(name, entry);
  if (!Number.isInteger(multiplier) || multiplier < 1) {
    const message = `${name}: timeoutMultiplier ${multiplier} is not a positive integer`;
    yield { message, fix: 'set it to 5, for example, to make all timeouts five times longer' };
  }
  if (state !== undefined && state !== 'leaving')
    yield { message: `${name}: unknown state '${state}'`, fix: "set it to 'leaving', or remove it" };
}

/** Hosts behind one address, such as containers or forwarded ports, differ in how SSH reaches them. */
export function identifyMachine({ address, ssh = {}, local = false, container }: HostEntry): string {
  if (container !== undefined) return JSON.stringify([container.engine, container.name ?? address]);
  return JSON.stringify(local ? [address] : [address, ssh.host ?? address, ssh.port ?? 22, ssh.jump]);
}

function* checkContainer(name: string, { address, container, local }: HostEntry): Iterable<Diagnostic> {
  if (container === undefined) return;
  if (!['podman', 'docker'].includes(container.engine))
    yield {
      message: `${name}: container.engine is not podman or docker`,
      fix: "write container: { engine: 'podman' }",
    };
  if (!/^[a-zA-Z0-9][\w.-]*$/.test(container.name ?? address))
    yield {
      message: `${name}: '${container.name ?? address}' is not the name of a container`,
      fix: "set container.name to the container's name or id",
    };
  if (local === true) yield { message: `${name} is both local and a container`, fix: 'remove one of the two' };
}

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
