import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import { type ConnectOptions, connect, type Session } from '../../../lib/connection/index.ts';
import { createSshDialer } from '../../../lib/connection/ssh/dialer.ts';
import { type Script, sh } from '../../../lib/script/sh.ts';
import { findPids, isRunning, kill, prepareMachine, type Sshd, startSshd } from '../../support/sshd.ts';
import { describeTransports } from './transports.ts';

let sshd: Sshd;
let folder: string;
const open: Session[] = [];

beforeAll(async () => {
  prepareMachine();
  sshd = await startSshd();
}, 300_000);
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'konverge-loss-'));
});
afterEach(async () => {
  await Promise.all(open.splice(0).map((session) => session.close()));
  rmSync(folder, { recursive: true });
});
afterAll(async () => {
  await sshd.remove();
  for (const pid of findPids('sleep 31.41')) kill(pid);
});

const connectTo = async (options: ConnectOptions = {}, timeoutMultiplier = 1): Promise<Session> => {
  const session = await connect(
    { ...sshd.target(), timeoutMultiplier },
    { lockFile: join(folder, 'lock'), ...options },
  );
  open.push(session);
  return session;
};
const dropConnections = (): void => {
  for (const pid of sshd.sessions()) kill(pid);
};
const freeze = (): readonly number[] => {
  const pids = sshd.sessions();
  for (const pid of pids) kill(pid, 'SIGSTOP');
  return pids;
};
/** Returns a probe that hangs on its first run only. */
const slowOnce = (log: string): Script =>
  sh`echo asked >>${log}; [ "$(wc -l <${log})" -gt 1 ] || sleep 31.41; echo answer`;
const lines = (file: string): readonly string[] => readFileSync(join(folder, file), 'utf8').trim().split('\n');

it.each(['node-ssh', 'openssh'] as const)(
  'a connection lost right after login is ConnectionLost (%s)',
  async (name) => {
    const transport = await createSshDialer(sshd.target({ transport: name }), {})();
    dropConnections();
    await transport.lost;
    await expect(transport.exec('true')).rejects.toMatchObject({ code: 'ConnectionLost' });
  },
);

describeTransports('a lost connection', () => {
  it('is restored during a probe, which is rerun', async () => {
    const session = await connectTo();
    const log = join(folder, 'log');
    const probe = session.run([slowOnce(log)], { repeatable: true });
    await expect.poll(() => existsSync(log)).toBe(true);
    dropConnections();
    expect(String((await probe)[0]?.stdout)).toBe('answer\n');
    expect(lines('log')).toEqual(['asked', 'asked']);
    expect(isRunning('sleep 31.41')).toBe(false);
    expect(session.trips).toBe(2);
  });

  it('fails a change without rerunning it, and the next call waits for it to finish', async () => {
    const session = await connectTo();
    const log = join(folder, 'log');
    const end = join(folder, 'end');
    const work = sh`echo begun >>${log}; until [ -e ${end} ]; do sleep 0.05; done; echo ended >>${log}`;
    const change = session.run([work]);
    await expect.poll(() => existsSync(log)).toBe(true);
    dropConnections();
    await expect(change).rejects.toMatchObject({ code: 'ConnectionLost', details: { place: { host: 'n1' } } });
    expect(lines('log')).toEqual(['begun']);
    const next = session.run([sh`cat ${log}`]);
    await sleep(300);
    writeFileSync(end, '');
    expect(String((await next)[0]?.stdout)).toBe('begun\nended\n');
  });

  it('reports a change that is still running after its time limit', async () => {
    const session = await connectTo({ orphanTimeoutMs: 300 });
    const change = session.run([sh`sleep 31.41`], { timeoutMs: 3000 });
    await expect.poll(() => isRunning('sleep 31.41')).toBe(true);
    dropConnections();
    await expect(change).rejects.toMatchObject({ code: 'ConnectionLost' });
    await expect(session.run([sh`true`])).rejects.toMatchObject({
      code: 'ConnectionLost',
      message: expect.stringMatching(/still running \(process \d+\)/),
      details: { touched: true },
    });
    kill(findPid('sleep 31.41'));
    expect((await session.run([sh`true`]))[0]?.code).toBe(0);
  });

  it('reacquires the host lock', async () => {
    const session = await connectTo();
    const other = await connectTo();
    await session.lock('the first');
    dropConnections();
    const [held] = await session.run([sh`head -n 1 ${join(folder, 'lock')}`], { repeatable: true });
    expect(String(held?.stdout)).toBe('the first\n');
    await expect(other.lock('the second')).rejects.toMatchObject({ code: 'Refused' });
  });

  it('gives up when the host does not come back, and tries again with the next call', async () => {
    const session = await connectTo({ reconnectTimeoutMs: 700 });
    await sshd.stop();
    await expect(session.run([sh`true`], { repeatable: true })).rejects.toMatchObject({
      code: 'ConnectionLost',
      message: expect.stringMatching(/not restored within 0.7 s: .*refused the connection/),
    });
    await sshd.start();
    expect((await session.run([sh`true`]))[0]?.code).toBe(0);
  });

  it('is restored after sshd restarts during a probe', async () => {
    const session = await connectTo();
    const probe = session.run([sh`sleep 0.3; echo answer`], { repeatable: true });
    await sleep(100);
    await sshd.stop();
    await sleep(300);
    await sshd.start();
    expect(String((await probe)[0]?.stdout)).toBe('answer\n');
  });

  it('does not delay an interrupt', async () => {
    const session = await connectTo({ reconnectTimeoutMs: 5000 });
    await sshd.stop();
    const outcome = session.run([sh`true`], { repeatable: true }).catch((error: unknown) => error);
    await sleep(100);
    await session.interrupt();
    expect(await outcome).toMatchObject({ code: 'Interrupted' });
    await sshd.start();
  });

  it('restarts an upload', async () => {
    const session = await connectTo();
    const bytes = Buffer.alloc(20_000_000, 'some bytes, ');
    writeFileSync(join(folder, 'original'), bytes);
    const done = session.upload(join(folder, 'original'), join(folder, 'copy'));
    await expect.poll(() => existsSync(join(folder, 'copy')), { interval: 5 }).toBe(true);
    dropConnections();
    await done;
    expect(session.trips).toBe(2);
    expect(readFileSync(join(folder, 'copy')).equals(bytes)).toBe(true);
  });
});

describeTransports('a shell that dies', () => {
  it('is a lost connection and never a success (code null)', async () => {
    const session = await connectTo();
    await expect(session.run([sh`echo out; kill -9 $$`])).rejects.toMatchObject({ code: 'ConnectionLost' });
    expect((await session.run([sh`true`]))[0]?.code).toBe(0);
  });

  it('is detected even if a child keeps its output open', async () => {
    const session = await connectTo();
    await expect(session.run([sh`sleep 31.41 & kill -9 $$`], { timeoutMs: 5000 })).rejects.toMatchObject({
      code: 'ConnectionLost',
    });
    kill(findPid('sleep 31.41'));
  });

  it('is reopened at most five times for a probe that kills it', async () => {
    const session = await connectTo();
    const probe = session.run([sh`kill -9 $$`], { repeatable: true });
    await expect(probe).rejects.toMatchObject({ code: 'ConnectionLost' });
    expect(session.trips).toBe(5);
  });
});

describeTransports('a frozen host', () => {
  const keepalive = { intervalMs: 150, count: 2 };

  it('is lost after missed keepalives, without crashing the process', async () => {
    const session = await connectTo({ keepalive });
    const change = session.run([sh`sleep 31.41`]);
    await expect.poll(() => isRunning('sleep 31.41')).toBe(true);
    const frozen = freeze();
    await expect(change).rejects.toMatchObject({ code: 'ConnectionLost' });
    for (const pid of [...frozen, findPid('sleep 31.41')]) kill(pid);
  });

  it('gets more time with timeoutMultiplier', async () => {
    const session = await connectTo({ keepalive }, 20);
    const change = session.run([sh`sleep 1; echo done`]);
    const frozen = freeze();
    await sleep(1000);
    for (const pid of frozen) kill(pid, 'SIGCONT');
    expect(String((await change)[0]?.stdout)).toBe('done\n');
  });

  it('is reconnected for a probe, and the earlier attempt is killed', async () => {
    const session = await connectTo({ keepalive });
    await session.lock('me');
    const log = join(folder, 'log');
    const probe = session.run([slowOnce(log)], { repeatable: true });
    await expect.poll(() => isRunning('sleep 31.41')).toBe(true);
    const frozen = freeze();
    expect(String((await probe)[0]?.stdout)).toBe('answer\n');
    expect(isRunning('sleep 31.41')).toBe(false);
    for (const pid of frozen) kill(pid);
  });
});

// A stopped sshd neither forwards data nor closes the shell's input, as when the connection's packets are dropped.
describeTransports('a connection that is lost silently', () => {
  const options = { keepalive: { intervalMs: 500, count: 2 }, orphanTimeoutMs: 1 };
  const dropSilently = (): void => {
    const frozen = freeze();
    onTestFinished(() => {
      for (const pid of [...frozen, ...findPids('sleep 31.41')]) kill(pid);
    });
  };

  it('lets a change with much output finish, and keeps the lock and a background process', async () => {
    const session = await connectTo(options);
    await session.lock('me');
    await session.run([sh`nohup sleep 31.41 >/dev/null 2>&1 &`]);
    const [log, go] = [join(folder, 'log'), join(folder, 'go')];
    const change = session.run([
      sh`echo begun >>${log}; until [ -e ${go} ]; do sleep 0.05; done; seq 200000; sleep 0.5; echo ended >>${log}`,
    ]);
    await expect.poll(() => existsSync(log)).toBe(true);
    dropSilently();
    await expect(change).rejects.toMatchObject({ code: 'ConnectionLost' });
    const other = await connectTo();
    await expect(other.lock('other', () => true)).rejects.toThrow('locked by another run: me');
    writeFileSync(go, '');
    expect(String((await session.run([sh`cat ${log}`]))[0]?.stdout)).toBe('begun\nended\n');
    expect(isRunning('sleep 31.41')).toBe(true);
    await expect(other.lock('other')).rejects.toThrow('locked by another run: me');
  });

  it('kills a change whose input is incomplete', async () => {
    const session = await connectTo(options);
    const [begun, go, done] = [join(folder, 'begun'), join(folder, 'go'), join(folder, 'done')];
    const script = sh`: >${begun}; until [ -e ${go} ]; do sleep 0.05; done; cat >/dev/null; : >${done}`;
    const change = session.run([script], { stdin: Buffer.alloc(1_000_000) });
    await expect.poll(() => existsSync(begun)).toBe(true);
    dropSilently();
    writeFileSync(go, '');
    await expect(change).rejects.toMatchObject({ code: 'ConnectionLost' });
    expect((await session.run([sh`test -e ${done}`]))[0]?.code).toBe(1);
  });

  it('does not keep the host locked after the session is closed', async () => {
    const session = await connectTo(options);
    await session.lock('me');
    dropSilently();
    await session.close();
    await expect((await connectTo()).lock('next')).resolves.toBeUndefined();
  });

  it('loses its lock to another run only if its own run has ended', async () => {
    await (await connectTo()).lock('first');
    dropSilently();
    const next = await connectTo();
    await expect(next.lock('next', () => false)).rejects.toMatchObject({
      details: { said: 'first', fix: expect.stringMatching(/run kill \d+$/) },
    });
    await next.lock('next', (holder) => holder === 'first');
    expect(lines('lock')[0]).toBe('next');
    dropConnections();
  });
});

function findPid(command: string): number {
  const pid = findPids(command)[0];
  if (pid === undefined) throw new Error(`${command} is not running`);
  return pid;
}
