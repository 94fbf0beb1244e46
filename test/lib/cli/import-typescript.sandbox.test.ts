import { execFileSync } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { root } from '../../architecture/imports.ts';
import { tempDir } from '../../support/resource-harness.ts';

const files = {
  'package.json': '{ "type": "module" }',
  'password.ts': "export const password: string = 'hunter2-hunter2';",
  'hosts.ts': `import { defineInventory, groupVars, secret, z } from 'konverge';
import { password } from './password.ts';
secret(password);
const hosts = { here: { address: '127.0.0.1', local: true, become: { method: 'none' } } } as const;
export const inventory = defineInventory({ vars: groupVars('group_vars', z.strictObject({})), hosts, groups: {} });`,
  'program.cjs': `import('konverge').then(async ({ run, play, playbook, tasks }) => {
  const step = tasks('tell', async ({ note }) => note('hunter2-hunter2'));
  const book = playbook('site', ({ all }) => [play('Test', all, [step])]);
  const check = () => run(book, { inventory: 'hosts.ts', check: true });
  for (const { error, notes } of [...(await Promise.all([check(), check()])), await check()])
    console.log(error?.message ?? notes.at(-1).text);
});`,
};

async function runWithPlainNode(otherFiles = {}, args = ['program.cjs']) {
  const cwd = await tempDir();
  for (const folder of ['group_vars', 'node_modules']) mkdirSync(join(cwd, folder));
  symlinkSync(root, join(cwd, 'node_modules/konverge'));
  for (const [name, text] of Object.entries({ ...files, ...otherFiles })) writeFileSync(join(cwd, name), text);
  const env = { ...process.env, NODE_OPTIONS: '' };
  return execFileSync(process.execPath, args, { cwd, env, encoding: 'utf8' });
}

const maskedNotes = '•••••\n'.repeat(3);

test('a CommonJS program without tsx runs with a hosts.ts, and masks its secrets', async () => {
  expect(await runWithPlainNode()).toBe(maskedNotes);
});

const imported = {
  'values.ts': "export type Text = string; export const value: Text = 'hunter2-hunter2';",
  'typed.ts': "import { Text, value } from './values.ts'; export const password: Text = value;",
  'between.js': "export * from './typed.ts';",
  'data.json': '{ "password": "hunter2-hunter2" }',
};

test.each([
  ['an enum', "enum Passwords { Admin = 'hunter2-hunter2' } export const password = Passwords.Admin;"],
  ['a type among its imports', "import { Text, value } from './values.ts'; export const password: Text = value;"],
  ['a JavaScript import that leads to such a module', "export * from './between.js';"],
  ['a decorator', "@((each) => each) class Store {} export const password = 'hunter2-hunter2';"],
  ['an import that ends in .js', "export { value as password } from './values.js';"],
  ['an import of JSON', "import data from './data.json'; export const { password } = data;"],
  ['an import without an extension', "export { value as password } from './values';"],
])("a module of the inventory may have %s, which Node's type stripping refuses", async (_, source) => {
  expect(await runWithPlainNode({ ...imported, 'password.ts': source })).toBe(maskedNotes);
});

test('the inventory may be in a package without a type, which tsx would take for CommonJS', async () => {
  expect(await runWithPlainNode({ 'package.json': '{}' })).toBe(maskedNotes);
});

test('a playbook in JavaScript may have an inventory with an enum', async () => {
  const site = `import { main, play, playbook, tasks } from 'konverge';
await main(import.meta, playbook('site', ({ all }) => [play('Test', all, [tasks('nothing', async () => {})])]));`;
  const password = "enum Unused {} export const password = 'hunter2-hunter2';";
  expect(await runWithPlainNode({ 'site.js': site, 'password.ts': password }, ['site.js', '--list-hosts'])).toBe(
    'here\n',
  );
});

test('an import that is missing for tsx too is named', async () => {
  const output = await runWithPlainNode({ 'password.ts': "export { password } from './missing.ts';" });
  expect(output).toMatch(/hosts\.ts cannot be loaded: .*missing\.ts does not exist/);
});

test.each(['shared.js', 'shared.ts'])('the inventory shares the module %s with the program', async (name) => {
  const output = await runWithPlainNode({
    [name]: "console.log('evaluated');",
    'password.ts': `import './${name}'; enum Unused {} export const password = 'hunter2-hunter2';`,
    'program.cjs': `import('./${name}').then(() => { ${files['program.cjs']} });`,
  });
  expect(output).toBe(`evaluated\n${maskedNotes}`);
});

test('an inventory that throws a SyntaxError is evaluated once', async () => {
  const output = await runWithPlainNode({
    'password.ts': "console.log('evaluated'); export const password = JSON.parse('{');",
  });
  expect(output).toMatch(/^evaluated\n(.*hosts\.ts cannot be loaded: .*JSON.*\n){3}$/);
});
