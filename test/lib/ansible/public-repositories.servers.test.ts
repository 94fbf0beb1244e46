// Compares the inventories of public repositories with ansible-core 2.20. No host is contacted: Ansible runs without a
// network, on a copy without the repository's scripts, plugins and vault passwords.

import { execFileSync } from 'node:child_process';
import { type Dirent, mkdirSync, readdirSync, readFileSync, readlinkSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { assert, describe, expect, test, vi } from 'vitest';
import { z } from 'zod';
import { parseConfig } from '../../../lib/ansible/config.ts';
import { fromAnsible } from '../../../lib/ansible/from-ansible.ts';
import { revealAll } from '../../../lib/core/objects.ts';
import { clearKnownSecrets } from '../../../lib/core/secret.ts';
import { createCluster } from '../../../lib/inventory/cluster.ts';
import { groupVars } from '../../../lib/inventory/define.ts';
import { listValueProblems } from '../../../lib/inventory/problems.ts';
import { toPlainValue } from '../../../lib/inventory/tree.ts';
import type { Host } from '../../../lib/inventory/types.ts';
import { installAnsible } from '../../support/ansible.ts';
import { createRepository, encryptVault } from '../../support/ansible-repository.ts';
import { loadFromFolder } from '../../support/inventory.ts';
import { ansibleConnection, konvergeConnection, type OracleResult, type Outcome, oracle } from './oracle.ts';

const ansibleVersion = '2.20.3';
const maxSampledHosts = 10;

/** The folder has the checkouts and `repositories.json`, a list of these entries. */
const source = process.env['KONVERGE_ANSIBLE_REPOSITORIES'] ?? '';
interface Repository {
  readonly name: string;
  /** Where Ansible is run, relative to that folder. The other paths start here. */
  readonly folder: string;
  readonly inventory: readonly string[];
  readonly playbooks?: string;
}
const repositories: Repository[] =
  source === '' ? [] : JSON.parse(readFileSync(join(source, 'repositories.json'), 'utf8'));

const connectionSetting =
  /\.(?:remote_user|remote_port|private_key_file|transport|host_key_checking|ssh_\w*args|become_method|hash_behaviour|inventory_ignore_\w+)$/;

function reduceConfig(text: string): string {
  const settings = [...parseConfig(text, 'ansible.cfg')].filter(([key]) => connectionSetting.test(key));
  const sections = new Map([['defaults', ['vault_password_file = .password']]]);
  for (const [key, { name, text: value }] of settings) {
    const [section = ''] = key.split('.');
    sections.set(section, [...(sections.get(section) ?? []), `${name} = ${value}`]);
  }
  return [...sections].flatMap(([section, lines]) => [`[${section}]`, ...lines]).join('\n');
}

const isVars = (path: string) => /\/(?:group|host)_vars\//.test(path);

/** Lists the files and links, without the folders from which Ansible would load code. */
const listFiles = (folder: string): Dirent[] =>
  readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    if (!entry.isDirectory()) return entry;
    return /^(?:\.git|\w+_plugins|\w*collections)$/.test(entry.name) ? [] : listFiles(join(folder, entry.name));
  });

/**
 * Copies the inventory, the vars and the files that they name, without the permission to execute. Each vault is replaced
 * by a stub that sets the `vault_*` vars.
 */
function copyRepository(from: string, inventories: readonly string[]): string {
  const folder = createRepository({ '.password': 'sesame', 'ansible.cfg': reduceConfig('') });
  const files = new Map<string, Buffer>();
  const remaining = new Map(listFiles(from).map((entry) => [join(entry.parentPath, entry.name), entry]));
  const add = (isNeeded: (path: string, entry: Dirent) => boolean) => {
    for (const [path, entry] of [...remaining].filter((pair) => isNeeded(...pair))) {
      const copy = join(folder, relative(from, path));
      mkdirSync(dirname(copy), { recursive: true });
      if (entry.isSymbolicLink()) symlinkSync(readlinkSync(path), copy);
      else files.set(copy, readFileSync(path));
      remaining.delete(path);
    }
  };
  const sources = [...inventories, 'ansible.cfg'].map((name) => join(from, name));
  const isSource = (path: string) => isVars(path) || sources.some((name) => `${path}/`.startsWith(`${name}/`));
  // An inventory may link to files that it shares with others.
  for (const [path, entry] of remaining)
    if (entry.isSymbolicLink() && isSource(path)) sources.push(resolve(dirname(path), readlinkSync(path)));
  add((path, entry) => entry.isSymbolicLink() || isSource(path));
  // A template may name further files.
  for (let size = 0; size < files.size;) {
    const lines = [...files.values()]
      .slice(size)
      .flatMap((bytes) => String(bytes).match(/(?:lookup\(|include |import ).*/g) ?? []);
    const words = new Set(lines.join().split(/['"/]/));
    size = files.size;
    add((_, { name }) => words.has(name));
  }
  const names = [...files].flatMap(([path, bytes]) =>
    isVars(path) ? (String(bytes).match(/\bvault_\w+/g) ?? []) : [],
  );
  const stubVars = encryptVault(
    [...new Set(['vault_stub', ...names])].map((name) => `${name}: stub-secret\n`).join(''),
  );
  const stubValue = encryptVault('stub-secret');
  const replace = (path: string, bytes: Buffer) => {
    if (path === join(folder, 'ansible.cfg')) return reduceConfig(String(bytes));
    if (!bytes.includes('$ANSIBLE_VAULT;')) return bytes;
    if (String(bytes).startsWith('$ANSIBLE_VAULT;')) return isVars(path) ? stubVars : stubValue;
    return String(bytes).replaceAll(/^( *)\$ANSIBLE_VAULT;.*(?:\r?\n *[\da-f]+ *$)+/gm, (_, indent: string) =>
      stubValue.trimEnd().replaceAll(/^/gm, indent),
    );
  };
  for (const [path, bytes] of files) writeFileSync(path, replace(path, bytes));
  return folder;
}

/** Selects evenly among the hosts that have different groups, and then among the others. */
function sampleHosts(hosts: readonly Host[]): string[] {
  const distinct = [...new Map(hosts.map((host) => [host.groups.join(), host])).values()];
  const spread = (list: readonly Host[]) => list.filter((_, i) => i % Math.ceil(list.length / maxSampledHosts) === 0);
  return [...new Set([...spread(distinct), ...spread(hosts)].map(({ name }) => name))].slice(0, maxSampledHosts);
}

function askAnsible(request: {
  folder: string;
  paths: readonly string[];
  playbooks: string;
  sample: string[];
}): OracleResult {
  const python = join(installAnsible(ansibleVersion), 'python');
  const env = {
    PATH: process.env['PATH'],
    HOME: process.env['HOME'],
    USER: process.env['USER'],
    LC_ALL: 'C.UTF-8',
    ANSIBLE_INVENTORY_ENABLED: 'yaml,ini',
  };
  const options = {
    cwd: request.folder,
    env,
    input: JSON.stringify([request]),
    maxBuffer: 2 ** 28,
    stdio: 'pipe',
  } as const;
  return JSON.parse(String(execFileSync('unshare', ['--map-root-user', '--net', python, oracle], options)))[0];
}

/** `failing` is what Ansible cannot evaluate either, because it needs facts or the vars of a play. */
function judge(ansible: Outcome | undefined, value: unknown, problem: string | undefined) {
  if (problem === undefined)
    return ansible?.error === undefined && isDeepStrictEqual(value, ansible?.value) ? 'equal' : 'different';
  if (ansible?.lookup !== undefined) return 'lookup';
  // The oracle has no collections, but the users of the repository do.
  return ansible?.error === undefined || /No (?:filter|test) named/.test(ansible.error) ? 'refused' : 'failing';
}

async function compare({ folder: from, inventory: paths, playbooks = '.' }: Repository) {
  const folder = copyRepository(join(source, from), paths);
  const define = (schema: z.ZodType) =>
    fromAnsible(paths, {
      repository: folder,
      ansibleVersion,
      groups: {},
      vars: groupVars(join(playbooks, 'group_vars'), schema),
    });
  // An installed Ansible would run the lookups of connection vars, with a network.
  const { PATH } = process.env;
  vi.stubEnv('PATH', '/nonexistent');
  const inventory = await loadFromFolder(folder, define(z.strictObject({}))).finally(() => vi.stubEnv('PATH', PATH));
  const sample = sampleHosts(inventory.hosts);
  const expected = askAnsible({ folder, paths, playbooks, sample });
  expect(expected.error).toBeUndefined();

  const cluster = createCluster<string, unknown>(inventory);
  const listHosts = (name: string) =>
    (name === 'all' ? cluster.all : cluster.group(name)).hosts.map((host) => host.name);
  const usesSsh = (host: string) =>
    /^(?:ssh|local|smart|paramiko(?:_ssh)?)$/.test(String(expected.hosts[host]?.connection.value?.connection ?? 'ssh'));
  const groups = Object.entries(expected.groups).filter(
    ([name, hosts]) => name !== 'ungrouped' && hosts.some(usesSsh) && !expected.hosts[name],
  );
  expect(groups.map(([name]) => [name, listHosts(name)])).toEqual(
    groups.map(([name, hosts]) => [name, hosts.filter(usesSsh)]),
  );

  const connections = inventory.hosts.map((host) => {
    const { connection } = expected.hosts[host.name] ?? assert.fail();
    const ansible = { ...connection, value: connection.value && ansibleConnection(connection.value) };
    const problem = inventory.source?.findConnectionProblem?.(host.name)?.message;
    const value = konvergeConnection(host);
    return { host: host.name, name: 'connection', ansible, value, problem, verdict: judge(ansible, value, problem) };
  });
  const all = define(z.record(z.string(), z.unknown())).source ?? assert.fail();
  const vars = sample.flatMap((host) => {
    const own = all.hostVars(host).entries;
    const theirs = expected.hosts[host]?.vars ?? {};
    return [...new Set([...own.keys(), ...Object.keys(theirs)])].map((name) => {
      const tree = own.get(name);
      const value = tree && revealAll(toPlainValue(tree));
      const problem = tree && listValueProblems(tree)[0]?.message;
      return { host, name, ansible: theirs[name], value, problem, verdict: judge(theirs[name], value, problem) };
    });
  });
  return { hosts: Object.keys(expected.hosts).length, sampled: sample.length, results: [...connections, ...vars] };
}

describe.skipIf(source === '')('[needs KONVERGE_ANSIBLE_REPOSITORIES] public repositories', () => {
  const whole: string[] = [];

  test.each(repositories)("$name has Ansible's hosts, order, connection settings and vars", async (repository) => {
    // A lookup of ~/.ssh must not read the keys of this machine.
    vi.stubEnv('HOME', createRepository({ '.ssh/id_rsa.pub': 'stub\n' }));
    clearKnownSecrets();
    const { hosts, sampled, results } = await compare(repository);
    const having = (verdict: string) => results.filter((result) => result.verdict === verdict);
    const counts = ['equal', 'lookup', 'failing', 'refused', 'different'].map(
      (verdict) => `${having(verdict).length} ${verdict}`,
    );
    const refusals = new Map(having('refused').map(({ name, problem }) => [name, `\n  ${name} ${problem}`]));
    console.info(
      `${repository.name}: ${hosts} hosts, vars of ${sampled}: ${counts.join(', ')}${[...refusals.values()].join('')}`,
    );
    expect([...new Map(having('different').map((result) => [result.name, result])).values()]).toEqual([]);
    if (refusals.size === 0) whole.push(repository.name);
  });

  test('at least 15 are compared, and 80 % work whole apart from remote lookups', () => {
    expect(repositories.length).toBeGreaterThanOrEqual(15);
    expect(whole.length / repositories.length).toBeGreaterThanOrEqual(0.8);
  });
});
