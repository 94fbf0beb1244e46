import { hostname, userInfo } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Session } from '../connection/session.ts';
import { asKonvergeError } from '../core/errors.ts';

export interface LockOptions {
  /** Called once, with a message, if the lock has to be waited for. */
  readonly onWaiting: (text: string) => void;
  readonly isStopRequested: () => boolean;
  /** Default: 10 minutes. */
  readonly maxMs?: number;
}

/**
 * Acquires the host's lock. A lock held by another run fails immediately. However, a killed run from this machine may
 * have left a command that holds the lock until it exits; that is waited for, so the operator can simply rerun.
 * @throws Refused with the holder of the lock
 */
export async function waitForHostLock(
  session: Pick<Session, 'lock'>,
  { onWaiting, isStopRequested, maxMs = 600_000 }: LockOptions,
): Promise<void> {
  const deadline = performance.now() + maxMs;
  for (let isFirst = true; ; isFirst = false) {
    try {
      return await session.lock(holderName());
    } catch (thrown) {
      const error = asKonvergeError(thrown);
      const pid = parseLocalPid(error.details.said ?? '');
      if (pid === undefined || isAlive(pid) || isStopRequested() || performance.now() > deadline) throw error;
      if (isFirst) onWaiting(`waiting for a command left running by a killed run (pid ${pid})`);
      await sleep(500);
    }
  }
}

const holderName = (): string =>
  `konverge pid ${process.pid} of ${userInfo().username}@${hostname()} since ${new Date(performance.timeOrigin).toISOString()}`;

/** Returns the pid from a lock holder's name, if the holder ran on this machine. */
function parseLocalPid(holder: string): number | undefined {
  const [, pid, host] = /^konverge pid (\d+) of \S+@([^\s@]+) since /.exec(holder) ?? [];
  return pid !== undefined && host === hostname() ? Number(pid) : undefined;
}

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    // EPERM means that the process exists but belongs to another user.
    return error instanceof Error && 'code' in error && error.code !== 'ESRCH';
  }
}
