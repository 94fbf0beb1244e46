import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { playbookCommand } from '../../../lib/cli/main.ts';
import { konvergeVersion } from '../../../lib/core/package-version.ts';
import {
  type Change,
  defineInventory,
  groupVars,
  play,
  playbook,
  type Resource,
  sh,
  tasks,
  z,
} from '../../../lib/index.ts';
import { expiryPath } from '../../../lib/resources/accounts/user-absent.ts';
import { runInProcess } from '../../support/in-process.ts';
import { tempDir } from '../../support/resource-harness.ts';

type Changes = Readonly<Record<string, readonly Change[]>>;

/** Saves a plan as the given release, applies it while the resources report `current`, and lists those that changed. */
async function applySavedPlan(version: string, planned: Changes, current: Changes) {
  const folder = await tempDir();
  const plan = join(folder, 'plan.json');
  mkdirSync(join(folder, 'group_vars'));
  writeFileSync(join(folder, 'group_vars/all.yaml'), '{}');
  writeFileSync(join(folder, 'hosts.ts'), 'export const { inventory } = globalThis;');
  const here = { address: '127.0.0.1', local: true, become: { method: 'none' } } as const;
  const vars = groupVars('group_vars', z.strictObject({}));
  vi.stubGlobal('inventory', defineInventory({ vars, hosts: { here }, groups: {} }));
  const applied: string[] = [];
  const toResource = ([id, changes]: [string, readonly Change[]]): Resource<undefined> => ({
    kind: id === 'openssl' ? 'pkg' : 'sample',
    id,
    probe: { script: sh`:`, parse: () => undefined },
    diff: () => (applied.includes(id) ? [] : changes),
    apply: async () => void applied.push(id),
  });
  const run = (changes: Changes, ...args: string[]) => {
    const role = tasks('shop', ({ ensure }) => ensure(Object.entries(changes).map(toResource)));
    const book = playbook('site', ({ all }) => [play('Test', all, [role])]);
    return runInProcess(playbookCommand(book), { folder, file: join(folder, 'site.ts'), args: ['-i', '.', ...args] });
  };
  await run(planned, '--check', '--out', plan);
  writeFileSync(plan, JSON.stringify({ ...JSON.parse(readFileSync(plan, 'utf8')), konverge: version }));
  return { code: (await run(current, '--plan', plan)).code, applied };
}

const content = { path: 'content', from: 'a', to: 'b' };
const detail = { path: 'time sources', from: 'old', to: 'new', isDetail: true };
const mark = { path: 'mark openssl as manually installed', isDetail: true };
const install = { path: 'install openssl' };
const expiry = { path: expiryPath };
const user = { path: 'remove user (uid 900)' };
const home = { path: 'remove /home/al' };

test.each<[string, string, Changes, Changes, string[]]>([
  ['a possible expiry', '0.16.1', { al: [user, home] }, { al: [expiry, user, home] }, ['al']],
  ['a possible removal', '0.18.2', { al: [expiry] }, { al: [expiry, user, home] }, ['al']],
  ['a home that it does not list', '0.16.1', { al: [user] }, { al: [expiry, user, home] }, []],
  ['new details', '0.15.1', { file: [content] }, { copy: [detail], file: [content, detail] }, ['copy', 'file']],
  ['the same details', '0.16.0', { file: [content, detail] }, { file: [content, detail] }, ['file']],
  ['other details', '0.16.0', { file: [content, detail] }, { file: [content, { ...detail, from: 'x' }] }, []],
  ['a mark that is gone', '0.20.1', { openssl: [mark], file: [content] }, { file: [content] }, ['file']],
  ['the same mark', '0.20.1', { openssl: [mark] }, { openssl: [mark] }, ['openssl']],
  ['an installation in place of a mark', '0.20.1', { openssl: [mark] }, { openssl: [install] }, []],
  ['a mark in place of an installation', '0.20.1', { openssl: [install] }, { openssl: [mark] }, []],
  ['a further change', '0.15.1', { file: [content] }, { file: [content, { path: 'mode' }] }, []],
  ['details that its own release did not see', konvergeVersion, { file: [content] }, { file: [content, detail] }, []],
])('a plan meets %s', async (_, version, planned, current, applied) => {
  expect(await applySavedPlan(version, planned, current)).toEqual({ code: applied.length > 0 ? 0 : 2, applied });
});
