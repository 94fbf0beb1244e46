import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { HostSession } from '../../../lib/connection/host-session.ts';
import { connect, type Session } from '../../../lib/connection/index.ts';
import { spawnLocalCommand } from '../../../lib/connection/local-transport.ts';
import { resolveLimits } from '../../../lib/connection/target.ts';
import type { CommandResult } from '../../../lib/resources/contract.ts';
import { asUser } from '../../../lib/resources/exec-options.ts';
import { concurrentProbe } from '../../../lib/script/batch.ts';
import { type Script, sh } from '../../../lib/script/sh.ts';
import { shells, tempDir } from '../../support/resource-harness.ts';
import { type Shell, shellCommand } from '../../support/shells.ts';
import { prepareMachine, type Sshd, startSshd, users } from '../../support/sshd.ts';
import { describeTransports } from './transports.ts';

beforeAll(() => prepareMachine(), 300_000);

/** Opens a local session whose long-lived shell is `shell`, started under `wrap`. BusyBox gets its own programs. */
async function open(shell: Shell, options = {}, wrap = ''): Promise<Session> {
  const applets = await tempDir();
  if (shell === 'busybox sh') {
    for (const name of ['cat', 'grep', 'sed', 'sleep', 'tee']) symlinkSync('/usr/bin/busybox', join(applets, name));
  }
  const start = `PATH=${applets}:$PATH; exec ${wrap} ${shellCommand(shell).join(' ')}`;
  const exec = (command: string) => spawnLocalCommand(command.replace('exec sh; done', `{ ${start}; }; done`));
  const dial = async () => ({ exec, lost: new Promise<never>(() => undefined), close: async () => undefined });
  const session = await HostSession.open({
    host: 'h',
    become: { method: 'none' },
    dial,
    limits: resolveLimits(options),
  });
  onTestFinished(() => session.close());
  return session;
}

/** Returns a shell loop that prints to both streams until the test ends. */
async function chatter(): Promise<Script> {
  const dir = await tempDir();
  return sh`while [ -d ${dir} ]; do echo junk; printf junk >&2; sleep 0.02; done`;
}

/** Like `chatter`, but silent. A run that waits for it never ends. */
const idler = async (): Promise<Script> => sh`while [ -d ${await tempDir()} ]; do sleep 0.2; done`;

const later = sh`sleep 0.1; echo abc; echo def >&2; exit 3`;
const summarize = (result?: CommandResult) => [
  result?.code,
  String(result?.stdout),
  String(result?.stderr),
  result?.leftover,
];
const cleanResult = [3, 'abc\n', 'def\n', undefined];
const named = expect.stringMatching(/^\S+ \(process \d+\)$/);
const modes = [
  ['a probe', { repeatable: true }],
  ['a change', { onLine: () => undefined }],
] as const;

async function expectIsolated(session: Session, start: Script, options: Parameters<Session['run']>[1]): Promise<void> {
  const [before, started, after] = await session.run([later, start, later], options);
  expect([before, after].map(summarize)).toEqual([cleanResult, cleanResult]);
  expect(started).toMatchObject({ code: 0, leftover: named });
  expect((await session.run([later], options)).map(summarize)).toEqual([cleanResult]);
}

describe.each(shells)('under %s', (shell) => {
  describe.each(modes)('%s', (_mode, options) => {
    it.each<[string, () => Promise<Script>]>([
      ['a subshell', async () => sh`${await chatter()} &`],
      ['a silent process', async () => sh`${await idler()} &`],
      ['a daemon with only stderr', async () => sh`setsid -f sh -c ${(await chatter()).text} >/dev/null`],
    ])('is isolated from %s', async (_, start) => expectIsolated(await open(shell), await start(), options));

    it('keeps a process that exits before the last script does out of its result', async () => {
      const results = await (await open(shell)).run([sh`(sleep 0.05; echo junk) &`, later], options);
      expect(summarize(results[1])).toEqual(cleanResult);
    });

    it('returns every byte', async () => {
      const path = join(await tempDir(), 'bytes');
      const bytes = Buffer.from(Array.from({ length: 200_000 }, (_, i) => (i * i + (i >> 8)) % 256));
      const inputs = [bytes, Buffer.from('\0\0\n\0'), Buffer.from('\r\n\n'), Buffer.alloc(0)];
      for (const [i, input] of inputs.entries()) writeFileSync(`${path}${i}`, input);
      const scripts = inputs.map((_, i) => sh`cat ${path}${i}; cat ${path}${i} >&2`);
      const results = await (await open(shell)).run(scripts, options);
      const same = results.map(({ stdout, stderr }, i) => inputs[i]?.equals(stdout) && inputs[i].equals(stderr));
      expect(same).toEqual([true, true, true, true]);
    });
  });

  it('does not report a process whose output is redirected', async () => {
    const [result] = await (await open(shell)).run([sh`nohup sh -c ${(await idler()).text} >/dev/null 2>&1 &`]);
    expect(summarize(result)).toEqual([0, '', '', undefined]);
  });

  it('does not wait for the process of a concurrent probe', async () => {
    const probes = [sh`${await idler()} & echo a`, sh`echo b`].map(concurrentProbe);
    const results = await (await open(shell)).run(probes, { repeatable: true });
    expect(results.map(({ stdout }) => String(stdout))).toEqual(['a\n', 'b\n']);
  });

  it.each([undefined, Buffer.alloc(10), Buffer.alloc(100_000)])(
    'leaves a process running and writing after the run, without the host lock (%#)',
    async (stdin) => {
      const dir = await tempDir();
      const [lockFile, go, done] = [join(dir, 'lock'), join(dir, 'go'), join(dir, 'done')];
      const session = await open(shell, { lockFile });
      await session.lock('test');
      const start = sh`{ until [ -e ${go} ] || [ ! -d ${dir} ]; do sleep 0.05; done; seq 50000 && seq 50000 >&2 && : >${done}; } &`;
      await session.run([start], stdin === undefined ? {} : { stdin });
      await session.close();
      await vi.waitFor(() => expect(spawnSync('flock', ['-n', lockFile, 'true']).status).toBe(0), 10_000);
      writeFileSync(go, '');
      await vi.waitFor(() => expect(existsSync(done)).toBe(true), 10_000);
    },
  );
});

describe.each(modes)('%s', (_, options) => {
  it('is isolated from a process of another user', async () => {
    await expectIsolated(await open('dash'), asUser('daemon', sh`${await chatter()} &`), options);
  });

  it('is isolated from a process that inherits nothing but the output', async () => {
    const program = `child_process.spawn('sh', ['-c', process.argv[1]], { stdio: 'inherit', detached: true }).unref()`;
    await expectIsolated(await open('dash'), sh`${process.execPath} -e ${program} ${(await chatter()).text}`, options);
  });

  it('is isolated after a script that has started many processes', async () => {
    await expectIsolated(await open('dash'), sh`for _ in $(seq 520); do (:); done; ${await idler()} &`, options);
  });

  it('is isolated for an ordinary user who cannot write to /tmp', async () => {
    const wrapper = join(await tempDir(), 'wrapper');
    const asNobody = 'exec setpriv --reuid 65534 --regid 65534 --clear-groups "$@"';
    writeFileSync(wrapper, `mount --bind -o ro /tmp /tmp && ${asNobody}`);
    const session = await open('bash --posix', {}, `unshare -m sh ${wrapper}`);
    expect(String((await session.run([sh`id -u; [ -w /tmp ] || echo read-only`]))[0]?.stdout)).toBe(
      '65534\nread-only\n',
    );
    await expectIsolated(session, sh`${await chatter()} &`, options);
  });

  it('can print the variables and functions of its shell, and the arguments of its relays', async () => {
    const [result] = await (await open('bash --posix')).run(
      [sh`set; declare -f; sleep 0.1; cat /proc/[0-9]*/cmdline; echo; echo end`],
      options,
    );
    expect(String(result?.stdout)).toMatch(/\[;\].*\nend\n$/s);
  });
});

it("`onStdout` gets only the script's own data, and does not wait for a process that holds stderr", async () => {
  const chunks: Buffer[] = [];
  const start = sh`echo data; sh -c ${(await chatter()).text} >/dev/null &`;
  const results = await (await open('dash')).run([start, later], { onStdout: (chunk) => chunks.push(chunk) });
  expect(String(Buffer.concat(chunks))).toBe('data\n');
  expect(summarize(results[1])).toEqual(cleanResult);
});

describe('output beyond the limit', () => {
  const maxOutput = 100_000;

  it('is streamed in full, and its last lines are kept', async () => {
    let count = 0;
    const session = await open('dash', { maxOutput });
    const [result, next] = await session.run([sh`seq 100000; seq 100000 >&2; exit 4`, later], {
      onLine: () => count++,
    });
    expect(count).toBe(200_000);
    expect(result).toMatchObject({ code: 4, truncated: true });
    for (const output of [result?.stdout, result?.stderr]) expect(String(output)).toMatch(/^83335\n[\d\n]*\n100000\n$/);
    expect(summarize(next)).toEqual(cleanResult);
  });

  it('may be a single line', async () => {
    const lengths: number[] = [];
    const session = await open('dash', { maxOutput });
    const onLine = (line: string) => lengths.push(line.length);
    const [result] = await session.run([sh`head -c 1000000 /dev/zero | tr '\0' x`], { onLine });
    expect(result).toMatchObject({ code: 0, truncated: true });
    expect(lengths.reduce((sum, length) => sum + length)).toBe(1_000_000);
    expect(Math.max(...lengths)).toBeLessThan(2 * maxOutput);
  });

  it('leaves stdout complete if it is on stderr', async () => {
    const session = await open('dash', { maxOutput });
    const [result] = await session.run([sh`echo a; seq 100000 >&2`], { onLine: () => undefined });
    expect([String(result?.stdout), result?.truncated]).toEqual(['a\n', undefined]);
  });

  it('fails a probe', async () => {
    const session = await open('dash', { maxOutput });
    await expect(session.run([sh`seq 100000`], { repeatable: true })).rejects.toThrow(/printed more than/);
  });
});

it('reports the loss of a result if the script kills its relay', async () => {
  const session = await open('dash');
  const killRelay = sh`read -r self _ </proc/self/stat; sleep 0.2
for p in /proc/[0-9]*; do
  if [ "$p/fd/0" -ef "/proc/$self/fd/1" ] && [ "$(cat "$p/comm")" = tee ]; then kill "\${p#/proc/}"; fi
done; sleep 0.2`;
  await expect(session.run([killRelay])).rejects.toThrow('the output and exit code of the command were lost');
  expect((await session.run([later])).map(summarize)).toEqual([cleanResult]);
});

describeTransports('over SSH', () => {
  let sshd: Sshd;
  beforeAll(async () => {
    sshd = await startSshd();
  });
  afterAll(() => sshd.remove());

  it.each(modes)('%s is isolated', async (_, options) => {
    const session = await connect(sshd.target());
    onTestFinished(() => session.close());
    await expectIsolated(session, sh`${await chatter()} &`, options);
  });

  it('the login user can open /dev/stderr', async () => {
    const session = await connect(sshd.target({ user: users.trusted }));
    onTestFinished(() => session.close());
    const [result] = await session.run([asUser(users.trusted, sh`echo a >/dev/stdout; echo b >/dev/stderr`)]);
    expect(summarize(result)).toEqual([0, 'a\n', 'b\n', undefined]);
  });

  it('a command that keeps printing ends when the connection is lost', async () => {
    const dir = await tempDir();
    const session = await connect(sshd.target());
    onTestFinished(() => session.close());
    const killConnection = sh`kill -9 "$PPID"`;
    const script = sh`sh -c ${(await chatter()).text} & ${killConnection}; wait $!; echo $? >${dir}/code`;
    await expect(session.run([script])).rejects.toMatchObject({ code: 'ConnectionLost' });
    await vi.waitFor(() => expect(readFileSync(join(dir, 'code'), 'utf8')).toBe('141\n'), 10_000);
  });
});
