import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { type ConnectOptions, connect, type Session } from '../../../lib/connection/index.ts';
import { secret } from '../../../lib/core/secret.ts';
import { sh } from '../../../lib/script/sh.ts';
import { findPids, isRunning, password, prepareMachine, type Sshd, startSshd, users } from '../../support/sshd.ts';
import { describeTransports } from './transports.ts';

let sshd: Sshd;
const open: Session[] = [];

beforeAll(async () => {
  prepareMachine();
  sshd = await startSshd();
}, 300_000);
afterEach(() => Promise.all(open.splice(0).map((session) => session.close())));
afterAll(() => sshd.remove());

const connectTo = async (target = sshd.target(), options: ConnectOptions = {}): Promise<Session> => {
  const session = await connect(target, options);
  open.push(session);
  return session;
};

/** Unique sleep durations make the processes identifiable. */
let next = 400_000 + (process.pid % 1000) * 100;
const unique = (): number => next++;

describeTransports('a timeout', () => {
  it.each([
    ['root', { method: 'auto' }],
    [users.trusted, { method: 'sudo' }],
    [users.asking, { method: 'sudo', password: secret(password) }],
    [users.plain, { method: 'none' }],
  ] as const)(
    'as %s kills children, background jobs, pipelines and orphans that ignore signals',
    async (user, become) => {
      const session = await connectTo(sshd.target({ user }, become));
      const n = unique();
      const script = sh`trap '' TERM INT HUP
sh -c 'sleep ${n} & sleep ${n}' &
( ( sleep ${n} & ) & )
nohup sleep ${n} >/dev/null 2>&1 &
sleep ${n} | cat
echo unreachable`;
      const failed = session.run([script], { timeoutMs: 800 }).catch((error: unknown) => error);
      await expect.poll(() => findPids(`sleep ${n}`).length).toBe(5);
      expect(await failed).toMatchObject({ code: 'TimedOut', message: 'n1: command timed out after 0.8 s' });
      expect(isRunning(`sleep ${n}`)).toBe(false);
      const [result] = await session.run([sh`echo again`]);
      expect(String(result?.stdout)).toBe('again\n');
    },
  );

  it('shows the last output, and does not count the probes that follow the command', async () => {
    const session = await connectTo(sshd.target());
    const options = { timeoutMs: 800, onLine: () => {} };
    expect(await session.run([sh`true`, sh`sleep 1`], options)).toHaveLength(2);
    await expect(session.run([sh`echo step 3; sleep ${unique()}`], options)).rejects.toMatchObject({
      details: { said: 'step 3' },
    });
  });

  it('kills the command even with MaxSessions 1', async () => {
    const strict = await startSshd({ config: 'MaxSessions 1' });
    const session = await connectTo(strict.target());
    const n = unique();
    await expect(session.run([sh`sleep ${n}`], { timeoutMs: 200 })).rejects.toMatchObject({ code: 'TimedOut' });
    expect(isRunning(`sleep ${n}`)).toBe(false);
    expect((await session.run([sh`true`]))[0]?.code).toBe(0);
    await session.close();
    await strict.remove();
  });

  it('does not count time spent in the queue', async () => {
    const session = await connectTo();
    const slow = session.run([sh`sleep 0.8`]);
    const [result] = await session.run([sh`echo in time`], { timeoutMs: 700 });
    expect(String(result?.stdout)).toBe('in time\n');
    await slow;
  });
});

describeTransports('interrupt', () => {
  it('kills and rejects the running call, and keeps queued calls', async () => {
    const session = await connectTo();
    const n = unique();
    const running = session.run([sh`sleep ${n}`]);
    const queued = session.run([sh`echo queued`]);
    await expect.poll(() => isRunning(`sleep ${n}`)).toBe(true);
    const outcome = running.catch((error: unknown) => error);
    await session.interrupt();
    expect(isRunning(`sleep ${n}`)).toBe(false);
    expect(await outcome).toMatchObject({ code: 'Interrupted' });
    expect(String((await queued)[0]?.stdout)).toBe('queued\n');
  });

  it('does nothing when nothing runs', async () => {
    const session = await connectTo();
    await session.interrupt();
    expect((await session.run([sh`true`]))[0]?.code).toBe(0);
  });

  it('is implied by close, which leaves no process running', async () => {
    const session = await connect(sshd.target());
    const n = unique();
    const outcome = session.run([sh`sleep ${n}`]).catch((error: unknown) => error);
    await expect.poll(() => isRunning(`sleep ${n}`)).toBe(true);
    await session.close();
    expect(await outcome).toMatchObject({ code: 'Interrupted' });
    expect(isRunning(`sleep ${n}`)).toBe(false);
  });
});
