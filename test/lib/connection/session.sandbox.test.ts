import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { connect, type Session } from '../../../lib/connection/index.ts';
import { maxTimeoutMs } from '../../../lib/core/async.ts';
import { secret } from '../../../lib/core/secret.ts';
import { quote, sh } from '../../../lib/script/sh.ts';
import { scaledTimeout } from '../../../lib/script/timeout.ts';
import { tempDir } from '../../support/resource-harness.ts';
import { prepareMachine, type Sshd, startSshd, users } from '../../support/sshd.ts';

let sshd: Sshd;
let session: Session;

beforeAll(async () => {
  prepareMachine();
  sshd = await startSshd();
  session = await connect(sshd.target());
}, 300_000);

afterAll(async () => {
  await session.close();
  await sshd.remove();
});

const text = async (script: ReturnType<typeof sh>): Promise<string> => {
  const [result] = await session.run([script]);
  return result?.stdout.toString('utf8') ?? '';
};

describe('a session over a real sshd', () => {
  it('is root, in /, with the C locale, sbin in the PATH and umask 022', async () => {
    const output = await text(sh`id -u; pwd; echo $LC_ALL; umask; case :$PATH: in *:/usr/sbin:*) echo sbin ;; esac`);
    expect(output).toBe('0\n/\nC\n0022\nsbin\n');
  });

  it('keeps stdout, stderr and exit codes of many scripts apart, in one round trip', async () => {
    const before = session.trips;
    const results = await session.run([
      sh`echo one; echo two >&2; exit 3`,
      sh`printf three`,
      sh`printf four >&2; false`,
      sh`kill -9 $(sh -c 'echo $PPID')`,
    ]);
    expect(results.map((result) => [result.code, String(result.stdout), String(result.stderr)])).toEqual([
      [3, 'one\n', 'two\n'],
      [0, 'three', ''],
      [1, '', 'four'],
      [137, '', expect.any(String)],
    ]);
    expect(session.trips).toBe(before + 1);
    expect(results.every(({ ms }) => ms > 0)).toBe(true);
  });

  it('applies timeoutMultiplier to the call and to timeouts in scripts', async () => {
    const slow = await connect({ ...sshd.target(), timeoutMultiplier: 10 });
    const [limit] = await slow.run([sh`sleep 0.5; echo ${scaledTimeout(15)}`], { timeoutMs: 200 });
    await slow.close();
    expect(String(limit?.stdout)).toBe('150\n');
  });

  it('lets a command finish if timeoutMultiplier takes its timeout past the limit of setTimeout', async () => {
    const slow = await connect({ ...sshd.target(), timeoutMultiplier: 2 });
    const [result] = await slow.run([sh`sleep 0.1; echo done`], { timeoutMs: maxTimeoutMs });
    await slow.close();
    expect(String(result?.stdout)).toBe('done\n');
  });

  it('runs nothing and makes no round trip for an empty list', async () => {
    const before = session.trips;
    expect(await session.run([])).toEqual([]);
    expect(session.trips).toBe(before);
  });

  it('isolates syntax errors, exec, cd and an unterminated here-document', async () => {
    const results = await session.run([
      sh`if then # invalid on purpose`,
      sh`echo "unclosed # invalid on purpose`,
      sh`exec false`,
      sh`cd /tmp; umask 077; x=1`,
      sh`cat <<END
text`,
      sh`pwd; umask; echo "[$x]"`,
    ]);
    expect(results.map(({ code }) => code === 0)).toEqual([false, false, false, true, true, true]);
    expect(String(results[5]?.stdout)).toBe('/\n0022\n[]\n');
  });

  it('reads a script that starts with a dash or holds every kind of quote', async () => {
    const odd = `a'b"c\\d$e\`f!\n€`;
    expect(await text(sh`printf %s ${odd}`)).toBe(odd);
    expect((await session.run([sh`-n true`]))[0]?.code).toBe(127);
  });

  it('carries binary output byte by byte, markers and all', async () => {
    const [result] = await session.run([
      sh`i=0; while [ $i -lt 256 ]; do printf "\\$(printf %o $i)"; i=$((i+1)); done`,
    ]);
    expect(result?.stdout.equals(Buffer.from(Array.from({ length: 256 }, (_, i) => i)))).toBe(true);
  });

  it('preserves 300,000 multibyte characters', async () => {
    const output = await text(sh`yes € | head -n 300000 | tr -d '\n'`);
    expect(output).toBe('€'.repeat(300_000));
  });

  it.each([
    ['nothing', Buffer.alloc(0)],
    ['a few bytes with NULs', Buffer.from([0, 10, 0, 39, 255, 13, 10, 0])],
    ['the largest inline input', Buffer.alloc(32 * 1024, 'a\0')],
    ['the smallest streamed input', Buffer.alloc(32 * 1024 + 1, 'a\0')],
    ['whole blocks', Buffer.alloc(4 * 65_536, 'kill -9 $$\n')],
    ['megabytes', Buffer.alloc(3_000_001, 'x\n\0')],
  ])('gives %s on stdin to the first script only', async (_, stdin) => {
    const results = await session.run([sh`cat`, sh`cat`], { stdin });
    expect(results[0]?.stdout.equals(stdin)).toBe(true);
    expect(results[1]?.stdout).toHaveLength(0);
  });

  it('discards unread stdin instead of executing it', async () => {
    const stdin = Buffer.alloc(2_000_000, 'echo pwned; kill -9 $$\n');
    const results = await session.run([sh`head -c 5; exit 4`, sh`echo after`], { stdin });
    expect(results.map((result) => [result.code, String(result.stdout)])).toEqual([
      [4, 'echo '],
      [0, 'after\n'],
    ]);
  });

  it('reports whole lines while the command is still running, redacted', async () => {
    const lines: string[] = [];
    const received = join(await tempDir(), 'received');
    secret('hunter2-and-more');
    const onLine = (line: string): void => {
      lines.push(line);
      writeFileSync(received, '');
    };
    // The command continues only after its first line has been reported.
    const wait = sh`n=0; until [ -e ${received} ]; do n=$((n + 1)); [ $n -lt 600 ] || exit 1; sleep 0.05; done`;
    await session.run([sh`echo hunter2-and-more; ${wait}; printf 'no newline at the end'; echo err >&2`], { onLine });
    expect(lines.toSorted()).toEqual(['err', 'no newline at the end', '•••••']);
  });

  it('reports the stream of each line, for the first script only', async () => {
    const lines: string[] = [];
    const onLine = (line: string, stream: string): void => void lines.push(`${stream} ${line}`);
    await session.run([sh`echo out; echo err >&2`, sh`echo its state`], { onLine });
    expect(lines.toSorted()).toEqual(['stderr err', 'stdout out']);
  });

  it('runs calls sequentially, in order', async () => {
    const calls = [0.05, 0, 0.02].map((pause) => session.run([sh`date +%s%N; sleep ${pause}; date +%s%N`]));
    const times = (await Promise.all(calls)).map(([result]) => String(result?.stdout));
    expect(times.join('').trim().split('\n')).toEqual(times.join('').trim().split('\n').toSorted());
  });

  it('kills a command that exceeds the output limit, and stays usable', async () => {
    const small = await connect(sshd.target(), { maxOutput: 1024 * 1024 });
    await expect(small.run([sh`yes`])).rejects.toThrow(/more than 1 MiB/);
    expect((await small.run([sh`echo on`]))[0]?.code).toBe(0);
    await small.close();
  });

  it('ignores output from the login shell startup files', async () => {
    const noisy = await connect(sshd.target({ user: users.trusted }));
    const [result] = await noisy.run([sh`id -un`]);
    expect([String(result?.stdout), String(result?.stderr)]).toEqual(['root\n', '']);
    await noisy.close();
  });

  it('refuses to run once it is closed', async () => {
    const closed = await connect(sshd.target());
    await closed.close();
    await expect(closed.run([sh`true`])).rejects.toMatchObject({ code: 'ConnectionLost' });
  });

  it('shows neither scripts nor stdin in the arguments of a process', async () => {
    const word = 'word-that-must-not-show';
    const [, processes] = await session.run(
      [sh`cat >/dev/null`, sh`cat /proc/[0-9]*/cmdline 2>/dev/null | tr '\\0' ' '`],
      {
        stdin: Buffer.from(quote(word)),
      },
    );
    expect(String(processes?.stdout)).toContain('sshd');
    expect(String(processes?.stdout)).not.toContain(word);
  });
});
