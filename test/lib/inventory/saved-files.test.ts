import { execFileSync } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { z } from 'zod';
import { resolveLimit } from '../../../lib/cli/inventory.ts';
import { groupVars } from '../../../lib/inventory/define.ts';
import { parseOverrides } from '../../../lib/inventory/overrides.ts';
import { toPlainValue } from '../../../lib/inventory/tree.ts';
import { createTestIdentity } from '../../support/age-identities.ts';
import { createInventoryFolder, loadFromFolder, rejectionMessage } from '../../support/inventory.ts';
import { damagedForms, savedForms } from '../../support/saved-files.ts';

const schema = z.strictObject({ name: z.string(), map: z.record(z.string(), z.unknown()).optional() });
const definition = { vars: groupVars('group_vars', schema), hosts: { a: { address: '1' } }, groups: { web: ['a'] } };
const identity = await createTestIdentity();
const env = { KONVERGE_AGE_IDENTITY: identity.key };

type Files = Readonly<Record<string, string | Buffer>>;

function createFolder(files: Files): string {
  const names = Object.keys(files).map((name) => [name, ''] as const);
  const folder = createInventoryFolder({ 'all.yaml': 'name: all\n', ...Object.fromEntries(names) });
  for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, 'group_vars', name), content);
  return folder;
}
const load = (files: Files) => loadFromFolder(createFolder(files), definition, { env });

async function expectOneProblem(work: Promise<unknown>, cause: string): Promise<void> {
  const message = await rejectionMessage(work);
  expect(message).toMatch(/^1 problem/);
  expect(message).toContain(cause);
}

const text = '# comment\nname: |\n  Grüße\n  家\n';
const expected = { name: 'Grüße\n家\n' };

test('an armored file is read with trailing spaces', async () => {
  const armored = (await identity.encrypt(text)).replaceAll('\n', '  \n');
  expect((await load({ 'web.yaml.age': armored })).hosts[0]?.vars).toEqual(expected);
});

test.each(savedForms)('%s is read in group_vars, host_vars, -e @file and around encryption', async (_, save) => {
  const armored = await identity.encrypt(text);
  const files = [{ 'web.yaml': save(text) }, { '../host_vars/a.yml': save(text) }, { 'web.yaml.age': save(armored) }];
  for (const file of files) expect((await load(file)).hosts[0]?.vars).toEqual(expected);
  const path = join(createFolder({ extra: save(text) }), 'group_vars/extra');
  expect(toPlainValue(await parseOverrides([`@${path}`]))).toEqual(expected);
});

test('the plain text of an encrypted file is decoded too', async () => {
  const loaded = await load({ 'web.yaml.age': await identity.encrypt(`\uFEFF${text.replaceAll('\n', '\r')}`) });
  expect(loaded.hosts[0]?.vars).toEqual(expected);
  await expectOneProblem(load({ 'web.yaml.age': await identity.encrypt('name: a\0') }), 'when decrypted, is binary');
});

test.each(damagedForms)('a file is refused as %s', async (cause, save) => {
  await expectOneProblem(load({ 'all.yaml': save('name: x\n') }), cause);
});

describe('file names', () => {
  test.each(['web.YAML', 'web.Yml', 'web.json', 'web', 'web/vars', 'web/a/b.yml'])('%s is read', async (name) => {
    expect(await load({ [name]: '{\n\t"name": "x"\n}\n' })).toMatchObject({
      hosts: [{ vars: { name: 'x' } }],
      notes: [],
    });
  });

  test.each(['web.yaml.txt', 'web.yaml ', 'web.yml.rtf', 'Web.yaml', 'all copy.yaml', 'web/a.yaml.txt', 'all.json'])(
    '%j is refused',
    (name) => expectOneProblem(load({ [name]: 'name: x\n' }), `group_vars/${name}`),
  );

  test.each(['web.txt', 'web.yam', 'web.yaml.bak', 'web.yaml.j2', 'wbe', 'wbe.json', 'wbe/a.yaml', 'web/a.yml.off'])(
    '%s is named in a note',
    async (name) => {
      const notes = [expect.stringContaining(`group_vars/${name.replace('wbe/a.yaml', 'wbe')} `)];
      expect(await load({ [name]: 'name: x\n' })).toMatchObject({ hosts: [{ vars: { name: 'all' } }], notes });
    },
  );

  test('backups, hidden files, examples and code are skipped', async () => {
    const names =
      'all.yaml~ #all.yaml# all.yaml.orig ._all.yaml .all.yaml.swp web.yaml.example web.ts README ca.pem lib/a.ts';
    expect((await load(Object.fromEntries(names.split(' ').map((name) => [name, '['])))).notes).toEqual([]);
  });

  test('a file that was not read is named next to the problems', async () => {
    expect(await rejectionMessage(load({ 'all.yaml': 'map: {}', 'web.txt': '' }))).toMatch(/is missing[^]*web\.txt/);
  });

  test.each<[string, (path: string) => unknown]>([
    ['does not exist', (path) => symlinkSync('nowhere', path)],
    ['ELOOP', (path) => symlinkSync('web', path)],
    ['not a regular file', (path) => execFileSync('mkfifo', [path])],
    ['directories deep', (path) => [mkdirSync(path), symlinkSync('.', join(path, 'self'))]],
  ])('a special file is refused: %s', async (cause, create) => {
    const folder = createFolder({});
    create(join(folder, 'group_vars/web'));
    await expectOneProblem(loadFromFolder(folder, definition), cause);
  });
});

describe('content', () => {
  test.each<[string | Buffer, string]>([
    ['name:\u00A0x\nmap: {}\n', 'no-break space (U+00A0)'],
    ['name:\u00A0x\n', 'no-break space'],
    ['name: x\nmap:\n\u00A0\u00A0a: 1\n', 'no-break space'],
    ['name: x\u00A0\n', 'no-break space'],
    ['name: "a\u200Bb"\n', 'invisible character (U+200B)'],
    ['name: x\nmap: { a\u00ADb: 1 }\n', 'U+00AD'],
    ['name: x\u3000# comment\n', 'U+3000'],
    ['name: “x y”\n', 'typographic quote'],
    ['name: x\nmap:\n  list:\n    – a\n', 'typographic dash'],
    ['name：x\n', 'full-width'],
    [Buffer.from('name: |\n  Grüße\n', 'latin1'), 'not valid UTF-8'],
    ['name: Gr\uFFFDn\n', 'not UTF-8'],
    ['name: x\nmap:\n\ta: 1\n\tb: 2\n\tc: 3\n', 'does not allow tabs'],
    ['name: x\nname: y\n', 'is set twice'],
    ['name: x\n---\nname: y\n', 'more than one document'],
    ['', 'the file is empty, and these vars are missing: name'],
    [`a: &a ${'x'.repeat(100_000)}\nb: [${'*a,'.repeat(1000)}]`, 'expand to too much data'],
    ['\n'.repeat(1_000_001), 'words and separators'],
  ])('case %# is refused with one problem', (content, cause) => expectOneProblem(load({ 'all.yaml': content }), cause));

  test.each<[string | Buffer, string]>([
    ['name: "\\u00A0"', '\u00A0'],
    ['name: "“x”"', '“x”'],
    ['name: it’s 10\u00A0km – “far”', 'it’s 10\u00A0km – “far”'],
    ['name: 👩\u200D💻', '👩\u200D💻'],
    ['name: 注意：维护', '注意：维护'],
    ['# a\u2028name: x', 'x'],
    ['name: x # Grüße\u00A0\uFFFD', 'x'],
  ])('case %# keeps its characters', async (content, name) => {
    expect((await load({ 'all.yaml': content })).hosts[0]?.vars).toEqual({ name });
  });

  test('-e refuses pasted quotes', () => expectOneProblem(parseOverrides(['name=“x”']), 'typographic quote'));

  test('at most 100 problems are listed', async () => {
    const keys = Array.from({ length: 150 }, (_, i) => `k${i}: 1\n`).join('');
    expect((await rejectionMessage(load({ 'web.yaml': keys }))).match(/no such var/g)).toHaveLength(100);
  });
});

test('--limit @FILE is decoded too', async () => {
  const folder = createFolder({ '../ok': Buffer.from('\uFEFFa\r\n', 'utf16le'), '../bad': 'a\0b' });
  const inventory = await loadFromFolder(folder, definition);
  expect(resolveLimit(`@${folder}/ok`, inventory)).toEqual(new Set(['a']));
  expect(() => resolveLimit(`@${folder}/bad`, inventory)).toThrow('bad');
});

test("in the project's own directory, files other than YAML are not mentioned", async () => {
  const folder = createInventoryFolder({ '/all.yaml': 'name: x', '/plan.json': '{}', '/roles/a.yaml': '' });
  expect((await loadFromFolder(folder, { ...definition, vars: groupVars('.', schema) })).notes).toEqual([]);
});
