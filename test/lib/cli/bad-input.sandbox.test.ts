import { execFile } from 'node:child_process';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { playbookCommand } from '../../../lib/cli/main.ts';
import { site as book } from '../../../playbooks/site.ts';
import { appendedLine, appendVars, type InvalidCase } from '../../cluster/checks/invalid-case.ts';
import { networkCases } from '../../cluster/checks/network-cases.ts';
import { varsCases } from '../../cluster/checks/vars-cases.ts';
import { type CommandOutput, runInProcess } from '../../support/in-process.ts';
import type { InventoryFixture } from '../../support/inventory.ts';
import { type RejectingServer, startRejectingServer } from '../../support/rejecting-server.ts';

// Runs site with inventories that have exactly one mistake. All hosts point at a local server that counts connections.

const root = resolve(import.meta.dirname, '../../..');
let server: RejectingServer;
beforeAll(async () => {
  server = await startRejectingServer();
});
afterAll(() => server.close());
beforeEach(() => {
  before = server.connections();
});
let before = 0;
const connections = (): number => server.connections() - before;

const program = join(root, 'playbooks/site.ts');

/** Runs site in a project with this inventory. */
const site = (fixture: InventoryFixture, ...args: readonly string[]): Promise<CommandOutput> =>
  runInProcess(playbookCommand(book), {
    folder: server.createProject(fixture),
    file: program,
    args: ['--inventory', 'hosts.ts', ...args],
  });

/** Runs site as a separate process. */
function siteProgram(fixture: InventoryFixture, ...args: readonly string[]): Promise<CommandOutput> {
  const nodeArgs = ['--import', import.meta.resolve('tsx'), program, '--inventory', 'hosts.ts'];
  const options = { cwd: server.createProject(fixture), env: { ...process.env, NO_COLOR: '1' } };
  return new Promise((done) => {
    execFile(process.execPath, [...nodeArgs, ...args], options, (error, stdout, stderr) =>
      done({ code: error === null ? 0 : Number(error.code), stdout, stderr }),
    );
  });
}

const findCase = (name: string): InvalidCase => {
  const match = [...networkCases, ...varsCases].find(([caseName]) => caseName === name);
  if (match === undefined) throw new Error(`unknown case '${name}'`);
  return match;
};

const conflictingVars = `containerd: { extra: '[plugins."io.containerd.grpc.v1.cri".registry.mirrors]' }\n`;

describe('a var that only a role can validate is reported with its line in every mode', () => {
  test.each([['--validate'], ['--list-tasks'], ['--show-vars', 'mn01'], ['--check']])('%s', async (...args) => {
    const { code, stderr } = await site(appendVars(conflictingVars), ...args);
    expect([code, connections()]).toEqual([3, 0]);
    expect(stderr).toContain('registry.mirrors conflicts with containerd.registries');
    expect(stderr).toContain(`group_vars/all.yaml:${appendedLine}:`);
    expect(stderr).toContain('correct containerd.extra');
  });

  test('--validate accepts a valid inventory', async () => {
    const { code, stdout } = await site({}, '--validate');
    expect([code, connections()]).toEqual([0, 0]);
    expect(stdout).toMatch(/^\d+ roles for 5 hosts: vars and templates are valid\. No host was contacted\.$/m);
    expect(stdout).toMatch(
      /^Only --check can validate what follows the first read, on or factsOfAll of: .*kubeadm-join/m,
    );
  });
});

describe('bad input exits with 3 before any connection, and reports its location and a fix', () => {
  test.each([
    'a misspelt var',
    'a number in quotes',
    'a version without quotes',
    'a sysctl given twice',
    'a sysctl with a non-ASCII character',
    'podSubnet with host bits',
    'pods and services overlap',
    'pods and hosts overlap',
    'services and hosts overlap',
    'VIP outside the node network',
    'VIP is a host',
    'a weight that cannot move the VIP',
    'equal priorities',
    'too long a VRRP password',
    'the port of the kubelet',
    'an even number of etcd members',
    'Calico from a branch',
  ])('%s', async (name) => {
    const [, fixture, message, fix] = findCase(name);
    const { code, stdout, stderr } = await site(fixture);
    expect(stderr).toContain(message);
    expect(stderr).toContain(fix ?? 'fix: ');
    expect({ code, stdout, connections: connections() }).toEqual({ code: 3, stdout: '', connections: 0 });
  });

  test.each([
    [['--tags', 'chronny'], "unknown tag 'chronny'", "did you mean 'chrony'?"],
    [['--skip-tags', 'hapoxy'], "unknown tag 'hapoxy'", "did you mean 'haproxy'?"],
    [['--limit', 'wn1'], 'wn1', "did you mean 'wn01'?"],
    [['--limit', 'workers:!wn03'], 'wn03', "did you mean 'mn03'?"],
    [['--limit', 'worker'], 'worker', "did you mean 'workers'?"],
    [['--limit', 'workers:!workers'], '--limit', 'fix:'],
    [['--chek'], '--chek', 'did you mean --check?'],
    [['-e', 'firewall=rulez'], '-e firewall', "did you mean 'rules'?"],
    [['--forks', 'many'], '--forks', '--forks 20'],
  ])('%j', async (args, message, fix) => {
    const { code, stdout, stderr } = await site({}, ...args);
    expect(stderr).toContain(message);
    expect(stderr).toContain(fix);
    expect({ code, stdout, connections: connections() }).toEqual({ code: 3, stdout: '', connections: 0 });
  });
});

test('a CommonJS hosts.ts is rejected with the package.json fix', async () => {
  const { code, stderr } = await siteProgram(
    { files: { 'package.json': '{}', '../package.json': '{}' } },
    '--list-hosts',
  );
  expect({ code, connections: connections() }).toEqual({ code: 3, connections: 0 });
  expect(stderr).toMatch(/add "type": "module" to \S+package\.json/);
});

test('bad input is also rejected when site runs as a separate process', async () => {
  const [, fixture, message] = findCase('podSubnet with host bits');
  const { code, stdout, stderr } = await siteProgram(fixture);
  expect(stderr).toContain(message);
  expect({ code, stdout, connections: connections() }).toEqual({ code: 3, stdout: '', connections: 0 });
});

test('a valid inventory connects to all five hosts, so the connection counter works', async () => {
  const { code } = await site({}, '--check', '--tags', 'preflight');
  expect(code).toBe(4);
  expect(connections()).toBeGreaterThanOrEqual(5);
});
