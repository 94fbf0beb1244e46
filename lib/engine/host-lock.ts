// Decides who holds a host's lock, and whether that run still exists. See lib/connection/README.md.

import { hash, randomBytes } from 'node:crypto';
import { readFileSync, readlinkSync } from 'node:fs';
import { hostname, uptime } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { threadId } from 'node:worker_threads';
import type { Session } from '../connection/session.ts';
import { asKonvergeError } from '../core/errors.ts';
import { localUserName } from '../core/local-user.ts';
import { konvergeVersion } from '../core/package-version.ts';

/** A run, as the lock files of its hosts name it. */
export interface LockHolder {
  readonly name: string;
  /** Lets a later run of this process take the locks that lost connections still hold. */
  readonly end: () => void;
}

/** The runs of this thread that have not ended. This is shared between runs on purpose. */
const activeHolders = new Set<string>();

export function createLockHolder(): LockHolder {
  const run = `${identifyController()}-${threadId}-${randomBytes(4).toString('hex')}`;
  const since = new Date().toISOString();
  const name = `konverge pid ${process.pid} of ${localUserName()}@${hostname()} since ${since} (version ${konvergeVersion}, run ${run})`;
  activeHolders.add(name);
  return { name, end: () => void activeHolders.delete(name) };
}

/** Identifies the system in which a process id is valid. A hostname does not: machines and containers can share one. */
function identifyController(): string {
  const digest = (text: string): string => hash('sha256', text).slice(0, 8);
  try {
    return digest(readFileSync('/proc/sys/kernel/random/boot_id', 'utf8') + readlinkSync('/proc/self/ns/pid'));
  } catch {
    // Without /proc, use the boot time. If two runs round it differently, the second only waits for the lock.
    return digest(String(Math.round((Date.now() / 1000 - uptime()) / 10)));
  }
}

export interface LockOptions {
  readonly holder: string;
  /** Called once, with a message, if the lock has to be waited for. */
  readonly onWaiting: (text: string) => void;
  readonly isStopRequested: () => boolean;
  /** Whether this run may hold the lock already. An Ansible inventory can have several names for one machine. */
  readonly mayShare?: boolean;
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
  { holder, onWaiting, isStopRequested, mayShare = false, maxMs = 600_000 }: LockOptions,
): Promise<void> {
  const deadline = performance.now() + maxMs;
  const lock = (): Promise<void> => session.lock(holder, (other) => findEndedRun(other)?.isCertain === true);
  for (let isFirst = true; ; isFirst = false) {
    try {
      return await lock().catch(async (error: unknown) => {
        if (!mayShare) throw error;
        // The other name may have taken the lock a moment ago, and not have written the holder yet.
        await sleep(500);
        return lock();
      });
    } catch (thrown) {
      const error = asKonvergeError(thrown);
      if (mayShare && error.details.said === holder) return;
      const ended = findEndedRun(error.details.said ?? '');
      if (ended === undefined || isStopRequested() || performance.now() > deadline) throw error;
      if (isFirst) onWaiting(`waiting for a command left running by a killed run (pid ${ended.pid})`);
      await sleep(500);
    }
  }
}

interface EndedRun {
  readonly pid: number;
  /** False if the run may be alive on another machine with this hostname. */
  readonly isCertain: boolean;
}

/** Returns the run of a lock holder's name, if it ran on this machine and has ended. */
function findEndedRun(holder: string): EndedRun | undefined {
  const [, digits, host] = /^konverge pid (\d+) of \S+@([^\s@]+) since /.exec(holder) ?? [];
  if (host !== hostname()) return undefined;
  const pid = Number(digits);
  const [, controller, thread] = /, run (\w+)-(\d+)-\w+\)$/.exec(holder) ?? [];
  const isCertain = controller === identifyController();
  const isOfThisThread = isCertain && pid === process.pid && Number(thread) === threadId;
  const isActive = isOfThisThread ? activeHolders.has(holder) : isAlive(pid);
  return isActive ? undefined : { pid, isCertain };
}

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    // EPERM means that the process exists but belongs to another user.
    return error instanceof Error && 'code' in error && error.code !== 'ESRCH';
  }
}
