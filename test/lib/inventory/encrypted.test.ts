import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { z } from 'zod';
import { isSecret, reveal } from '../../../lib/core/secret.ts';
import { defineInventory, groupVars } from '../../../lib/inventory/define.ts';
import { parseOverrides } from '../../../lib/inventory/overrides.ts';
import { secretString } from '../../../lib/inventory/secret-schema.ts';
import { formatOrigin, originAt, toPlainValue } from '../../../lib/inventory/tree.ts';
import { ageBlock, createTestIdentity, type Identity } from '../../support/age-identities.ts';
import { createInventoryFolder, loadFromFolder, rejectionMessage } from '../../support/inventory.ts';

const schema = z.strictObject({
  name: z.string().default('none'),
  level: z.enum(['low', 'high']).default('low'),
  count: z.int().default(1),
  loud: z.coerce.string().default(''),
  map: z.record(z.string(), z.number()).default({}),
  list: z.array(z.string()).default([]),
  pass: secretString({ max: 13 }).optional(),
  users: z.array(z.strictObject({ name: z.string(), key: secretString() })).default([]),
});
const definition = defineInventory({
  vars: groupVars('group_vars', schema),
  hosts: { a: { address: '10.0.0.1' }, b: { address: '10.0.0.2' } },
  groups: { web: ['b'] },
});

const owner = await createTestIdentity();
const other = await createTestIdentity();
const env = (identity: Identity = owner) => ({ KONVERGE_AGE_IDENTITY: identity.key });
const loadWith = async (
  files: Readonly<Record<string, string>>,
  environment: Readonly<Record<string, string>> = env(),
) => loadFromFolder(createInventoryFolder(files), definition, { env: environment });
const listProblems = async (files: Readonly<Record<string, string>>, environment?: Readonly<Record<string, string>>) =>
  (await rejectionMessage(loadWith(files, environment))).split('\n').slice(1);
const revealed = (value: unknown) => (isSecret<string>(value) ? reveal(value) : `not a secret: ${String(value)}`);

describe('!age', () => {
  test('decrypts to a Secret wherever the schema expects one', async () => {
    const text = `name: x\npass: ${ageBlock(await owner.encrypt('open-sesame'))}users:
  - name: u
    key: ${ageBlock(await owner.encrypt('two\nlines\n'), 6)}`;
    const loaded = await loadWith({ 'all.yaml': text });
    const [host] = loaded.hosts;
    expect(revealed(host?.vars.pass)).toBe('open-sesame');
    expect(revealed(host?.vars.users[0]?.key)).toBe('two\nlines\n');
    expect(loaded.showVars('a')).toContainEqual({
      path: 'pass',
      value: '"•••••"',
      origin: 'group_vars/all.yaml:2:1 (!age)',
    });
    expect(JSON.stringify(loaded.showVars('a'))).not.toMatch(/sesame|lines/);
  });

  test('decrypts a value that the age CLI encrypted', async () => {
    // A throwaway identity from age-keygen 1.1.1, and a value that `age -a` encrypted for it.
    const key = 'AGE-SECRET-KEY-15DRT2NYQWDTSKWW6LAJMNWY33M6M5KFXX6V3VWC8JX5ZLGLSP5MSSY4QTR';
    const armored = `-----BEGIN AGE ENCRYPTED FILE-----
YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSBsaUpBUWJ4bWxtZWovZEdB
clVNdllucDNNRTVGOG91R2pUdm1YUDc2VGpVClhsaXdtdmRHS0ZodXVkNkxPclFW
T2ZPTFRrdG54ME9BR2VmWkU4a25tUFUKLS0tIGN1M2dZUzF6Zk4rbkVKcXNVYkxi
TnZQMmdKcS9Xd1B0eUQ4QXg2VTltbGcKh6qlPzyd6FDcC+uyGaiiUA5HHACXWCuI
lZ/0oYAnqwS1rS028EE5YXvyLhVv
-----END AGE ENCRYPTED FILE-----
`;
    const loaded = await loadWith({ 'all.yaml': `pass: ${ageBlock(armored)}` }, { KONVERGE_AGE_IDENTITY: key });
    expect(revealed(loaded.hosts[0]?.vars.pass)).toBe('by age itself');
  });

  test('works through an anchor, and a group var overrides all.yaml', async () => {
    const all = `pass: &p ${ageBlock(await owner.encrypt('of-all'))}users: [{ name: u, key: *p }]\n`;
    const loaded = await loadWith({ 'all.yaml': all, 'web.yaml': `pass: ${ageBlock(await owner.encrypt('of-web'))}` });
    expect(loaded.hosts.map(({ vars }) => revealed(vars.pass))).toEqual(['of-all', 'of-web']);
    expect(revealed(loaded.hosts[0]?.vars.users[0]?.key)).toBe('of-all');
  });

  test.each(['name', 'level', 'count', 'loud', 'map', 'list'])(
    'is rejected for %s, which is not a secret',
    async (key) => {
      const text = `pass: x\n${key}: ${ageBlock(await owner.encrypt('open-sesame'))}`;
      expect(await listProblems({ 'all.yaml': text })).toEqual([
        `  group_vars/all.yaml:2:1  ${key}: is encrypted, but this var is not a secret and would appear in diffs and logs`,
        '      fix: write it in plain text, or declare your own var with secretString()',
      ]);
    },
  );

  test('is validated without being quoted in the message', async () => {
    const text = `pass: ${ageBlock(await owner.encrypt('much-too-long-a-secret'))}`;
    expect(await listProblems({ 'all.yaml': text })).toEqual([
      '  group_vars/all.yaml:1:1  pass: is 22 characters long, at most 13 are allowed',
      '      fix: use a shorter value',
    ]);
  });

  test('fails without an identity, which plain vars do not need', async () => {
    const text = `\npass: ${ageBlock(await owner.encrypt('open-sesame'))}`;
    const folder = createInventoryFolder({});
    expect(await listProblems({ 'all.yaml': text }, { HOME: folder })).toEqual([
      '  group_vars/all.yaml:2:1  pass: is encrypted, but no age identity was found',
      expect.stringMatching(/fix: .*\/\.config\/konverge\/age\.txt \(mode 600\), export KONVERGE_AGE_/),
    ]);
    expect((await loadWith({ 'all.yaml': 'name: x\n' }, { HOME: folder })).hosts).toHaveLength(2);
  });

  test('fails if the value was encrypted for another identity', async () => {
    const text = `pass: ${ageBlock(await other.encrypt('open-sesame'))}`;
    expect(await listProblems({ 'all.yaml': text })).toEqual([
      '  group_vars/all.yaml:1:1  pass: is not encrypted for your age identity',
      expect.stringContaining('npx konverge secrets rekey'),
    ]);
  });

  test.each([
    ['damaged', (armored: string) => armored.replace(/\n(.{8})/, '\nAAAAAAAA')],
    ['truncated', (armored: string) => armored.split('\n').slice(0, 2).join('\n')],
    ['not in the age format', () => 'sesame'],
  ])('fails if the value is %s', async (_, damage) => {
    const text = `pass: ${ageBlock(damage(await owner.encrypt('open-sesame')))}`;
    expect((await listProblems({ 'all.yaml': text }))[0]).toMatch(
      /^ {2}group_vars\/all\.yaml:1:1 {2}pass: cannot be decrypted/,
    );
  });
});

describe('an identity file', () => {
  const writeIdentityFile = (text: string, mode: number): string => {
    const file = join(createInventoryFolder({}), 'age.txt');
    writeFileSync(file, text);
    chmodSync(file, mode);
    return file;
  };
  const encrypted = async () => ({ 'all.yaml': `pass: ${ageBlock(await owner.encrypt('open-sesame'))}` });

  test('may contain comments and several keys', async () => {
    const file = writeIdentityFile(`# created: today\n# public key: age1…\n${other.key}\n\n${owner.key}\n`, 0o600);
    const loaded = await loadWith(await encrypted(), { KONVERGE_AGE_IDENTITY_FILE: file });
    expect(revealed(loaded.hosts[0]?.vars.pass)).toBe('open-sesame');
  });

  test.each([0o640, 0o604, 0o644])('is rejected if other users can read it (%o)', async (mode) => {
    const file = writeIdentityFile(owner.key, mode);
    const [first, second] = await listProblems(await encrypted(), { KONVERGE_AGE_IDENTITY_FILE: file });
    expect(first).toContain(`${file} is accessible to other users (mode 0${mode.toString(8)})`);
    expect(second).toBe(`      fix: chmod 600 ${file}`);
  });

  test('is reported if it is missing or invalid, without quoting its content', async () => {
    const [absent] = await listProblems(await encrypted(), { KONVERGE_AGE_IDENTITY_FILE: '/nowhere/age.txt' });
    expect(absent).toContain('/nowhere/age.txt (KONVERGE_AGE_IDENTITY_FILE) does not exist');
    const file = writeIdentityFile('# mine\nAGE-SECRET-KEY-1OOPS oops-canary\n', 0o600);
    const [wrong] = await listProblems(await encrypted(), { KONVERGE_AGE_IDENTITY_FILE: file });
    expect(wrong).toContain(`${file}:2 `);
    expect(wrong).toContain('age identity');
    expect(wrong).not.toContain('canary');
  });
});

describe('an encrypted file', () => {
  test.each(['web.yaml.age', 'web.yaml'])('%s yields strings and Secrets, and masks both', async (name) => {
    const encrypted = await owner.encrypt('# hello\nname: hidden-name\npass: open-sesame\nlist: [x1, x2]\n');
    const loaded = await loadWith({ 'all.yaml': 'name: plain\n', [name]: encrypted });
    expect(loaded.hosts[0]?.vars.name).toBe('plain');
    expect(loaded.hosts[1]?.vars).toMatchObject({ name: 'hidden-name', list: ['x1', 'x2'] });
    expect(revealed(loaded.hosts[1]?.vars.pass)).toBe('open-sesame');
    const shown = loaded.showVars('b') ?? [];
    expect(shown).toContainEqual({
      path: 'name',
      value: '"•••••"',
      origin: `group_vars/${name}:2:1 (encrypted file)`,
    });
    expect(JSON.stringify(shown)).not.toMatch(/hidden-name|sesame|x1/);
  });

  test('reports problems by line without quoting values', async () => {
    const encrypted = await owner.encrypt(
      'name: 17\nlevel: canary-1\ncount: canary-2\npass: canary-is-too-long\nlits: x\n',
    );
    const lines = await listProblems({ 'all.yaml.age': encrypted });
    expect(lines).toEqual([
      '  group_vars/all.yaml.age:1:1  name: expected a string, got a number',
      '      fix: set it to a string',
      '  group_vars/all.yaml.age:2:1  level: the encrypted value is not one of low, high',
      '      fix: set it to low or high',
      '  group_vars/all.yaml.age:3:1  count: expected a number, got a string',
      '      fix: set it to an integer',
      '  group_vars/all.yaml.age:4:1  pass: is 18 characters long, at most 13 are allowed',
      '      fix: use a shorter value',
      '  group_vars/all.yaml.age:5:1  lits: no such var',
      "      fix: did you mean 'list'?",
    ]);
  });

  test('reports invalid YAML without quoting it', async () => {
    const lines = await listProblems({
      'all.yaml.age': await owner.encrypt('name: x\ncanary-3 canary-4\n- canary-5: [\n'),
    });
    expect(lines[0]).toMatch(/group_vars\/all\.yaml\.age:2:1 {2}is not valid YAML \(\w+\)/);
    expect(lines.join('\n')).not.toContain('canary');
  });

  test('reports a missing identity, a plain file named .age and a duplicate file', async () => {
    const encrypted = await owner.encrypt('name: x\n');
    expect((await listProblems({ 'all.yaml.age': encrypted }, { HOME: '/nowhere' }))[0]).toBe(
      '  group_vars/all.yaml.age  is encrypted, but no age identity was found',
    );
    expect(await listProblems({ 'all.yaml.age': 'name: x\n' })).toEqual([
      '  group_vars/all.yaml.age  ends in .age but is not encrypted',
      '      fix: remove .age from its name, then encrypt it',
    ]);
    expect((await listProblems({ 'all.yaml': '', 'all.yaml.age': encrypted }))[0]).toBe(
      '  group_vars/all.yaml.age  is for the same group as group_vars/all.yaml',
    );
  });

  test('can be passed with -e, as can a file with an encrypted value', async () => {
    const folder = createInventoryFolder({
      'more.yaml.age': await owner.encrypt('name: x\n'),
      'some.yaml': `pass: ${ageBlock(await owner.encrypt('open-sesame'))}`,
    });
    const args = [`@${folder}/group_vars/more.yaml.age`, `@${folder}/group_vars/some.yaml`];
    const tree = await parseOverrides(args, env());
    expect(toPlainValue(tree)).toMatchObject({ name: 'x' });
    expect(formatOrigin(originAt(tree, ['pass']))).toBe(`${folder}/group_vars/some.yaml:1:1`);
    expect(await rejectionMessage(parseOverrides(args, env(other)))).toContain(
      'is not encrypted for your age identity',
    );
  });
});
