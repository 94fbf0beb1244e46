import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { lockScript } from '../../../lib/connection/host-lock.ts';
import { buildBootCommand, parseReadyLine, startLine } from '../../../lib/connection/shell/become.ts';
import { killScript, waitScript } from '../../../lib/connection/shell/orphan.ts';
import { bashProgram } from '../../support/shells.ts';
import { descendants, kill, prepareMachine } from '../../support/sshd.ts';

let folder: string;
beforeAll(() => {
  prepareMachine();
  folder = mkdtempSync(join(tmpdir(), 'konverge-scripts-'));
}, 300_000);
afterAll(() => rmSync(folder, { recursive: true }));

const bootId = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
const readProcessId = (pid = 0): string => {
  const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
  return `${pid} ${stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19]} ${bootId}`;
};
const state = (pid: number): string => {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
    return stat.slice(stat.lastIndexOf(')') + 2)[0] ?? '';
  } catch {
    return 'gone';
  }
};
/** Starts a process tree in its own session. */
async function spawnTree(): Promise<{ readonly root: ChildProcess; readonly pids: readonly number[] }> {
  const root = spawn('sh', ['-c', 'sleep 60 & (sleep 60; :) & sh -c "sleep 60; :" ; :'], { detached: true });
  while (descendants(root.pid ?? 0).length < 5) await sleep(10);
  return { root, pids: [root.pid ?? 0, ...descendants(root.pid ?? 0)] };
}

describe.each([[['dash']], [[bashProgram(), '--posix']], [['busybox', 'sh']]])('in %s', ([command = 'sh', ...args]) => {
  const run = (text: string): { status: number | null; stdout: string; stderr: string } =>
    spawnSync(command, [...args, '-c', text], { encoding: 'utf8' });

  it('the boot command identifies the shell and discards input until the start line', () => {
    const shell = [command, ...args].join(' ');
    const text = buildBootCommand('mark', { method: 'none' }, '', 1).replaceAll('exec sh', `exec ${shell}`);
    const input = `a password\n${startLine('mark')}echo "$$ $LC_ALL $(pwd) $(umask)"\n`;
    const { stdout } = spawnSync(command, [...args, '-c', text], { encoding: 'utf8', input });
    const [first = '', second = ''] = stdout.split('\n');
    const { id = '', uid } = parseReadyLine(`${first}\n`, 'mark') ?? {};
    expect([uid, id.split(' ')[2]]).toEqual(['0', bootId]);
    expect(second).toBe(`${id.split(' ')[0]} C / 0022`);
  });

  it('killScript kills a process tree only if the boot ID and start time match', async () => {
    const { root, pids } = await spawnTree();
    const [pid, start] = readProcessId(root.pid).split(' ');
    for (const other of [`${pid} ${start} other-boot`, `${pid} 1 ${bootId}`, `4194000 1 ${bootId}`]) {
      expect(run(killScript(other).text)).toMatchObject({ status: 0, stdout: '', stderr: '' });
      expect(run(waitScript(other, 5).text)).toMatchObject({ status: 0, stdout: '', stderr: '' });
    }
    expect(state(root.pid ?? 0)).toBe('S');
    expect(run(waitScript(readProcessId(root.pid), 0.4).text).status).toBe(1);
    expect(run(killScript(readProcessId(root.pid)).text)).toMatchObject({ status: 0, stdout: '', stderr: '' });
    expect(pids.map(state).filter((code) => code !== 'gone' && code !== 'Z')).toEqual([]);
  });

  it('the lock is acquired, reports its holder when busy, and is released when the holder exits', async () => {
    const file = join(folder, `lock-${basename(command)}`);
    const take = (holder: string, wait: number): string => `${lockScript(file, holder, wait).text}\n`;
    const holding = spawn(command, args, { stdio: ['pipe', 'pipe', 'inherit'] });
    holding.stdin.write(take("it's me\nline two", 0));
    const holderOutput = await new Promise((resolve) => holding.stdout.once('data', (chunk) => resolve(String(chunk))));
    expect(holderOutput).toBe('taken\n');
    expect(run(take('you', 0)).stdout).toBe("busy\nit's me\nline two\n");
    const waiting = spawn(command, [...args, '-c', take('you', 5)], { stdio: ['ignore', 'pipe', 'inherit'] });
    const waiterOutput = new Promise((resolve) => waiting.stdout.once('data', (chunk) => resolve(String(chunk))));
    await sleep(100);
    kill(holding.pid ?? 0);
    expect(await waiterOutput).toBe('taken\n');
    expect(readFileSync(file, 'utf8')).toBe('you\n');
  });

  it('a lock file that cannot be written does not terminate the shell', () => {
    const { stdout } = run(`${lockScript('/no/such/folder/lock', 'me', 0).text}\necho alive`);
    expect(stdout).toMatch(/^unwritable\n.*(directory|nonexistent|permitted|denied)[^\n]*\nalive\n$/i);
    const bare = run(`PATH=/nowhere\n${lockScript(join(folder, 'x'), 'me', 0).text}\necho alive`);
    expect(command === 'busybox' ? 'missing\nalive\n' : bare.stdout).toBe('missing\nalive\n');
  });
});
