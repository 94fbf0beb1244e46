import { spawnSync } from 'node:child_process';
import { hostname } from 'node:os';
import { expect, it, vi } from 'vitest';
import type { Session } from '../../../lib/connection/session.ts';
import { refused } from '../../../lib/core/errors.ts';
import { createLockHolder, waitForHostLock } from '../../../lib/engine/host-lock.ts';

const deadPid = spawnSync('true').pid;
const since = 'since 2026-01-01T00:00:00.000Z';

/** A stub session whose lock is held by `holder` for the first `tries` attempts. */
function lockedBy(holder: string, tries: number): Pick<Session, 'lock'> & { readonly attempts: () => number } {
  let attempts = 0;
  return {
    attempts: () => attempts,
    lock: () => {
      attempts += 1;
      return attempts <= tries ? Promise.reject(refused('busy', { said: holder })) : Promise.resolve();
    },
  };
}
const options = { holder: 'me', onWaiting: vi.fn<(text: string) => void>(), isStopRequested: () => false };

it('waits for a command left by a killed local run, and reports that once', async () => {
  const onWaiting = vi.fn<(text: string) => void>();
  const host = lockedBy(`konverge pid ${deadPid} of root@${hostname()} ${since}`, 2);
  await waitForHostLock(host, { ...options, onWaiting });
  expect(host.attempts()).toBe(3);
  expect(onWaiting.mock.calls).toEqual([[expect.stringContaining(`killed run (pid ${deadPid})`)]]);
});

it.each([
  ['a live run', `konverge pid ${process.pid} of root@${hostname()} ${since}`],
  ['a run on another machine', `konverge pid ${deadPid} of root@elsewhere ${since}`],
  ['another program', 'alice'],
  ['an unnamed holder', ''],
])('a lock held by %s is refused immediately', async (_name, holder) => {
  const host = lockedBy(holder, 9);
  await expect(waitForHostLock(host, options)).rejects.toMatchObject({ code: 'Refused' });
  expect(host.attempts()).toBe(1);
});

it('stops waiting at the deadline or when a stop is requested', async () => {
  const holder = `konverge pid ${deadPid} of root@${hostname()} ${since}`;
  await expect(waitForHostLock(lockedBy(holder, 99), { ...options, maxMs: 100 })).rejects.toMatchObject({
    code: 'Refused',
  });
  const host = lockedBy(holder, 99);
  await expect(waitForHostLock(host, { ...options, isStopRequested: () => true })).rejects.toMatchObject({
    code: 'Refused',
  });
  expect(host.attempts()).toBe(1);
});

it('takes over the lock only from a run that has certainly ended', async () => {
  const lock = vi.fn<Session['lock']>().mockResolvedValue();
  await waitForHostLock({ lock }, options);
  const hasEnded = (holder: string) => lock.mock.calls[0]?.[1]?.(holder);
  const run = createLockHolder();
  const killed = run.name.replace(/pid \d+/, `pid ${deadPid}`);
  expect(hasEnded(run.name)).toBe(false);
  run.end();
  expect([run.name, killed].map(hasEnded)).toEqual([true, true]);
  const others = {
    liveProcess: run.name.replace(/pid \d+/, `pid ${process.ppid}`),
    otherThread: run.name.replace(/(run \w+)-\d+/, '$1-999'),
    sameHostname: killed.replace(/run \w+/, 'run 00000000'),
    earlierRelease: killed.replace(/, run [\w-]+/, ''),
  };
  expect(Object.values(others).filter(hasEnded)).toEqual([]);
});

it('shares a lock between the names of one machine, but not between the runs of one process', async () => {
  const [first, second] = [createLockHolder().name, createLockHolder().name];
  const lockAs = (holder: string) => waitForHostLock(lockedBy(first, 9), { ...options, holder, mayShare: true });
  await Promise.all([lockAs(first), expect(lockAs(second)).rejects.toMatchObject({ code: 'Refused' })]);
});
