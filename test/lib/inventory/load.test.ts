import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { z } from 'zod';
import { KonvergeError } from '../../../lib/core/errors.ts';
import { isSecret, reveal } from '../../../lib/core/secret.ts';
import { createCluster } from '../../../lib/inventory/cluster.ts';
import { defineInventory, groupVars } from '../../../lib/inventory/define.ts';
import { loadInventory } from '../../../lib/inventory/load.ts';
import { parseOverrides } from '../../../lib/inventory/overrides.ts';
import { secretString } from '../../../lib/inventory/secret-schema.ts';
import type { HostEntry } from '../../../lib/inventory/types.ts';
import { createInventoryFolder, loadFromFolder, rejectionMessage } from '../../support/inventory.ts';

const schema = z.strictObject({
  level: z.string().default('none'),
  map: z.record(z.string(), z.number()).default({}),
  list: z.array(z.string()).default([]),
  pass: secretString().optional(),
});

const createFixture = (
  files: Readonly<Record<string, string>>,
  check?: Parameters<typeof groupVars<z.output<typeof schema>>>[2],
) => {
  const definition = defineInventory({
    vars: groupVars('group_vars', schema, check),
    hosts: { a: { address: '10.0.0.1' }, b: { address: '10.0.0.2', vars: { level: 'host' } } },
    groups: { bigOnes: ['a', 'b'], small2: ['a'] },
  });
  return { folder: createInventoryFolder(files), definition };
};

describe('precedence', () => {
  const files = {
    'all.yaml': 'level: all\nmap: { x: 1, y: 1, z: 1 }\nlist: [a, b]\n',
    'big-ones.yml': 'level: big\nmap: { y: 2 }\n',
    'small2.yaml': 'level: small\nmap: { z: 3 }\nlist: [c]\n',
    'notes.txt': 'not read',
  };

  test('applies all.yaml, groups in order, host vars and -e; maps merge and lists replace', async () => {
    const { folder, definition } = createFixture(files);
    const [a, b] = (await loadFromFolder(folder, definition)).hosts;
    expect(a?.vars).toEqual({ level: 'small', map: { x: 1, y: 2, z: 3 }, list: ['c'] });
    expect(b?.vars).toEqual({ level: 'host', map: { x: 1, y: 2, z: 1 }, list: ['a', 'b'] });
    const overrides = await parseOverrides(['level=typed', 'map.z=9']);
    expect((await loadFromFolder(folder, definition, { overrides })).hosts[1]?.vars).toMatchObject({
      level: 'typed',
      map: { z: 9 },
    });
  });

  test('showVars gives the origin of every var', async () => {
    const { folder, definition } = createFixture({ ...files, '/hosts.ts': "hosts: {\n  a: {},\n  'b': {},\n}" });
    const shown = (await loadFromFolder(folder, definition, { overrides: await parseOverrides(['map.x=5']) })).showVars(
      'b',
    );
    expect(shown?.map(({ path, value, origin }) => `${path} ${value} ${origin}`)).toEqual([
      'level "host" hosts.ts:3:3',
      'map.x 5 -e map.x',
      'map.y 2 group_vars/big-ones.yml:2:8',
      'map.z 1 group_vars/all.yaml:2:20',
      'list ["a","b"] group_vars/all.yaml:3:1',
    ]);
    expect((await loadFromFolder(folder, definition)).showVars('missing')).toBeUndefined();
  });

  test('showVars marks defaults and masks secrets', async () => {
    const { folder, definition } = createFixture({ 'all.yaml': 'pass: open-sesame\n' });
    expect((await loadFromFolder(folder, definition)).showVars('a')).toEqual([
      { path: 'level', value: '"none"', origin: 'default' },
      { path: 'map', value: '{}', origin: 'default' },
      { path: 'list', value: '[]', origin: 'default' },
      { path: 'pass', value: '"•••••"', origin: 'group_vars/all.yaml:1:1' },
    ]);
  });

  test.each([['pass=open-sesame'], ['{ pass: open-sesame }']])('rejects a secret in -e %s', async (text) => {
    const { folder, definition } = createFixture({});
    const message = await rejectionMessage(
      loadFromFolder(folder, definition, { overrides: await parseOverrides([text]) }),
    );
    expect(message).toContain('pass: is a secret, and every user of this machine can read the command line');
    expect(message).toContain("-e 'pass=!env NAME'");
    expect(message).not.toContain('sesame');
  });

  test('accepts a secret from -e @file and from -e with !env', async () => {
    const { folder, definition } = createFixture({ '/mine.yaml': 'pass: open-sesame\n' });
    for (const text of ['pass=!env PASS', '{ pass: !env PASS }', `@${folder}/mine.yaml`]) {
      const overrides = await parseOverrides([text], { PASS: 'open-sesame' });
      const pass = (await loadFromFolder(folder, definition, { overrides })).hosts[0]?.vars.pass;
      expect(isSecret<string>(pass) && reveal(pass)).toBe('open-sesame');
    }
  });

  test('masks every value from the environment', async () => {
    const { folder, definition } = createFixture({ 'all.yaml': 'level: !env L\npass: !env P\n' });
    const loaded = await loadFromFolder(folder, definition, { env: { L: 'abc', P: 'very-secret' } });
    expect(loaded.showVars('a')?.[0]).toEqual({
      path: 'level',
      value: '"•••••"',
      origin: 'group_vars/all.yaml:1:1 (!env L)',
    });
    const pass = loaded.hosts[0]?.vars.pass;
    expect(isSecret<string>(pass) && reveal(pass)).toBe('very-secret');
  });
});

describe('problems', () => {
  test('reports every problem once, in file order, with the affected hosts', async () => {
    const { folder, definition } = createFixture({
      'all.yaml': 'level: 1\nmap: []\n',
      'small2.yaml': 'list: x\nleval: y\n',
      'stray.yaml': 'a: 1\n',
    });
    const error = await catchRejection(loadFromFolder(folder, definition));
    expect(error.code).toBe('BadInput');
    expect(error.details.touched).toBe(false);
    expect(error.message).toBe(`5 problems in the inventory, nothing was contacted:
  group_vars/all.yaml:1:1  level: expected a string, got a number (a)
      fix: quote it: '1'
  group_vars/all.yaml:2:1  map: expected a map, got a list
      fix: set it to a map
  group_vars/small2.yaml:1:1  list: expected a list, got a string (a)
      fix: set it to a list
  group_vars/small2.yaml:2:1  leval: no such var (a)
      fix: did you mean 'level'?
  group_vars/stray.yaml  matches no group, so its vars would apply to no host
      fix: rename it to one of all.yaml, big-ones.yaml, small2.yaml`);
  });

  test('abbreviates a long list of hosts', async () => {
    const names = ['h1', 'h2', 'h3', 'h4', 'h5', 'h6'] as const;
    const definition = defineInventory({
      vars: groupVars('group_vars', schema),
      hosts: Object.fromEntries([...names, 'other'].map((name, i) => [name, { address: `10.0.0.${i}` }])),
      groups: { g: [...names] },
    });
    const message = await rejectionMessage(
      loadFromFolder(createInventoryFolder({ 'g.yaml': 'level: 1\n' }), definition),
    );
    expect(message).toContain('(h1, h2, h3, h4 and 2 more)');
  });

  test('runs the cross-host check only if every host is valid, and locates its results', async () => {
    const { folder, definition } = createFixture({ 'all.yaml': 'level: all\n', '/hosts.ts': 'a: 1\nb: 2\n' }, () => [
      { path: [], message: 'whole', fix: 'all of it' },
      { path: [], host: 'b', message: 'of b', fix: 'b' },
      { path: ['level'], host: 'b', message: 'level of b', fix: 'less' },
      { path: ['level'], message: 'level of all', fix: 'lower' },
      { path: ['map', 'x'], message: 'written nowhere', fix: 'write it' },
      { path: [], message: 'only a note', severity: 'note' },
    ]);
    expect(
      await rejectionMessage(loadFromFolder(folder, definition)),
    ).toBe(`5 problems in the inventory, nothing was contacted:
  group_vars/all.yaml:1:1  level: level of all
      fix: lower
  group_vars/all.yaml:1:1  map.x: written nowhere
      fix: write it
  hosts.ts  whole
      fix: all of it
  hosts.ts:2:1  of b (b)
      fix: b
  hosts.ts:2:1  level: level of b (b)
      fix: less`);
    const { folder: broken } = createFixture({ 'all.yaml': 'level: 1\n' });
    expect(await rejectionMessage(loadFromFolder(broken, definition))).toContain('1 problem in the inventory');
  });

  test('reports a missing vars folder', async () => {
    const { definition } = createFixture({});
    const message = await rejectionMessage(loadInventory(definition, { file: '/nowhere/at/all/hosts.ts' }));
    expect(message).toContain('/nowhere/at/all/group_vars  cannot be read: ENOENT');
  });

  test('rejects two files for one group', async () => {
    const { folder, definition } = createFixture({ 'all.yaml': '', 'all.yml': '' });
    expect(await rejectionMessage(loadFromFolder(folder, definition))).toContain(
      'all.yml  is for the same group as group_vars/all.yaml',
    );
  });

  test('prints absolute paths for files outside the working directory', async () => {
    const { folder, definition } = createFixture({ 'all.yaml': 'x: 1\n' });
    const message = await rejectionMessage(loadInventory(definition, { file: join(folder, 'hosts.ts') }));
    expect(message).toContain(`${folder}/group_vars/all.yaml:1:1`);
  });
});

describe('hosts and groups', () => {
  // hosts.ts may run without a type check.
  const definition = {
    vars: groupVars('group_vars', schema),
    hosts: {
      'bad/name': { address: '1' },
      ok: { address: '1', ssh: { port: 0 }, timeoutMultiplier: 0.5 },
      twin: { address: '1' },
    },
    groups: { all: ['ok'], ok: ['okk', 'twin', 'twin'], 'no group': ['missing'] },
  };

  test('does not suggest a group as its own member', async () => {
    const withoutHost = { ...definition, hosts: { web1: { address: '192.0.2.31' } }, groups: { db: ['db1'] } };
    expect(await rejectionMessage(loadFromFolder(createInventoryFolder({}), withoutHost))).toContain(
      "group db: unknown host 'db1'\n      fix: add it to hosts, or remove it from the group",
    );
  });

  test('reports invalid names, addresses, ports and group members', async () => {
    expect(
      (await rejectionMessage(loadFromFolder(createInventoryFolder({}), definition))).split('\n').slice(1),
    ).toEqual([
      "  hosts.ts  'bad/name' is not a valid host name",
      '      fix: use at most 253 characters, without a slash, a control character or a leading hyphen',
      '  hosts.ts  ok: ssh.port 0 is not a valid port',
      "      fix: set sshd's port; the default is 22",
      '  hosts.ts  ok: timeoutMultiplier 0.5 is not a positive integer',
      '      fix: set it to 5, for example, to make all timeouts five times longer',
      '  hosts.ts  twin and bad/name have the same address 1',
      '      fix: give each host its own address',
      "  hosts.ts  the group 'all' is built in and cannot be defined",
      '      fix: remove it',
      "  hosts.ts  'ok' is both a host and a group",
      '      fix: rename one of them',
      "  hosts.ts  group ok: unknown host 'okk'",
      "      fix: did you mean 'ok'?",
      '  hosts.ts  group ok lists twin twice',
      '      fix: remove the duplicate',
      "  hosts.ts  'no group' is not a valid group name",
      '      fix: use letters and digits',
      "  hosts.ts  group no group: unknown host 'missing'",
      '      fix: add it to hosts, or remove it from the group',
    ]);
  });

  test('rejects an inventory without hosts', async () => {
    const empty = { vars: definition.vars, hosts: {}, groups: {} };
    expect(await rejectionMessage(loadFromFolder(createInventoryFolder({}), empty))).toContain('there are no hosts');
  });

  test('keeps a valid timeoutMultiplier, and refuses another', async () => {
    const loadHost = async (keys: Pick<HostEntry, 'timeoutMultiplier'>) => {
      const hosts = { a: { address: '10.0.0.1', ...keys } };
      return (await loadFromFolder(createInventoryFolder({}), { vars: definition.vars, hosts, groups: {} })).hosts[0];
    };
    expect(await loadHost({ timeoutMultiplier: 3 })).toMatchObject({ timeoutMultiplier: 3 });
    expect(await rejectionMessage(loadHost({ timeoutMultiplier: 0 }))).toContain('timeoutMultiplier 0 is not');
  });

  test('keeps ssh and become settings, and fills in defaults', async () => {
    const { folder, definition: two } = createFixture({});
    const hosts = { ...two.hosts, b: { address: '10.0.0.2', ssh: { port: 22 }, become: { method: 'none' as const } } };
    const [a, b] = (await loadFromFolder(folder, { ...two, hosts })).hosts;
    expect(a).toMatchObject({ ssh: {}, become: { method: 'auto' }, groups: ['bigOnes', 'small2'] });
    expect(b).toMatchObject({ ssh: { port: 22 }, become: { method: 'none' }, groups: ['bigOnes'] });
  });
});

describe('createCluster', () => {
  const definition = defineInventory({
    vars: groupVars('group_vars', schema),
    hosts: { a: { address: '1' }, b: { address: '2' }, c: { address: '3' } },
    groups: { one: ['c', 'a'], two: ['b', 'a'], none: [] },
  });
  const cluster = async () => createCluster(await loadFromFolder(createInventoryFolder({}), definition));
  const names = (hosts: readonly { readonly name: string }[]) => hosts.map(({ name }) => name).join('');

  test('group returns the union in inventory order, without duplicates', async () => {
    expect(names((await cluster()).group('one').hosts)).toBe('ac');
    expect(names((await cluster()).group('two', 'one').hosts)).toBe('abc');
    expect(names((await cluster()).all.hosts)).toBe('abc');
  });

  test('first and rest split a host set', async () => {
    expect(names((await cluster()).all.first.hosts)).toBe('a');
    expect(names((await cluster()).all.rest.rest.hosts)).toBe('c');
    expect((await cluster()).group('none').first.rest.hosts).toEqual([]);
  });

  test('lists a leaving host only in leaving, and rejects an unknown state', async () => {
    const hosts = { ...definition.hosts, b: { address: '2', state: 'leaving' as const } };
    const { all, group, leaving } = createCluster(
      await loadFromFolder(createInventoryFolder({}), { ...definition, hosts }),
    );
    expect([names(all.hosts), names(group('one', 'two').hosts), names(leaving.hosts)]).toEqual(['ac', 'ac', 'b']);
    const typo = { ...definition, hosts: { ...hosts, b: { address: '2', state: 'leavin' } } };
    // @ts-expect-error hosts.ts may run without a type check
    expect(await rejectionMessage(loadFromFolder(createInventoryFolder({}), typo))).toContain(
      "b: unknown state 'leavin'",
    );
  });

  test('group throws for an unknown group unless it is optional', async () => {
    const untyped = await loadFromFolder<string, unknown>(createInventoryFolder({}), definition);
    const error = catchError(() => createCluster(untyped).group('onee'));
    expect([error.message, error.details.fix]).toEqual(["the inventory has no group 'onee'", "did you mean 'one'?"]);
    expect(createCluster(untyped, ['onee']).group('onee').hosts).toEqual([]);
    expect(catchError(() => createCluster(untyped).group('zzzzzz')).details.fix).toBe('use one of one, two, none');
  });
});

function catchRejection(work: Promise<unknown>): Promise<KonvergeError> {
  return work.then(
    () => Promise.reject(new Error('nothing was thrown')),
    (error: unknown) => (error instanceof KonvergeError ? error : Promise.reject(error)),
  );
}

function catchError(run: () => unknown): KonvergeError {
  try {
    run();
  } catch (error) {
    if (error instanceof KonvergeError) return error;
    throw error;
  }
  throw new Error('nothing was thrown');
}
