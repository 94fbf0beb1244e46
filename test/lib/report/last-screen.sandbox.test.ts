import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { root } from '../../architecture/imports.ts';
import { repository } from '../../docs/pages.ts';
import { spawnInTerminal } from '../../support/pseudo-terminal.ts';
import { renderLastScreen } from '../../support/terminal-emulator.ts';

// Runs konverge in a pseudo-terminal and reads the screen of xterm.js. The playbook has the plays and role names of
// `site`, with stubs as their bodies. The five hosts are this machine, so every run is a dry run or is refused.

const size = { columns: 120, rows: 40 };
const program = join(root, 'dist/program.js');
const hosts = ['cp1', 'cp2', 'cp3', 'worker1', 'worker2'];

const inventory = `import { defineInventory, groupVars, z } from 'konverge';
export const inventory = defineInventory({
  vars: groupVars('group_vars', z.object({ failOn: z.array(z.string()) })),
  hosts: Object.fromEntries(${JSON.stringify(hosts)}.map((name, i) => [name, { address: '127.0.0.' + (i + 1), local: true }])),
  groups: {},
});`;

const playbook = (plays: unknown) => `import { main, play, playbook, sh, sysctls, tasks } from 'konverge';
const stub = (name) => tasks(name, async ({ ensure, read, host }, { failOn }) => {
  if (name === 'sysctl') await ensure(sysctls('90-last-screen.conf', { 'vm.max_map_count': 524289 }));
  if (name === 'containerd' && failOn.includes(host.name))
    await read({ script: sh\`seq -f "log of \${host.name} %g" 15 >&2; echo "error: disk of \${host.name}" >&2; exit 1\`, parse: String });
});
const check = async ({ hosts }) => [{ host: hosts[0].name, message: 'belongs to another cluster', fix: 'remove it' }];
await main(import.meta, playbook('site', ({ all }) => ${JSON.stringify(plays)}.map(({ title, roles }) => play(title, all, roles.map(stub))),
  process.env.GUARD ? { guard: { check } } : {}));`;

let folder = '';

beforeAll(() => {
  const listing = execFileSync(process.execPath, [program, 'site', '--list-tasks'], {
    cwd: root,
    encoding: 'utf8',
    stdio: 'pipe',
  });
  const plays = listing
    .split(/^ +\d+\. /m)
    .slice(1)
    .map((text) => ({
      title: text.split('\n', 1)[0],
      roles: [...text.matchAll(/^ {4}(\S+) +\[/gm)].map(([, role]) => role),
    }));
  expect(plays.length).toBeGreaterThan(12);
  expect(plays.flatMap(({ roles }) => roles).length).toBeGreaterThan(30);
  const files = { 'hosts.ts': inventory, 'playbooks/site.ts': playbook(plays), 'group_vars/all.yaml': 'failOn: []\n' };
  folder = repository(new Map(Object.entries(files)));
});

afterAll(() => rmSync(folder, { recursive: true, force: true }));

async function site(flags: readonly string[], env = {}) {
  const terminal = spawnInTerminal([process.execPath, program, 'site', ...flags], {
    cwd: folder,
    size,
    env: { ...process.env, ...env },
  });
  const code = await terminal.ended;
  return { code, screen: await renderLastScreen(`${terminal.screen()}$ `, size) };
}

test('one changed sysctl on five hosts is on the last screen, once', async () => {
  const { code, screen } = await site(['--check']);
  expect(code, screen).toBe(0);
  expect(screen.split('524289'), screen).toHaveLength(2);
  expect(screen).toMatch(/^cp1, cp2, cp3, worker1, worker2 · sysctl\n {2}± sysctls .*vm\.max_map_count/m);
  // Nothing has scrolled away, and the plays without a change have left no line.
  expect(screen).toContain('site: 5 hosts, dry run');
  expect(screen).not.toContain('Run preflight checks');
});

test('the first error of five long ones is on the last screen, once', async () => {
  // With one fork, cp1 fails first.
  const { code, screen } = await site(['--check', '--forks=1', '-e', `failOn=[${hosts.join(',')}]`]);
  expect(code, screen).toBe(2);
  expect(screen.match(/^✖ cp1 · containerd.*disk of cp1/gm), screen).toHaveLength(1);
  expect(screen).not.toContain('--limit');
});

test('a single error is on the last screen in full, with the --limit that retries it', async () => {
  const { screen } = await site(['--check', '-e', 'failOn=[worker2]']);
  expect(screen.match(/^✖ worker2 · containerd/gm), screen).toHaveLength(1);
  expect(screen).toContain('log of worker2 1\n');
  expect(screen).toContain("retry with --limit 'worker2'");
});

test('a run that the guard refuses suggests neither --limit nor --resume', async () => {
  const { code, screen } = await site([], { GUARD: '1' });
  expect(code, screen).toBe(2);
  expect(screen).toContain('✖ cp1: belongs to another cluster');
  expect(screen).not.toMatch(/--limit|--resume/);
});
