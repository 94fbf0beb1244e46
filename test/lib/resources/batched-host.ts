// Runs resources in a sandbox through a real shell session, which sends batches, and compares that with single applies.

import { onTestFinished } from 'vitest';
import { HostSession } from '../../../lib/connection/host-session.ts';
import { spawnLocalProgram } from '../../../lib/connection/local-transport.ts';
import type { Session } from '../../../lib/connection/session.ts';
import { resolveLimits } from '../../../lib/connection/target.ts';
import type { AnyResource } from '../../../lib/resources/contract.ts';
import type { RunEnvironment } from '../../support/resource-harness.ts';
import { ensure } from '../engine/local-ensure.ts';

export async function openSession({ wrap = [], env }: RunEnvironment): Promise<Session> {
  const options = { env: { PATH: '/usr/sbin:/usr/bin:/sbin:/bin', ...env } };
  const dial = async () => ({
    exec: async (command: string) => spawnLocalProgram(['env', ...wrap, 'sh', '-c', command], options),
    lost: new Promise<never>(() => undefined),
    close: async () => undefined,
  });
  const limits = resolveLimits({});
  const session = await HostSession.open({ host: 'web1', become: { method: 'none' }, dial, limits });
  onTestFinished(() => session.close());
  return session;
}

/** Without `runSequence`, the engine applies one resource at a time. */
export const withRunSequence = (session: Session, runSequence: Session['runSequence']): Session => ({
  host: session.host,
  trips: 0,
  run: (...args) => session.run(...args),
  upload: (...args) => session.upload(...args),
  lock: (...args) => session.lock(...args),
  interrupt: () => session.interrupt(),
  close: () => session.close(),
  ...(runSequence && { runSequence }),
});

/** Returns the events, the error and the round trips of one `ensure`. */
export async function ensureCounting(session: Session, resources: readonly AnyResource[], isBatched: boolean) {
  const before = session.trips;
  const events: unknown[] = await ensure(isBatched ? session : withRunSequence(session, undefined), resources);
  return { events, trips: session.trips - before };
}
