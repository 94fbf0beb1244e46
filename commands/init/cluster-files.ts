// Writes the hosts and vars from the flags of `konverge init` into the starter's files.

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { isIPv4, isIPv6 } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { isScalar, parseDocument } from 'yaml';
import { asKonvergeError, badInput } from '../../lib/core/errors.ts';
import type { Probe } from '../../lib/index.ts';
import { loadInventory } from '../../lib/inventory/load.ts';
import type { InventoryDefinition, SshSettings } from '../../lib/inventory/types.ts';
import { type ClusterFlags, readClusterVars, readSshSettings } from './flags.ts';

/** What `init` needs to know about Kubernetes. */
export interface InitOptions {
  /** The vars of the starter's hosts.ts, against which the flags are validated. */
  readonly vars?: InventoryDefinition['vars'];
  /** Returns the default patch release of a minor version such as `1.34`, if there is one. */
  readonly findRelease?: (minor: string) => string | undefined;
  /** Reads a running cluster for `--from`. */
  readonly discover?: (discovery: Discovery) => Promise<DiscoveredCluster>;
}

export interface Discovery {
  /** The address of a control-plane node. */
  readonly from: string;
  readonly read: <State>(address: string, probe: Probe<State>) => Promise<State>;
  readonly podSubnet: string | undefined;
}

export interface DiscoveredCluster extends NewHosts {
  /** The contents of the vars files, by path. */
  readonly vars: ReadonlyMap<string, unknown>;
  readonly obstacles: readonly string[];
  readonly notes: readonly string[];
}

export type Files = ReadonlyMap<string, string>;

export interface ClusterFiles {
  /** The files that differ from the starter's. */
  readonly files: Files;
  readonly hosts: NewHosts;
  /** The warnings about the new inventory. */
  readonly notes: readonly string[];
  /** What must be corrected before a running cluster can be adopted. */
  readonly problems: readonly string[];
}

export const hostsFile = 'hosts.ts';
export const varsFile = 'group_vars/all.yaml';

/** Builds and validates the inventory without touching the project. @throws BadInput */
export async function buildClusterFiles(
  flags: ClusterFlags,
  starter: Files,
  options: InitOptions,
): Promise<ClusterFiles> {
  const hosts = parseHosts(flags['control-plane'] ?? [], flags.workers ?? []);
  const ssh = readSshSettings(flags);
  const version = flags.kubernetes?.replace(/^v/, '');
  const release = version !== undefined && /^\d+\.\d+$/.test(version) ? options.findRelease?.(version) : undefined;
  const files = new Map([
    [hostsFile, formatHosts(starter.get(hostsFile) ?? '', hosts, ssh)],
    [varsFile, formatVars(starter.get(varsFile) ?? '', readClusterVars(flags), release ?? version)],
  ]);
  const { notes, problems } = await validate(hosts, ssh, files, options);
  if (problems.length === 0) return { files, hosts, notes, problems };
  // The lines of files that are not written would not help.
  const lines = problems.map((line) => line.replace(/^ {2}\S+ {2}/, '  '));
  throw badInput(['the flags describe an invalid cluster, so nothing was written:', ...lines].join('\n'), {
    fix: 'correct the flags; npx konverge init --help lists them',
  });
}

/** Formats a string as a TypeScript literal in single quotes. */
const literal = (text: string): string => `'${JSON.stringify(text).slice(1, -1).replaceAll("'", "\\'")}'`;

const propertyName = (name: string): string => (/^[a-z][a-z0-9]*$/.test(name) ? name : literal(name));

/** Keeps the imports of the starter's file. */
export function formatHosts(starter: string, { hosts, groups }: NewHosts, ssh: SshSettings): string {
  const settings = Object.entries(ssh).map(
    ([key, value]) => `${key}: ${typeof value === 'string' ? literal(value) : String(value)}`,
  );
  const hasSsh = settings.length > 0;
  return [
    ...starter.split('\n').filter((line) => line.startsWith('import ')),
    '',
    ...(hasSsh ? [`const ssh = { ${settings.join(', ')} } as const;`, ''] : []),
    '/** Your machines and their groups. After a change, run npx konverge site. */',
    'export const inventory = defineInventory({',
    "  vars: groupVars('group_vars', clusterVars, checkCluster),",
    '  hosts: {',
    ...hosts.map(
      ({ name, address, ipv6Address }) =>
        `    ${propertyName(name)}: { address: ${literal(address)}${ipv6Address ? `, ipv6Address: ${literal(ipv6Address)}` : ''}${hasSsh ? ', ssh' : ''} },`,
    ),
    '  },',
    '  groups: {',
    ...Object.entries(groups).map(([group, names]) => `    ${group}: [${names.map(literal).join(', ')}],`),
    '  },',
    '});',
    '',
  ].join('\n');
}

function formatVars(starter: string, cluster: object, version: string | undefined): string {
  const document = parseDocument(starter);
  const kubernetes = document.getIn(['versions', 'kubernetes'], true);
  if (version !== undefined && isScalar(kubernetes)) kubernetes.value = version;
  if (Object.keys(cluster).length > 0) {
    const pair = document.createPair('cluster', cluster);
    document.add(pair);
  }
  return document.toString();
}

/** Loads the files from a temporary folder, as `site --validate` would. */
export async function validate(
  { hosts, groups }: NewHosts,
  ssh: SshSettings,
  files: Files,
  { vars }: InitOptions,
): Promise<Pick<ClusterFiles, 'notes' | 'problems'>> {
  if (vars === undefined) return { notes: [], problems: [] };
  const definition = {
    vars,
    groups,
    hosts: Object.fromEntries(hosts.map(({ name, ...entry }) => [name, { ...entry, ssh }])),
  };
  const folder = mkdtempSync(join(tmpdir(), 'konverge-init-'));
  try {
    for (const [path, text] of files) {
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      writeFileSync(join(folder, path), text);
    }
    const { notes } = await loadInventory(definition, { file: join(folder, hostsFile), cwd: folder, offline: true });
    return { notes, problems: [] };
  } catch (thrown) {
    const error = asKonvergeError(thrown);
    if (error.code !== 'BadInput') throw error;
    return { notes: [], problems: error.message.split('\n').slice(1) };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

// Turns the host lists of `konverge init` into named hosts.

interface NewHost {
  readonly name: string;
  /** An IPv4 address or a DNS name. */
  readonly address: string;
  readonly ipv6Address?: string;
}

interface NewHosts {
  readonly hosts: readonly NewHost[];
  /** `workers` may share hosts with `controlPlane`. */
  readonly groups: { readonly controlPlane: readonly string[]; readonly workers: readonly string[] };
}

interface Entry {
  readonly name: string | undefined;
  readonly address: string;
}

const label = '[a-z0-9](?:[-a-z0-9]{0,61}[a-z0-9])?';
const dnsName = new RegExp(`^(?=.{1,253}$)${label}(?:\\.${label})*$`);
/** An address, or an attempt at an address or a range. */
const isNumeric = (text: string): boolean => /^[\d.-]+$/.test(text);

/**
 * Parses the values of `--control-plane` and `--workers`. A host in both lists is one host. An address without a name
 * is called cp1 or worker1, and a DNS name by its first label.
 * @throws BadInput
 */
export function parseHosts(controlPlaneValues: readonly string[], workerValues: readonly string[]): NewHosts {
  const controlPlanes = parseList('--control-plane', controlPlaneValues);
  const taken = new Set<string>();
  const workerEntries = parseList('--workers', workerValues);
  for (const { name } of [...controlPlanes, ...workerEntries]) if (name !== undefined) taken.add(name);
  const first = nameHosts(controlPlanes, 'cp', taken);
  const findShared = ({ name, address }: Entry): NewHost | undefined =>
    first.find((host) =>
      name === undefined ? [host.name, host.address].includes(address) : host.name === name && host.address === address,
    );
  const others = nameHosts(
    workerEntries.filter((entry) => findShared(entry) === undefined),
    'worker',
    taken,
  );
  const hosts = [...first, ...others];
  refuseDuplicates(hosts);
  const shared = workerEntries.flatMap((entry) => findShared(entry) ?? []);
  const names = (list: readonly NewHost[]): readonly string[] => [...new Set(list.map(({ name }) => name))];
  return { hosts, groups: { controlPlane: names(first), workers: names([...shared, ...others]) } };
}

const parseList = (flag: string, values: readonly string[]): readonly Entry[] =>
  values.flatMap((value) => value.split(',')).map((text) => parseEntry(flag, text.trim()));

export function parseEntry(flag: string, text: string): Entry {
  const [, name, written = ''] = /^(?:([^=]*)=)?(.*)$/s.exec(text.toLowerCase()) ?? [];
  const address = isNumeric(written) ? written : written.replace(/\.$/, '');
  const fix = findAddressFix(address);
  if (fix !== undefined) throw badInput(`${flag}: '${text}' is not an IPv4 address or a DNS name`, { fix });
  if (name !== undefined && !isHostName(name)) {
    throw badInput(`${flag}: '${name}' is not a valid host name`, {
      fix: 'write NAME=ADDRESS, with a name of up to 63 letters, digits and hyphens',
    });
  }
  return { name, address };
}

const isHostName = (name: string): boolean => name.length <= 63 && dnsName.test(name) && !isNumeric(name);

/** Returns undefined for a valid address. */
function findAddressFix(address: string): string | undefined {
  if (isIPv4(address) || (dnsName.test(address) && !isNumeric(address))) return undefined;
  if (address === '' || /\s/.test(address)) return 'separate the hosts with single commas, as in 10.0.0.1,10.0.0.2';
  if (address.includes('@')) return 'pass the user with --user';
  if (isIPv6(address.replaceAll(/[[\]]/g, '')))
    return 'use the IPv4 address; for dual stack, add ipv6Address in hosts.ts';
  if (/:\d+$/.test(address)) return 'pass the SSH port with --ssh-port';
  return 'list each host as 10.0.0.1, node1.example.com or NAME=10.0.0.1';
}

/** Adds the chosen names to `taken`. */
function nameHosts(entries: readonly Entry[], prefix: string, taken: Set<string>): readonly NewHost[] {
  let count = 0;
  const nextName = (): string => {
    do count++;
    while (taken.has(`${prefix}${count}`));
    return `${prefix}${count}`;
  };
  return entries.map(({ name: given, address }) => {
    const derived = isIPv4(address) ? [] : [address.split('.', 1).join(''), address];
    const name = given ?? derived.find((candidate) => isHostName(candidate) && !taken.has(candidate)) ?? nextName();
    taken.add(name);
    return { name, address };
  });
}

function refuseDuplicates(hosts: readonly NewHost[]): void {
  for (const field of ['address', 'name'] as const) {
    const values = hosts.map((host) => host[field]);
    const duplicate = values.find((value, i) => values.indexOf(value) < i);
    if (duplicate === undefined) continue;
    throw badInput(`two hosts have the ${field} ${duplicate}`, {
      fix: 'list each host once; for a control-plane node that is also a worker, repeat its entry in --workers',
    });
  }
}
