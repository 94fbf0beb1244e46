import { rmSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { sh } from '../../lib/index.ts';
import { runOn } from '../support/resource-harness.ts';
import { sandbox } from '../support/sandbox.ts';
import { filesOf, page, repository } from './pages.ts';

// One sandbox is both the primary and the replica, which use different files.

const hosts = `import { defineInventory, groupVars, z } from 'konverge';
export const inventory = defineInventory({
  vars: groupVars('group_vars', z.strictObject({})),
  hosts: { db1: { address: '127.0.0.1', local: true } },
  groups: {},
});`;

const site = `import { main, play, playbook } from 'konverge';
import { admins } from '../roles/admins.ts';
import { primary, replica } from '../roles/replication.ts';
await main(import.meta, playbook('site', ({ all }) => [
  play('Primary', all, [admins(JSON.parse(process.env.ADMINS)), primary()]),
  play('Replica', all, [replica({ source: 'db1' })]),
]));`;

test('a plan for new hosts copies the generated value, and only a former admin is removed', async () => {
  const project = { 'hosts.ts': hosts, 'playbooks/site.ts': site, 'group_vars/all.yaml': '{}' };
  const folder = repository(new Map([...Object.entries(project), ...filesOf(page('extending/recipes.md'))]));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const host = await sandbox({ folders: ['/home', '/run'] });
  const run = async (admins: object, ...flags: readonly string[]) => {
    // The leftovers of a name that has only left the list are drift.
    const expected = flags.includes('--exit-code') ? 5 : 0;
    const program = [process.execPath, 'node_modules/konverge/dist/program.js', 'site', ...flags];
    const script = sh`cd ${folder} && KONVERGE_TYPE_CHECK=0 ADMINS=${JSON.stringify(admins)} ${program} 2>&1`;
    const { code, stdout } = await runOn('dash', script, host.environment);
    expect({ code, output: String(stdout) }).toEqual({ code: expected, output: expect.any(String) });
  };
  const listAdmins = async () =>
    String((await runOn('dash', sh`cd /etc/sudoers.d; ls admin-*; id -un ann bob`, host.environment)).stdout);

  await run({ current: ['ann', 'bob'] }, '--check', '--out', 'plan.json');
  await run({ current: ['ann', 'bob'] }, '--plan', 'plan.json');
  const password = await host.get('/etc/replication.password');
  expect(password).toMatch(/^\S{32}$/);
  expect(await host.get('/etc/primary.password')).toBe(password);

  await run({ current: ['ann'] }, '--check', '--exit-code');
  expect(await listAdmins()).toBe('admin-ann\nadmin-bob\nann\nbob\n');
  await run({ current: ['ann'], former: ['bob'] });
  expect(await listAdmins()).toBe('admin-ann\nann\n');
});
