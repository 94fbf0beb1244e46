// The CPU time of a playbook with thousands of `file` resources, on the controller and on the host.
import { execFile } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test, vi } from 'vitest';
import { installIn } from '../support/install-package.ts';
import { withOwnState } from '../support/own-state.ts';
import { tempDir } from '../support/resource-harness.ts';
import { descendants, prepareMachine, type Sshd, startSshd } from '../support/sshd.ts';
import { root } from './comparison.ts';
import { repeat } from './start/pairs.ts';

const [few, many] = [500, 5000];
const maxRatio = 12;

const inventory = ({ port, key, knownHosts }: Sshd): string => `import { writeFileSync } from 'node:fs';
import { defineInventory, groupVars, z } from 'konverge';
export const inventory = defineInventory({
  vars: groupVars('group_vars', z.looseObject({})),
  hosts: { web1: { address: '127.0.0.1', ssh: ${JSON.stringify({ user: 'root', port, identity: key, knownHosts })} } },
  groups: {},
});
process.on('exit', () => writeFileSync('cpu', String((process.cpuUsage().user + process.cpuUsage().system) / 1000)));
`;

const playbook = (
  folder: string,
  count: number,
): string => `import { file, main, play, playbook, tasks } from 'konverge';
const content = (i) => \`\${process.env.CONTENT} \${i}\\n\`;
const files = tasks('files', ({ ensure }) =>
  ensure(Array.from({ length: ${count} }, (_, i) => file(\`${folder}/\${i}.conf\`, { content: content(i) }))),
);
export const site = playbook('site', ({ all }) => [play('Configure', all, [files])]);
await main(import.meta, site);
`;

/** The time of the server's ended sessions in milliseconds: cutime and cstime in proc_pid_stat(5). */
async function readHostCpu(sshd: Sshd): Promise<number> {
  await vi.waitUntil(() => descendants(sshd.pid).length === 1, { timeout: 30_000 });
  const [listener] = descendants(sshd.pid);
  const fields = readFileSync(`/proc/${listener}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? [];
  return 10 * (Number(fields[13]) + Number(fields[14]));
}

/** Returns the cost of each kind of run on a new host. */
async function measure(count: number) {
  // As the first process of a PID namespace, sshd also gets the time of a shell that outlives its session.
  const sshd = await startSshd({ wrap: ['unshare', '--pid', '--fork', '--mount-proc', ...withOwnState] });
  onTestFinished(() => sshd.remove());
  // Not in /tmp, where other users can write. Such paths are probed one by one.
  const folder = mkdtempSync('/var/cache/konverge-bench-');
  onTestFinished(() => rmSync(folder, { recursive: true }));
  chmodSync(folder, 0o755);

  const project = await tempDir();
  installIn(project);
  for (const name of ['playbooks', 'group_vars']) mkdirSync(join(project, name));
  writeFileSync(join(project, 'package.json'), JSON.stringify({ type: 'module', konverge: { id: 'bench' } }));
  writeFileSync(join(project, 'hosts.ts'), inventory(sshd));
  writeFileSync(join(project, 'playbooks/site.ts'), playbook(folder, count));

  async function run(content: string, changes: number, ...flags: readonly string[]) {
    const before = await readHostCpu(sshd);
    const { stdout } = await promisify(execFile)(process.execPath, [join(root, 'dist/program.js'), 'site', ...flags], {
      cwd: project,
      env: { ...process.env, CONTENT: content },
      maxBuffer: 2 ** 28,
    });
    expect(stdout).toMatch(new RegExp(`^web1 +${count - changes} +${changes} `, 'm'));
    return { controller: Number(readFileSync(join(project, 'cpu'), 'utf8')), host: (await readHostCpu(sshd)) - before };
  }

  /** Other load on the machine only adds time. */
  async function bestOfThree(...args: Parameters<typeof run>) {
    const costs = await repeat(3, () => run(...args));
    return {
      controller: Math.min(...costs.map(({ controller }) => controller)),
      host: Math.min(...costs.map(({ host }) => host)),
    };
  }

  const onNewHost = await bestOfThree('old', count, '--check');
  for (let i = 0; i < count; i++) writeFileSync(`${folder}/${i}.conf`, `old ${i}\n`, { mode: 0o644 });
  // The first run also writes the playbook's record.
  await run('old', 0);
  return {
    'a dry run on a new host': onNewHost,
    'a run without changes': await bestOfThree('old', 0),
    'a dry run after an edit of every file': await bestOfThree('new', count, '--check'),
  };
}

test(`${many} files take at most ${maxRatio} times the CPU time of ${few}`, { timeout: 900_000 }, async () => {
  prepareMachine();
  const [small, large] = [await measure(few), await measure(many)];

  for (const [title, cost] of Object.entries(large)) {
    for (const side of ['controller', 'host']) {
      const [base, ms] = [small[title][side], cost[side]];
      const line = `${title}, ${side}: ${Math.round(base)} ms and ${Math.round(ms)} ms, ratio ${(ms / base).toFixed(1)}`;
      process.stdout.write(`${line}\n`);
      expect.soft(ms / base, line).toBeLessThanOrEqual(maxRatio);
    }
  }
});
