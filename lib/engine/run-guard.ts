import pLimit from 'p-limit';
import { asKonvergeError, isHostError, isUnreachable, type KonvergeError, refusedForFindings } from '../core/errors.ts';
import { groupBy } from '../core/objects.ts';
import type { HostView } from '../inventory/types.ts';
import type { Guard, GuardContext } from '../play/guard.ts';
import type { Probe } from '../resources/contract.ts';
import { createBatchedReader } from './batched-reader.ts';
import type { HostPool } from './host-pool.ts';
import { isCacheable } from './prefetch/probe-cache.ts';
import { parseProbeResult } from './results.ts';
import type { ScheduledRun } from './schedule.ts';
import { describeRead, during, type StartActivity } from './waiting.ts';

/** Returns the `read` of a guard. Nothing changes while a guard runs, so each output is kept. `open` connects to a host. */
export function createGuardReader(
  open: HostPool['open'],
  startActivity?: StartActivity,
): GuardContext<unknown>['read'] {
  const readBatched = createBatchedReader(async (host) => (await open(host)).session, pLimit(Number.POSITIVE_INFINITY));
  const outputs = new Map<string, Promise<Buffer>>();

  async function readOutput(host: string, { script }: Probe<unknown>): Promise<Buffer> {
    await open(host);
    const activity = startActivity?.({ host, what: describeRead(script) });
    return during(activity, () => readBatched(host, { script, parse: (out) => out }));
  }

  return async (host, probe) => {
    try {
      const stdout = await (isCacheable(probe.script)
        ? outputs.getOrInsertComputed(`${host} ${probe.script.text}`, () => readOutput(host, probe))
        : readOutput(host, probe));
      return parseProbeResult(probe, { code: 0, stdout, stderr: Buffer.alloc(0), ms: 0 }, 'read');
    } catch (thrown) {
      const error = asKonvergeError(thrown);
      // The plays report an unavailable host and an interruption.
      if (error.code === 'Interrupted' || (isHostError(error) && error.code !== 'ProbeFailed')) return undefined;
      throw error.at({ host });
    }
  };
}

/** Adds the way to continue to the error of an unreachable host that the guard can do without. */
export function withSkipHint(
  error: KonvergeError,
  host: HostView | undefined,
  guard: Guard<unknown> | undefined,
): KonvergeError {
  if (host === undefined || !isUnreachable(error, host.name) || guard?.canSkip?.(host) !== true) return error;
  const hint = `to continue without ${host.name}, pass --limit '!${host.name}', and run the command again when it is back`;
  return error.with({ fix: [error.details.fix, hint].filter(Boolean).join('; ') });
}

/** Fails each host on which the guard finds a problem, and returns their names. */
export async function runGuard(
  run: ScheduledRun,
  guard: Guard<unknown>,
  context: GuardContext<unknown>,
): Promise<readonly string[]> {
  const problems = groupBy(await guard.check(context), ({ host }) => host);
  for (const [host, findings] of problems) run.fail(host, undefined, refusedForFindings(findings).at({ host }));
  return [...problems.keys()];
}
