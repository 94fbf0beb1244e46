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
  type ResourceTraits,
  type Step,
  sh,
  tasks,
  z,
} from '../../../lib/index.ts';
import { planned as placeholder, withinSummary } from '../../../lib/internal.ts';
import { expiryPath } from '../../../lib/resources/accounts/user-absent.ts';
import { runInProcess } from '../../support/in-process.ts';
import { tempDir } from '../../support/resource-harness.ts';

type Changes = Readonly<Record<string, readonly Change[]>>;

/** Returns the path for a plan, and a function that runs one step on this machine. */
async function createProject() {
  const folder = await tempDir();
  const plan = join(folder, 'plan.json');
  mkdirSync(join(folder, 'group_vars'));
  writeFileSync(join(folder, 'group_vars/all.yaml'), '{}');
  writeFileSync(join(folder, 'hosts.ts'), 'export const { inventory } = globalThis;');
  const here = { address: '127.0.0.1', local: true, become: { method: 'none' } } as const;
  const vars = groupVars('group_vars', z.strictObject({}));
  vi.stubGlobal('inventory', defineInventory({ vars, hosts: { here }, groups: {} }));
  const runStep = (step: Step, ...args: string[]) => {
    const book = playbook('site', ({ all }) => [play('Test', all, [step])]);
    return runInProcess(playbookCommand(book), { folder, file: join(folder, 'site.ts'), args: ['-i', '.', ...args] });
  };
  return { plan, runStep };
}

/** Saves a plan as the given release, applies it while the resources report `current`, and lists those that changed. */
async function applySavedPlan(version: string, planned: Changes, current: Changes) {
  const { plan, runStep } = await createProject();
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
    return runStep(role, ...args);
  };
  await run(planned, '--check', '--out', plan);
  writeFileSync(plan, JSON.stringify({ ...JSON.parse(readFileSync(plan, 'utf8')), konverge: version }));
  return { code: (await run(current, '--plan', plan)).code, applied };
}

const content = { path: 'content', from: 'a', to: 'b' };
const detail = { path: 'time sources', from: 'old', to: 'new', isDetail: true };
const mark = { path: 'mark openssl as manually installed', isDetail: true };
const install = { path: 'install openssl' };
const size = { path: 'database', from: '300 MiB', isMeasured: true };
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
  ['another measurement', konvergeVersion, { etcd: [size] }, { etcd: [{ ...size, from: '301 MiB' }] }, ['etcd']],
  ['a further change', '0.15.1', { file: [content] }, { file: [content, { path: 'mode' }] }, []],
  ['details that its own release did not see', konvergeVersion, { file: [content] }, { file: [content, detail] }, []],
])('a plan meets %s', async (_, version, planned, current, applied) => {
  expect(await applySavedPlan(version, planned, current)).toEqual({ code: applied.length > 0 ? 0 : 2, applied });
});

/** A resource that differs once `applied` has its `cause`, or from the start if it has none. */
const following = (id: string, applied: string[], traits: ResourceTraits, cause?: string): Resource<undefined> => ({
  kind: 'sample',
  id,
  traits,
  probe: { script: sh`:`, parse: () => undefined },
  diff: () => (applied.includes(id) || (cause !== undefined && !applied.includes(cause)) ? [] : [{ path: 'write' }]),
  apply: async () => void applied.push(id),
});

async function saveAndApply(step: Step): Promise<number | undefined> {
  const { plan, runStep } = await createProject();
  await runStep(step, '--check', '--out', plan);
  return (await runStep(step, '--plan', plan)).code;
}

test.each([
  ['/etc/admin.conf', 0, ['renewal', 'copy']],
  ['/etc/other.conf', 2, ['renewal']],
])('a plan that rewrites %s lists a copy only of that file', async (path, code, expected) => {
  const applied: string[] = [];
  const step = tasks('shop', async ({ ensure }) => {
    await ensure(following('renewal', applied, { rewrites: [path] }));
    await ensure(following('copy', applied, { inputs: ['/etc/admin.conf'] }, 'renewal'));
  });
  expect([await saveAndApply(step), applied]).toEqual([code, expected]);
});

test.each([
  ['trust', ['inside']],
  ['other', []],
])('a plan that lists the summary %s allows only the changes within it', async (id, expected) => {
  const applied: string[] = [];
  const step = tasks('shop', async ({ check, ensure }) => {
    if (check) {
      await ensure(placeholder('rotation', id, [{ path: 'trust the new CA' }]));
      return;
    }
    await withinSummary({ kind: 'rotation', id: 'trust' }, () => ensure(following('inside', applied, {})));
    await ensure(following('outside', applied, {}));
  });
  expect([await saveAndApply(step), applied]).toEqual([2, expected]);
});
