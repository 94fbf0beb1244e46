import { existsSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { z } from 'zod';
import { checkCluster } from '../../../cluster/checks/index.ts';
import { clusterVars } from '../../../cluster/vars.ts';
import { execCommand } from '../../../commands/exec/command.ts';
import { playbookCommand } from '../../../lib/cli/main.ts';
import {
  defineInventory,
  file,
  groupVars,
  play,
  playbook,
  reveal,
  secret,
  secretString,
  tasks,
} from '../../../lib/index.ts';
import { encrypt } from '../../../lib/secrets/age.ts';
import { site } from '../../../playbooks/site.ts';
import { ageBlock, createTestIdentity } from '../../support/age-identities.ts';
import { runInProcess } from '../../support/in-process.ts';
import { baseVars, createInventoryFolder, fiveHosts } from '../../support/inventory.ts';

afterEach(() => {
  vi.unstubAllEnvs();
  vi.unstubAllGlobals();
});

const production = await createTestIdentity();
const developer = await createTestIdentity();
const token = ageBlock(await production.encrypt('{"id":1}'), 4);
const shopVars = `port: 80\nshop:\n  token: ${token}`;

const isJson = (value) => {
  try {
    return JSON.parse(reveal(value)) !== null;
  } catch {
    return false;
  }
};

const inventoryOf = (schema = secretString({ min: 8, max: 8 }), check?) =>
  defineInventory({
    vars: groupVars('group_vars', z.strictObject({ port: z.int(), shop: z.strictObject({ token: schema }) }), check),
    hosts: { here: { address: '127.0.0.1', local: true, become: { method: 'none' } } },
    groups: {},
  });

const bookOf = (...steps) => playbook('site', ({ all }) => [play('Shop', all, steps)]);
const parser = tasks('parser', async ({ host }) => {
  if (!isJson(host.vars.shop.token)) throw new Error('the token is not JSON');
});

function createProject({ files = { 'all.yaml': shopVars }, inventory = inventoryOf(), key = '' } = {}) {
  const folder = createInventoryFolder({
    '/package.json': '{ "type": "module" }',
    '/hosts.ts': 'export const { inventory } = globalThis;',
    '/site.ts': '',
    '/.age-recipients': production.recipient,
    ...files,
  });
  vi.stubGlobal('inventory', inventory);
  const env = { HOME: folder, KONVERGE_AGE_IDENTITY: key, KONVERGE_AGE_IDENTITY_FILE: '', KONVERGE_TYPE_CHECK: '0' };
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
  const runCommand = (command, args) =>
    runInProcess(command, { folder, file: join(folder, 'site.ts'), args: ['-i', '.', ...args] });
  return { folder, runCommand, run: (args, book = bookOf(parser)) => runCommand(playbookCommand(book), args) };
}

test('--validate names the values and roles that it could not check', async () => {
  const { code, stdout, stderr } = await createProject().run(['--validate']);
  expect(code).toBe(0);
  expect(stdout).toContain('valid as far as they need no encrypted value');
  expect(stderr).toContain('all.yaml  is encrypted, but no age identity was found; not checked: shop.token');
  expect(stderr).toMatch(/checked only up to .*: parser \[needs-identity\]/);
});

test('--validate still finds the faults of other vars and roles', async () => {
  const invalid = await createProject({ files: { 'all.yaml': `${shopVars}  tokn: 1\n` } }).run(['--validate']);
  expect(invalid).toMatchObject({ code: 3, stderr: expect.stringContaining('shop.tokn: no such var') });
  const broken = tasks('broken', () => Promise.reject(new Error('a typo')));
  const failed = await createProject().run(['--validate'], bookOf(parser, broken));
  expect(failed).toMatchObject({ code: 3, stderr: expect.stringContaining('a typo') });
});

test.each([
  ['a value', {}, '"•••••"'],
  ['a value that a schema reads', { inventory: inventoryOf(secretString().refine(isJson)) }, '(not decrypted)'],
  [
    'a value that a check reads',
    {
      inventory: inventoryOf(undefined, ([{ vars }]) =>
        isJson(vars.shop.token) ? [] : [{ path: [], message: 'bad', fix: 'x' }],
      ),
    },
    '"•••••"',
  ],
  ['a whole file', { files: { 'all.yaml.age': await production.encrypt(shopVars) } }, '(not decrypted)'],
  ['a value for other readers', { key: developer.key }, '"•••••"'],
])('%s stops only a run', async (_, options, shown) => {
  const { folder, run, runCommand } = createProject(options);
  const conditional = tasks('conditional', async () => undefined).when(
    ({ vars }) => isJson(vars.shop.token) && vars.port > 0,
  );
  expect(await run(['--validate'], bookOf(parser, conditional))).toMatchObject({ code: 0 });
  expect(await run(['--list-hosts'])).toMatchObject({ code: 0, stdout: 'here\n' });
  expect(await run(['--show-vars', 'here'])).toMatchObject({ code: 0, stdout: expect.stringContaining(shown) });
  expect(await runCommand(execCommand(), ['--', 'true'])).toMatchObject({ code: 0 });

  const [target, plan] = [join(folder, 'token'), join(folder, 'plan.json')];
  const writer = tasks('writer', ({ ensure, host }) => ensure(file(target, { content: host.vars.shop.token })));
  for (const args of [[], ['--check', '--out', plan]])
    expect(await run(args, bookOf(writer))).toMatchObject({ code: 3 });
  expect([target, plan].filter(existsSync)).toEqual([]);
});

test.each([
  ['a listed key that cannot decrypt', developer.key, 'is not encrypted for your age identity'],
  ['an invalid identity', 'nonsense', 'does not contain a valid age identity'],
])('%s is an error', async (_, key, message) => {
  const { run } = createProject({ key, files: { 'all.yaml': shopVars, '/.age-recipients': developer.recipient } });
  expect(await run(['--validate'])).toMatchObject({ code: 3, stderr: expect.stringContaining(message) });
});

describe('readers that differ from the list', () => {
  const bothKeys = `${production.key}\n${developer.key}`;
  const bothListed = `${production.recipient}\n${developer.recipient}`;
  const validate = (options, ...args) => createProject(options).run(['--validate', ...args]);

  test.each([
    [
      'a revoked key',
      [production, developer],
      production.recipient,
      production.key,
      'for 2 keys, but .age-recipients has 1',
    ],
    ['a revoked key, without an identity', [production, developer], production.recipient, '', 'for 2 keys, but'],
    ['a key that is not added yet', [production], bothListed, production.key, 'for 1 key, but .age-recipients has 2'],
    [
      "another environment's key",
      [developer],
      production.recipient,
      bothKeys,
      `${developer.recipient}, which is not in`,
    ],
    ['a listed key of the user', [production], bothListed, bothKeys, `${developer.recipient}, which is in`],
  ])('--validate finds %s', async (_, readers, list, key, expected) => {
    const isLeak = readers.some(({ recipient }) => !list.includes(recipient));
    const encryptText = (text) =>
      encrypt(
        secret(text),
        readers.map(({ recipient }) => recipient),
      );
    const value = { 'all.yaml': `port: 80\nshop:\n  token: ${ageBlock(await encryptText('{"id":1}'), 4)}` };
    const whole = { 'all.yaml.age': await encryptText(`port: 80\nshop:\n  token: '{"id":1}'\n`) };

    for (const files of [value, whole]) {
      const { code, stderr } = await validate({ key, files: { ...files, '/.age-recipients': list } });
      expect({ code, stderr }).toEqual({ code: isLeak ? 3 : 0, stderr: expect.stringContaining(expected) });
      expect(stderr).toMatch(/group_vars\/all\.yaml[^]*secrets rekey group_vars`/);
    }
  });

  test('a revoked key does not stop a run', async () => {
    const text = await encrypt(secret(`port: 80\nshop:\n  token: '{"id":1}'\n`), [
      production.recipient,
      developer.recipient,
    ]);
    const files = { 'all.yaml.age': text, '/.age-recipients': production.recipient };
    const { run } = createProject({ key: production.key, files });
    for (const args of [[], ['--check']])
      expect(await run(args, bookOf(tasks('idle', async () => undefined)))).toMatchObject({ code: 0 });
  });

  test('a value that was copied to a file with another list is a fault only there', async () => {
    const files = { 'all.yaml': shopVars, '/qa/.age-recipients': developer.recipient, '/qa/vars.yaml': shopVars };
    const { stderr } = await validate({ key: production.key, files }, '-e', '@qa/vars.yaml');
    expect(stderr).toMatch(/qa\/vars\.yaml {2}encrypted for your key \w+, which is not in qa\/\.age-recipients/);
    expect(stderr).not.toContain('all.yaml');
  });

  test("a link to a file that lacks the environment's key is noted", async () => {
    const files = { 'all.yaml': shopVars, '/qa/.age-recipients': developer.recipient };
    const { folder, run } = createProject({ key: bothKeys, files });
    symlinkSync('../group_vars/all.yaml', join(folder, 'qa/vars.yaml'));
    const { stderr } = await run(['--validate', '-e', '@qa/vars.yaml']);
    expect(stderr).toContain('qa/vars.yaml  a link leads to the readers in .age-recipients, which lacks a key of qa/');
  });

  test('a list that cannot be read is a fault', async () => {
    const { folder, run } = createProject({ key: bothKeys, files: { 'all.yaml': shopVars } });
    writeFileSync(join(folder, '.age-recipients'), `# Jürgen\n${developer.recipient}\n`, 'latin1');
    const { code, stderr } = await run(['--validate']);
    expect(stderr).toMatch(/cannot be checked: .*\.age-recipients:1 is not valid UTF-8 \[secret-readers\]/);
    expect(code).toBe(3);
  });

  test.each([
    ['the listed readers', `${production.recipient}\n${production.recipient} # twice`],
    ['an empty list', ''],
  ])('there is no note for %s', async (_, list) => {
    const { code, stderr } = await validate({
      key: bothKeys,
      files: { 'all.yaml': shopVars, '/.age-recipients': list },
    });
    expect({ code, stderr }).toEqual({ code: 0, stderr: expect.not.stringContaining('note') });
  });
});

test('the checks and roles of a cluster are validated', async () => {
  const groups = { controlPlane: ['mn01', 'mn02', 'mn03'], workers: ['wn01', 'wn02'] };
  const inventory = defineInventory({
    vars: groupVars('group_vars', clusterVars, checkCluster),
    hosts: fiveHosts,
    groups,
  });
  const text = baseVars.replace('keepalived:\n', `keepalived:\n  authPass: ${token}`);
  const list = (vars) => createProject({ inventory, files: { 'all.yaml': vars } }).run(['--list-tags'], site);
  expect(await list(text)).toMatchObject({ code: 0, stdout: expect.stringContaining('keepalived') });
  expect(await list(text.replace('10.244.0.0/16', '172.16.0.0/16'))).toMatchObject({
    code: 3,
    stderr: expect.stringContaining('overlaps'),
  });

  const validate = (files) => createProject({ inventory, files }).run(['--validate', '--tags', 'keepalived'], site);
  expect(await validate({ 'all.yaml': text })).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('keepalived [needs-identity]'),
  });
  expect(await validate({ 'all.yaml.age': await production.encrypt(baseVars) })).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('the playbook and its roles were not checked'),
  });
});
