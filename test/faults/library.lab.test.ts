/* evidence
needs: own hosts
keepsDefaultCluster: true
covers: [lib/cli/run.ts, lib/core/run.ts]
proves:
  Several runs in one program, from the packed package: hosts without a cluster
*/

import { execFileSync, spawnSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { lab, ssh } from '../e2e/site.ts';
import { hostEntry } from '../lab/host-entry.ts';
import { install, pack } from '../lab/quick-start.ts';

const hosts = ['en15', 'en16'] as const;
const entries = hosts.map((name) => ({ address: hostEntry(name).address, ssh: hostEntry(name).ssh }));
const folder = mkdtempSync(join(tmpdir(), 'konverge-library-'));
const start = (program: string, ...args: string[]) =>
  spawnSync(program, args, { cwd: folder, encoding: 'utf8', timeout: 600_000 });

beforeAll(() => {
  lab('reset', ...hosts);
  install(folder, process.env['KONVERGE_LAB_SOURCE'] ?? pack(folder));
  execFileSync('npx', ['konverge', 'init', '--plain', '.'], { cwd: folder });
  return () => {
    lab('stop', ...hosts);
    rmSync(folder, { recursive: true });
  };
});

function createProject(name: string, entry: unknown, seconds: number) {
  mkdirSync(join(folder, name, 'group_vars'), { recursive: true });
  const files = {
    'package.json': JSON.stringify({ type: 'module', konverge: { accept: [`accepted-by-${name}`] } }),
    'hosts.ts': `import { defineInventory, groupVars, z } from 'konverge';
export const inventory = defineInventory({ vars: groupVars('group_vars', z.object({})), hosts: { ${name}: ${JSON.stringify(entry)} }, groups: {} });`,
    'site.ts': `import { command, play, playbook, sh, tasks } from 'konverge';
const work = tasks('work', async ({ ensure, note }) => {
  for (const id of ['accepted-by-a', 'accepted-by-b']) note('from ${name}', { id });
  await ensure(command('work', { unless: sh\`test -e /done\`, run: sh\`echo started; sleep ${seconds}; touch /done\` }));
});
export const site = playbook('${name}', ({ all }) => [play('Work', all, [work])]);`,
  };
  for (const [file, text] of Object.entries(files)) writeFileSync(join(folder, name, file), text);
}

it("the manual's script compiles, and configures the machines that a stub of a cloud returns", () => {
  const [, script = ''] = /```ts\n([^]*?)```/.exec(readFileSync('docs/extending/programs.md', 'utf8')) ?? [];
  writeFileSync(join(folder, 'provision.ts'), script);
  const [first, second] = entries.map((entry) => JSON.stringify(entry));
  writeFileSync(
    join(folder, 'cloud.ts'),
    `export const createMachine = async (name: string) => name === 'app1' ? ${first} : ${second};`,
  );
  expect(start('npx', 'tsc', '--listFiles')).toMatchObject({
    status: 0,
    stdout: expect.stringContaining('provision.ts'),
  });
  expect(start('npx', 'tsx', 'provision.ts', '--port', '3000')).toMatchObject({ status: 0, stderr: '' });
  expect(hosts.map((host) => /app\d/.exec(ssh(host, 'cat /etc/motd'))?.[0])).toEqual(['app1', 'app2']);
});

it('one process runs two projects at once, aborts one, repeats the other 200 times, and ends by itself', () => {
  createProject('a', entries[0], 900);
  createProject('b', entries[1], 10);
  copyFileSync(join(import.meta.dirname, 'library/program.ts'), join(folder, 'program.ts'));
  const { status, stdout, stderr } = start(process.execPath, '--expose-gc', '--import', 'tsx', 'program.ts');
  expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
  const { aborted, completed, passed, samples } = JSON.parse(stdout);
  process.stdout.write(`after every 50 runs: ${JSON.stringify(samples)}\n`);
  expect(aborted).toMatchObject({ exitCode: 130, changes: [], notes: [{ id: 'accepted-by-b', text: 'from a' }] });
  expect(completed).toMatchObject({
    exitCode: 0,
    changes: [{ host: 'b' }],
    notes: [{ id: 'accepted-by-a', text: 'from b' }],
  });
  expect(ssh(hosts[0], 'ps -eo args')).not.toContain('sleep 900');
  expect(passed).toBe(200);
  const [, middle, , last] = samples;
  expect(last).toMatchObject({ files: middle.files, handles: middle.handles });
  // The engine's compiled code still grows a little.
  expect(last.heapUsed - middle.heapUsed).toBeLessThan(1_000_000);
});
