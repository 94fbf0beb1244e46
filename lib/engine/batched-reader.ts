import type { LimitFunction } from 'p-limit';
import type { Session } from '../connection/session.ts';
import { yieldToEventLoop } from '../core/async.ts';
import type { CommandResult, Probe } from '../resources/contract.ts';
import type { Script } from '../script/sh.ts';
import { parseProbeResult } from './results.ts';

interface RoundTrip {
  readonly scripts: Script[];
  readonly results: Promise<readonly CommandResult[]>;
}

/** Returns a `read` whose concurrent calls for one host share a round trip, so that their probes can be combined. */
export function createBatchedReader(open: (host: string) => Promise<Session>, limit: LimitFunction) {
  const waiting = new Map<string, RoundTrip>();

  async function send(host: string, scripts: readonly Script[]): Promise<readonly CommandResult[]> {
    await yieldToEventLoop();
    waiting.delete(host);
    return limit(async () => (await open(host)).run(scripts, { repeatable: true }));
  }

  return async <State>(host: string, probe: Probe<State>): Promise<State> => {
    const trip = waiting.getOrInsertComputed(host, () => {
      const scripts: Script[] = [];
      return { scripts, results: send(host, scripts) };
    });
    const index = trip.scripts.push(probe.script) - 1;
    return parseProbeResult(probe, (await trip.results)[index], 'read');
  };
}
