import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { z } from 'zod';
import { withFlags } from '../../../lib/cli/custom-flags.ts';
import { parseFlags } from '../../../lib/cli/flags.ts';
import { playbookCommand } from '../../../lib/cli/main.ts';
import { reportMistake } from '../../../lib/core/mistakes.ts';
import { defineInventory, groupVars, play, playbook, type RoleContext, tasks } from '../../../lib/index.ts';
import { runInProcess } from '../../support/in-process.ts';
import { tempDir } from '../../support/resource-harness.ts';

// The playbook's file is only compiled, and its steps are passed in. test/package runs whole projects.

type Body = (context: RoleContext, vars: { readonly shop: { readonly port: number } }) => Promise<unknown>;

async function createProject(settings: unknown, source = 'export const port: number = 80;') {
  const folder = await tempDir();
  const files = {
    'package.json': JSON.stringify({ type: 'module', konverge: settings }),
    'tsconfig.json': JSON.stringify({ compilerOptions: { lib: ['es5'], types: [] } }),
    'hosts.ts': 'export const { inventory } = globalThis as unknown as { inventory: unknown };',
    'site.ts': source,
    'group_vars/all.yaml': 'port: 80\n',
  };
  mkdirSync(join(folder, 'group_vars'));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const here = { address: '127.0.0.1', local: true, become: { method: 'none' } } as const;
  const vars = groupVars('group_vars', z.strictObject({ port: z.int(), release: z.string().optional() }));
  vi.stubGlobal('inventory', defineInventory({ vars, hosts: { here }, groups: {} }));
  const run = (args: readonly string[], body: Body = async () => undefined) => {
    const book = playbook('site', ({ all }) => [play('Test', all, [tasks('shop', body)])]);
    return runInProcess(playbookCommand(book), { folder, file: join(folder, 'site.ts'), args: ['-i', '.', ...args] });
  };
  return { folder, run };
}

const typo = "export const port: number = 'http';";
const typeError = "site.ts:1:14  Type 'string' is not assignable to type 'number'. (TS2322) [type-error]";
const mistake = {
  id: 'port',
  level: 1,
  at: 'roles/shop.ts:3',
  message: 'the port is text',
  fix: 'write a number',
} as const;

test('a strict project lists all mistakes, and is refused', async () => {
  const { run } = await createProject({ strict: true }, typo);
  expect(await run(['--validate'], async () => reportMistake(mistake))).toEqual({
    code: 3,
    stdout: '',
    stderr: `✖ 2 probable mistakes in a strict project; no host was contacted:
  ${typeError}
  roles/shop.ts:3  the port is text [port]
      fix: write a number
  fix:     correct them, or pass --no-strict to run anyway
`,
  });
});

test.each([
  [undefined, [], 0],
  [{ strict: false }, [], 0],
  [undefined, ['--strict'], 3],
  [{ strict: true }, ['--no-strict'], 0],
])('with the setting %j and the flags %j, a type error gives the exit code %i', async (settings, flags, code) => {
  vi.stubEnv('KONVERGE_TYPE_CHECK', undefined);
  const result = await (await createProject(settings, typo)).run(['--validate', ...flags]);
  expect(result).toMatchObject({
    code,
    stderr: expect.stringContaining(`${code === 0 ? 'note:' : ' '} ${typeError}\n`),
  });
});

test.each([
  [{ stirct: true }, [], 0, 'has no setting konverge.stirct'],
  [{ strict: 2, newer: true }, [], 0, 'has no setting konverge.newer'],
  [{ strict: 2, accept: 'empty-group' }, [], 3, 'konverge.accept is not a list'],
  [{ accept: 'empty-group' }, [], 0, 'konverge.accept is not a list'],
  [{ strict: '2' }, [], 3, 'konverge.strict is not a whole number'],
  [{ strict: '2' }, ['--no-strict'], 0, 'konverge.strict is not a whole number'],
  [{ strict: 'false' }, [], 0, 'konverge.strict is not a whole number'],
  ['strict', [], 3, 'the field konverge is not an object'],
])('the settings %j with %j exit with %i', async (settings, flags, code, text) => {
  const { run } = await createProject(settings);
  expect(await run(['--validate', ...flags])).toMatchObject({ code, stderr: expect.stringContaining(text) });
});

test('an unknown setting leaves the others in force', async () => {
  const { run } = await createProject({ strict: 1, accept: ['type-error'], newer: true }, typo);
  expect(await run(['--validate'], async () => reportMistake(mistake))).toMatchObject({
    code: 3,
    stderr: expect.stringContaining('1 probable mistake in a strict project'),
  });
});

test('a strict project without tsconfig.json is valid, with one note', async () => {
  const { folder, run } = await createProject({ strict: true }, typo);
  rmSync(join(folder, 'tsconfig.json'));
  expect(await run(['--validate'])).toMatchObject({
    code: 0,
    stderr: expect.stringMatching(/^note: types were not checked: .*\n$/),
  });
});

test('a type error is printed beside the error that it may have caused', async () => {
  const { code, stderr } = await (await createProject({ strict: true }, typo)).run(
    ['--validate'],
    async (_, vars) => vars.shop.port,
  );
  expect(code).toBe(3);
  expect(stderr).toMatch(/^note: site\.ts:1:14 .*\n✖ here · shop: Cannot read properties of undefined/);
});

test('a listing checks no types', async () => {
  expect(await (await createProject({ strict: true }, typo)).run(['--list-hosts'])).toEqual({
    code: 0,
    stdout: 'here\n',
    stderr: '',
  });
});

test("a playbook's own flag --strict does not make the run strict", () => {
  const { specs } = withFlags({ flags: z.object({ strict: z.boolean() }), book: () => playbook('own', () => []) });
  expect(parseFlags(['--strict'], specs)).toMatchObject({ strict: undefined, custom: { strict: true } });
});

test('the fix for a number in -e survives the shell', async () => {
  const { run } = await createProject(undefined);
  expect((await run(['--validate', '-e', 'release=2'])).stderr).toContain(
    `fix: quote it twice, because the shell removes one pair: -e 'release="2"'`,
  );
  expect(await run(['--validate', '-e', 'release="2"'])).toMatchObject({ code: 0 });
});
