import { spawnSync } from 'node:child_process';
import { hostname } from 'node:os';
import { expect, it, vi } from 'vitest';
import type { Session } from '../../../lib/connection/session.ts';
import { refused } from '../../../lib/core/errors.ts';
import { waitForHostLock } from '../../../lib/engine/host-pool.ts';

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
const options = { onWaiting: vi.fn<(text: string) => void>(), isStopRequested: () => false };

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
