import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test, vi } from 'vitest';
import { z } from 'zod';
import { withFlags } from '../../../lib/cli/custom-flags.ts';
import { parseFlags } from '../../../lib/cli/flags.ts';
import { playbookCommand } from '../../../lib/cli/main.ts';
import { reportFault } from '../../../lib/core/faults.ts';
import { defineInventory, groupVars, play, playbook, type RoleContext, tasks } from '../../../lib/index.ts';
import { runInProcess } from '../../support/in-process.ts';
import { tempDir } from '../../support/resource-harness.ts';

// The playbook's file is only compiled, and its steps are passed in. test/package runs whole projects.

type Body = (context: RoleContext, vars: { readonly shop: { readonly port: number } }) => Promise<unknown>;

beforeEach(() => void vi.stubEnv('KONVERGE_TYPE_CHECK', undefined));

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
const fault = {
  id: 'port',
  at: 'roles/shop.ts:3',
  message: 'the port is text',
  fix: 'write a number',
} as const;

test('a project lists all its faults, and is refused', async () => {
  const { run } = await createProject(undefined, typo);
  expect(await run(['--validate'], async () => reportFault(fault))).toEqual({
    code: 3,
    stdout: '',
    stderr: `✖ 2 faults in the project; no host was contacted:
  ${typeError}
  roles/shop.ts:3  the port is text [port]
      fix: write a number
  fix:     correct them; if you intend one, add its id to konverge.accept in package.json
`,
  });
});

test.each([
  [{ strict: false }, []],
  [undefined, ['--strict']],
  [undefined, ['--no-strict']],
])('with the setting %j and the flags %j, a type error fails --validate', async (settings, flags) => {
  const result = await (await createProject(settings, typo)).run(['--validate', ...flags]);
  expect(result).toMatchObject({ code: 3, stderr: expect.stringContaining(`  ${typeError}\n`) });
});

test('KONVERGE_TYPE_CHECK=0 skips the type check', async () => {
  vi.stubEnv('KONVERGE_TYPE_CHECK', '0');
  expect(await (await createProject(undefined, typo)).run(['--validate', '--strict'])).toMatchObject({ code: 0 });
});

test.each([
  [{ strict: 5 }, 0, 'has no setting konverge.strict, and ignores it [project-settings]'],
  [{ newer: true }, 0, 'has no setting konverge.newer'],
  [{ accept: 'empty-group' }, 3, 'konverge.accept is not a list'],
  [{ id: '' }, 3, 'konverge.id is not a name'],
  ['strict', 3, 'the field konverge is not an object'],
])('the settings %j exit with %i', async (settings, code, text) => {
  const { run } = await createProject(settings);
  expect(await run(['--validate'])).toMatchObject({ code, stderr: expect.stringContaining(text) });
});

test('an unknown setting leaves the others in force', async () => {
  const { run } = await createProject({ accept: ['type-error'], newer: true }, typo);
  expect(await run(['--validate'], async () => reportFault(fault))).toMatchObject({
    code: 3,
    stderr: expect.stringContaining('1 fault in the project'),
  });
});

test.each([
  [typo, 3],
  ['export const double = (n) => n * 2;\nexport const name: string = null;', 0],
  ["export const upload = (body: Buffer) => fetch('http://localhost', { method: 'PUT', body });", 0],
  // Correct with `strict`. Without it, the union is not narrowed.
  [
    'export const f = (r: { ok: true } | { ok: false; error: string }) => (r.ok ? "" : r.error);\nexport const g = (n) => n;',
    0,
  ],
])('without a tsconfig.json, %j exits with %i', async (source, code) => {
  const { folder, run } = await createProject(undefined, source);
  rmSync(join(folder, 'tsconfig.json'));
  const result = await run(['--validate']);
  expect(result.code).toBe(code);
  expect(result.stderr).toMatch(code === 0 ? /^$/ : typeError);
});

test('a type error is printed beside the error that it may have caused', async () => {
  const { code, stderr } = await (await createProject(undefined, typo)).run(
    ['--validate'],
    async (_, vars) => vars.shop.port,
  );
  expect(code).toBe(3);
  expect(stderr).toMatch(/^note: site\.ts:1:14 .*\n✖ here · shop: Cannot read properties of undefined/);
});

test('a listing checks no types', async () => {
  expect(await (await createProject(undefined, typo)).run(['--list-hosts'])).toEqual({
    code: 0,
    stdout: 'here\n',
    stderr: '',
  });
});

test("a playbook's own flag --no-strict does not loosen the run", () => {
  const { specs } = withFlags({ flags: z.object({ 'no-strict': z.boolean() }), book: () => playbook('own', () => []) });
  expect(parseFlags(['--no-strict'], specs)).toMatchObject({ isStrict: true, custom: { 'no-strict': true } });
});

test('the fix for a number in -e survives the shell', async () => {
  const { run } = await createProject(undefined);
  expect((await run(['--validate', '-e', 'release=2'])).stderr).toContain(
    `fix: quote it twice, because the shell removes one pair: -e 'release="2"'`,
  );
  expect(await run(['--validate', '-e', 'release="2"'])).toMatchObject({ code: 0 });
});
