import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runInNewContext } from 'node:vm';
import * as fc from 'fast-check';
import { beforeEach, expect, test, vi } from 'vitest';
import { parse } from 'yaml';
import { parseHosts } from '../../../commands/init/cluster-files.ts';
import { createInitCommand } from '../../../commands/init/command.ts';
import { initOptions } from '../../../entries/cluster.ts';
import { knownMinor } from '../../../kube/releases/index.ts';
import { asKonvergeError } from '../../../lib/core/errors.ts';
import { runInProcess } from '../../support/in-process.ts';
import { tempDir } from '../../support/resource-harness.ts';

let folder: string;
beforeEach(async () => {
  folder = await tempDir();
  vi.stubEnv('HOME', folder);
});

const run = (args: readonly string[]) =>
  runInProcess(createInitCommand(initOptions()), { folder, file: 'init.ts', args });
const init = (args: string) => run(args.split(' '));
const read = (path: string): string => readFileSync(join(folder, path), 'utf8');

/** Evaluates hosts.ts with stubs for its imports. */
function readInventory(path = 'hosts.ts'): unknown {
  const code = read(path)
    .replaceAll(/^import .*| as const/gm, '')
    .replace('export const inventory =', '');
  const imports = { defineInventory: JSON.stringify, groupVars: () => undefined, clusterVars: {}, checkCluster: {} };
  return JSON.parse(String(runInNewContext(code, imports)));
}

test('addresses and a user are enough', async () => {
  const { code, stdout } = await init(
    '--control-plane 10.0.0.1,10.0.0.2,10.0.0.3 --workers 10.0.1.1,gpu-1=10.0.1.2 --user admin',
  );
  expect({ code, stdout }).toEqual({
    code: 0,
    stdout: expect.stringMatching(/gpu-1 +10\.0\.1\.2[^]*npx konverge site\n/),
  });
  const entry = (address: string) => ({ address: `10.0.${address}`, ssh: { user: 'admin' } });
  expect(readInventory()).toEqual({
    hosts: { cp1: entry('0.1'), cp2: entry('0.2'), cp3: entry('0.3'), worker1: entry('1.1'), 'gpu-1': entry('1.2') },
    groups: { controlPlane: ['cp1', 'cp2', 'cp3'], workers: ['worker1', 'gpu-1'] },
  });
  expect(parse(read('group_vars/all.yaml'))).toEqual({
    versions: { kubernetes: expect.stringMatching(/^1\.\d+\.\d+$/) },
  });
});

test.each([
  ['--vip 10.0.0.9 --name prod', { cluster: { name: 'prod', endpoint: { vip: '10.0.0.9' } } }],
  ['--load-balancer lb.example.com:443', { cluster: { endpoint: { host: 'lb.example.com', port: 443 } } }],
  ['--load-balancer 10.0.0.9', { cluster: { endpoint: { host: '10.0.0.9' } } }],
  [
    '--pod-subnet 172.20.0.0/16 --service-subnet 172.21.0.0/16',
    { cluster: { podSubnet: '172.20.0.0/16', serviceSubnet: '172.21.0.0/16' } },
  ],
  ['--kubernetes v1.34.3', { versions: { kubernetes: '1.34.3' } }],
  ['--kubernetes 1.33', { versions: { kubernetes: knownMinor('1.33.0')?.set.kubernetes } }],
])('%s is written to the vars', async (flags, vars) => {
  expect(await init(`one --control-plane 10.0.0.1 ${flags}`)).toMatchObject({ code: 0 });
  expect(parse(read('one/group_vars/all.yaml'))).toMatchObject(vars);
});

test('SSH settings stay text', async () => {
  const key = 'it\'s \\ 100%"';
  writeFileSync(join(folder, key), '');
  const flags = [
    '--identity',
    key,
    '--user',
    'CORP\\admin',
    '--ssh-port',
    '2222',
    '--jump',
    'me@10.0.0.8:22',
    '--accept-new-host-keys',
  ];
  expect(await run(['--control-plane', '10.0.0.1', ...flags])).toMatchObject({ code: 0 });
  const ssh = {
    user: 'CORP\\admin',
    port: 2222,
    identity: '~/it\'s \\ 100%%"',
    jump: 'me@10.0.0.8:22',
    hostKeys: 'accept-new',
  };
  expect(readInventory()).toMatchObject({ hosts: { cp1: { ssh } } });
});

const one = '--control-plane 10.0.0.1';

test.each([
  ['--workers 10.0.0.1', 'needs --control-plane'],
  [`${one} --plain`, '--plain'],
  [`${one},10.0.0.2`, 'use 1 or 3'],
  [`${one} 10.0.0.2`, 'with commas'],
  [`${one} a b`, 'with commas'],
  [`${one},`, 'single commas'],
  [`${one},10.0.0.2,10.0.0.1`, 'the address 10.0.0.1'],
  ['--control-plane a=10.0.0.1 --workers a=10.0.0.2', 'the name a'],
  ['--control-plane a=10.0.0.1 --workers b=10.0.0.1', 'the address 10.0.0.1'],
  ['--control-plane root@10.0.0.1', '--user'],
  [`${one}:22`, '--ssh-port'],
  ['--control-plane fd00::1', 'ipv6Address'],
  ...['10.0.0.256', '10.0.0', '010.0.0.1', '10.0.0.1-3', '10.0.0.0/24', 'a_b', 'a=b=c'].map((host) => [
    `--control-plane ${host}`,
    'NAME=',
  ]),
  ['--control-plane my_node=10.0.0.1', 'not a valid host name'],
  ['--control-plane workers=10.0.0.1', 'both a host and a group'],
  ['--control-plane 127.0.0.1', '127.0.0.1'],
  ['--control-plane 10.244.0.5', 'podSubnet'],
  [`${one} --vip 10.0.0.1`, 'vip'],
  [`${one} --vip 10.0.0.9 --load-balancer lb`, 'use one of them'],
  [`${one} --load-balancer https://lb`, 'HOST:PORT'],
  [`${one} --load-balancer lb:0`, 'not a port'],
  [`${one} --ssh-port 65536`, 'not a port'],
  [`${one} --user a'b`, 'not a user name'],
  [`${one} --jump=-oProxyCommand=x`, 'not a bastion'],
  [`${one} --identity missing`, 'not a file'],
  [`${one} --kubernetes 1.12`, 'versions.kubernetes'],
  [`${one} --kubernetes latest`, 'versions.kubernetes'],
  [`${one} --pod-subnet 10.96.0.0/16`, 'overlaps'],
])('%s is refused before anything is written', async (args = '', text = '') => {
  const { code, stderr } = await init(args);
  expect({ code, stderr, files: readdirSync(folder) }).toEqual({
    code: 3,
    stderr: expect.stringContaining(text),
    files: [],
  });
});

test("the starter's example hosts are replaced, and the same command can be repeated", async () => {
  await init('.');
  expect((await init(one)).stdout).toContain('written  hosts.ts');
  expect(readInventory()).toEqual({
    hosts: { cp1: { address: '10.0.0.1' } },
    groups: { controlPlane: ['cp1'], workers: [] },
  });
  expect(await init(one)).toMatchObject({ code: 0, stdout: expect.not.stringContaining('written') });
});

test.each(['hosts.ts', 'group_vars/all.yaml'])('an edited %s is neither replaced nor silently kept', async (path) => {
  mkdirSync(join(folder, 'group_vars'));
  writeFileSync(join(folder, path), 'mine');
  expect(await init(one)).toMatchObject({ code: 3, stderr: expect.stringContaining(path) });
  expect(read(path)).toBe('mine');
  expect(readdirSync(folder, { recursive: true })).toHaveLength(2);
});

test.each([
  ['Node1.Example.com.', 'node1.other.com,cp1', 'node1', 'node1.other.com cp1'],
  ['10.0.0.1, cp1=10.0.0.2 ,10.0.0.3', '10.0.0.4', 'cp2 cp1 cp3', 'worker1'],
  ['a=10.0.0.1,10.0.0.2,c.example.com', '10.0.0.4,a,10.0.0.2,c.example.com,a=10.0.0.1', 'a cp1 c', 'a cp1 c worker1'],
  ['1.example.com', '10.0.0.4', '1.example.com', 'worker1'],
])('the names of %s and %s', (controlPlanes, workers, ...expected) => {
  const { groups } = parseHosts([controlPlanes], [workers]);
  expect([groups.controlPlane.join(' '), groups.workers.join(' ')]).toEqual(expected);
});

test('any list gives distinct, valid names or an error with a fix', async () => {
  const part = fc.constantFrom(
    'a',
    'B',
    'cp1',
    'worker1',
    '10.0.0.1',
    '10.0.0.2',
    '.',
    '=',
    ',',
    ',',
    '-',
    ' ',
    ':',
    "'",
    '\n',
  );
  const list = fc.array(part, { maxLength: 6 }).map((parts) => parts.join(''));
  const outcome = (a: string, b: string): boolean => {
    try {
      const names = parseHosts([a], [b]).hosts.map(({ name }) => name);
      return new Set(names).size === names.length && names.every((name) => /^[a-z0-9][a-z0-9.-]{0,62}$/.test(name));
    } catch (error) {
      const { code, details } = asKonvergeError(error);
      return code === 'BadInput' && details.fix !== undefined;
    }
  };
  await fc.assert(
    fc.property(list, list, (a, b) => {
      expect(outcome(a, b)).toBe(true);
    }),
    { seed: 1, numRuns: 1000 },
  );
});
