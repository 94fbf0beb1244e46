import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parseLockResult } from '../../../lib/connection/host-lock.ts';
import { connect, connectLocal, type Session } from '../../../lib/connection/index.ts';
import { sh } from '../../../lib/script/sh.ts';
import { prepareMachine, type Sshd, startSshd, users } from '../../support/sshd.ts';

let sshd: Sshd;
let folder: string;
let first: Session;
let second: Session;

beforeAll(async () => {
  prepareMachine();
  sshd = await startSshd();
  folder = mkdtempSync(join(tmpdir(), 'konverge-lock-'));
  const options = { lockFile: join(folder, 'lock') };
  [first, second] = await Promise.all([connect(sshd.target(), options), connect(sshd.target(), options)]);
}, 300_000);
afterAll(async () => {
  await Promise.all([first.close(), second.close(), sshd.remove()]);
  rmSync(folder, { recursive: true });
});

describe('the host lock', () => {
  it('is held by one named session until it closes, and is not inherited by commands', async () => {
    const holder = "alice@laptop, playbooks/site.ts, since 12:00 ('quoted')";
    await first.lock(holder);
    await first.lock(holder);
    await expect(second.lock('bob')).rejects.toMatchObject({
      code: 'Refused',
      message: `n1: locked by another run: ${holder}`,
      details: { said: holder, fix: expect.stringContaining(`fuser ${folder}/lock`) },
    });
    const [withStdin, withoutStdin] = await first.run([sh`ls -l /proc/self/fd; cat`, sh`ls -l /proc/self/fd`], {
      stdin: Buffer.alloc(40_000),
    });
    expect(String(withStdin?.stdout) + String(withoutStdin?.stdout)).not.toContain('lock');
    await first.run([sh`nohup sleep 2 >/dev/null 2>&1 &`]);
    await first.close();
    await second.lock('bob');
    expect(String((await second.run([sh`cat ${join(folder, 'lock')}`]))[0]?.stdout)).toMatch(
      /^bob\nshell \d+ \d+ \S+\n$/,
    );
  });

  it('is reacquired by the new shell after a timeout', async () => {
    await expect(second.run([sh`sleep 5`], { timeoutMs: 100 })).rejects.toMatchObject({ code: 'TimedOut' });
    await second.run([sh`true`]);
    const third = await connectLocal({ lockFile: join(folder, 'lock') });
    await expect(third.lock('carol')).rejects.toMatchObject({ code: 'Refused' });
    await third.close();
  });

  it('is refused if the lock file is not writable', async () => {
    const session = await connect(sshd.target({ user: users.plain }, { method: 'none' }), { lockFile: '/root/lock' });
    await expect(session.lock('me')).rejects.toMatchObject({
      code: 'Refused',
      message: 'n1: cannot write the lock file /root/lock',
    });
    expect((await session.run([sh`true`]))[0]?.code).toBe(0);
    await session.close();
  });

  it.each([
    ['missing\n', 'flock is not installed', 'install util-linux on the host'],
    ['busy\n', 'unknown holder', 'fuser /run/lock'],
  ])('explains %j', (output, message, fix) => {
    const refusal = parseLockResult('n1', '/run/lock', output);
    expect(refusal?.message).toContain(message);
    expect(refusal?.details.fix).toContain(fix);
  });
});
