import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { execCommand } from '../../../commands/exec/command.ts';
import { callCommand, createLoopbackInventory, execPlaybook, spawnPlaybook } from '../../support/loopback.ts';
import { freePort, isRunning, prepareMachine, type Sshd, startSshd, users } from '../../support/sshd.ts';

let first: Sshd;
let second: Sshd;
let inventory: ReturnType<typeof createLoopbackInventory>;

// worker-1 and w2 log in as root on one port, and w3 uses sudo on another. The port of `dead` is closed.
beforeAll(async () => {
  prepareMachine();
  [first, second] = await Promise.all([startSshd(), startSshd()]);
  const sshSettings = ({ port, key, knownHosts }: Sshd) => ({ port, identity: key, knownHosts });
  inventory = createLoopbackInventory([
    { name: 'worker-1', groups: ['workers', 'healthy'], user: 'root', ...sshSettings(first) },
    { name: 'w2', groups: ['workers', 'healthy'], user: 'root', ...sshSettings(first) },
    { name: 'w3', groups: ['healthy'], user: users.trusted, ...sshSettings(second) },
    { name: 'dead', groups: ['workers'], user: 'root', ...sshSettings(first), port: await freePort() },
  ]);
}, 300_000);
afterAll(async () => {
  inventory.remove();
  await Promise.all([first.remove(), second.remove()]);
});

const exec = (...args: readonly string[]) => callCommand(execCommand(), ['-i', inventory.file, ...args]);
/** Runs exec as a separate process. */
const execAsProcess = (...args: readonly string[]) => execPlaybook('exec.ts', ['-i', inventory.file, ...args]);
const sorted = (text: string): readonly string[] => text.trimEnd().split('\n').toSorted();
const printLoginUser = 'echo ${SUDO_USER:-direct}';

describe('exec', () => {
  it('runs the command on every host, prefixes lines with the host, and preserves arguments', async () => {
    const { code, stdout, stderr } = await execAsProcess(
      '--limit',
      'healthy',
      '--',
      'printf',
      '%s\\n',
      'a  b',
      "$HOME 'x'",
    );
    expect(sorted(stdout)).toEqual(
      ['w2      ', 'w3      ', 'worker-1'].flatMap((host) => [`${host} | $HOME 'x'`, `${host} | a  b`]),
    );
    expect(stderr).toMatch(/^3 hosts, exit 0 everywhere, in [\d.]+ m?s\.\n$/);
    expect(code).toBe(0);
  });

  it('runs a single argument as a shell line, marks stderr, and lists exit codes', async () => {
    const line = '-x 2>/dev/null; id -un; cat; echo odd >&2; [ -z "$SUDO_USER" ] || exit 7';
    const { code, stdout, stderr } = await exec('-l', 'healthy', '--', line);
    expect(sorted(stdout)).toEqual(
      ['w2      ', 'w3      ', 'worker-1'].flatMap((host) => [`${host} ! odd`, `${host} | root`]),
    );
    expect(stderr).toMatch(
      /^exit 0 {2}worker-1, w2\nexit 7 {2}w3\n1 of 3 hosts failed, in .* retry with --limit 'w3'\n$/,
    );
    expect(code).toBe(2);
  });

  it('reports an unreachable host and continues with the others', async () => {
    const { code, stdout, stderr } = await exec('--fold', '--', printLoginUser);
    expect(stdout).toBe(`worker-1, w2\n  | direct\n\nw3\n  | ${users.trusted}\n`);
    expect(stderr).toMatch(/^✖ dead: .*refused the connection[^]*\n {2}fix: [^]*\nexit 0 {7}worker-1, w2, w3\n/);
    expect(stderr).toContain('\nUnreachable  dead\n1 of 4 hosts failed');
    expect(code).toBe(4);
  });

  it('prints one JSON event per line with --json', async () => {
    const { code, stdout, stderr } = await exec('--json', '-l', 'w3:dead', '--', "printf 'a\\tb\\033[1m\\n'; exit 3");
    const events: unknown[] = stdout
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line));
    const at = expect.any(Number);
    const findEvent = (type: string) => events.find((event) => JSON.stringify(event).includes(`"type":"${type}"`));
    expect(events).toHaveLength(5);
    expect(events[0]).toEqual({ v: 1, type: 'exec-start', hosts: ['w3', 'dead'], at });
    expect(findEvent('exec-line')).toEqual({
      v: 1,
      type: 'exec-line',
      host: 'w3',
      stream: 'stdout',
      line: 'a\tb\u001b[1m',
      at,
    });
    expect(findEvent('exec-exit')).toEqual({ v: 1, type: 'exec-exit', host: 'w3', code: 3, ms: at, at });
    expect(findEvent('host-failed')).toMatchObject({
      host: 'dead',
      error: { code: 'Unreachable', place: { host: 'dead' } },
    });
    expect(events.at(-1)).toEqual({ v: 1, type: 'exec-end', exitCode: 4, ms: at, at });
    expect({ code, stderr }).toEqual({ code: 4, stderr: '' });
  });

  it('streams output and holds no host lock', async () => {
    const script = 'echo one; ls -l /proc/$$/fd | grep -c konverge.lock; echo two; sleep 2';
    const running = spawnPlaybook('exec.ts', ['-i', inventory.file, '-l', 'w2', '--', script]);
    await expect.poll(running.stdout, { timeout: 20_000 }).toBe('w2 | one\nw2 | 0\nw2 | two\n');
    expect(running.child.exitCode).toBeNull();
    expect((await running.ended).code).toBe(0);
  });

  it('kills the command and its children after --timeout, while other hosts finish', async () => {
    const n = 500_000 + process.pid;
    const script = `[ "$SUDO_USER" ] || sleep ${n} & wait`;
    const { code, stderr } = await exec('--timeout', '1.5', '-l', 'healthy', '--', script);
    expect(stderr).toContain('timed out after 1.5 s');
    expect(stderr).toContain('exit 0    w3\n');
    expect(stderr).toContain('TimedOut  worker-1, w2\n');
    expect(code).toBe(2);
    expect(isRunning(`sleep ${n}`)).toBe(false);
  });

  it('kills running commands on the second Ctrl-C and does not start queued ones', async () => {
    const n = 600_000 + process.pid;
    const running = spawnPlaybook('exec.ts', [
      '-i',
      inventory.file,
      '-l',
      'worker-1:w3',
      '--forks',
      '1',
      '--',
      `sleep ${n}`,
    ]);
    await expect.poll(() => isRunning(`sleep ${n}`), { timeout: 20_000 }).toBe(true);
    running.child.kill('SIGINT');
    await expect.poll(running.stderr).toMatch(/^stopping .*Ctrl-C again.*\n$/);
    expect(isRunning(`sleep ${n}`)).toBe(true);
    running.child.kill('SIGINT');
    const { code, stderr } = await running.ended;
    expect(stderr).toMatch(/\nInterrupted {2}worker-1, w3\nInterrupted after .*\n$/);
    expect({ code, left: isRunning(`sleep ${n}`) }).toEqual({ code: 130, left: false });
  });
});

describe('bad input', () => {
  it('an unknown host is rejected with a suggestion', async () => {
    const { code, stdout, stderr } = await exec('--limit', 'worker1', '--', 'uptime');
    expect({ code, stdout }).toEqual({ code: 3, stdout: '' });
    expect(stderr).toBe("✖ --limit: no host or group is named 'worker1'\n  fix:     did you mean 'worker-1'?\n");
  });
});
