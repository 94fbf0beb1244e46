import { createEmitter } from '../../lib/engine/emit.ts';
import { createProbeCache } from '../../lib/engine/prefetch/probe-cache.ts';
import { preparePlays } from '../../lib/engine/prepare.ts';
import { createRecapCounter } from '../../lib/engine/recap.ts';
import { runPlays, type ScheduledRun } from '../../lib/engine/schedule.ts';
import { hostSet, play, type Step } from '../../lib/index.ts';
import type { RunEvent } from '../../lib/report/events.ts';
import { fakeFacts, host, requireHost } from '../../lib/testing/hosts.ts';
import { type RunEnvironment, sessionOn } from './resource-harness.ts';

/** Runs steps on several hosts at once and returns the events. Every host is this machine, as is the host `shared`. */
export async function runLocalPlay(
  steps: Step | readonly Step[],
  count = 1,
  environmentOf: (host: string) => RunEnvironment = () => ({}),
  check = false,
): Promise<readonly RunEvent[]> {
  const hosts = Array.from({ length: count }, (_, i) => host(`web${i + 1}`, `192.0.2.${i + 11}`));
  const inventory = [...hosts, host('shared', '192.0.2.10')];
  const events: RunEvent[] = [];
  const counter = createRecapCounter();
  const emit = createEmitter((event) => {
    events.push(event);
    counter.show(event);
  });
  const run: ScheduledRun = {
    check,
    inventory,
    failedHosts: new Set(),
    pool: {
      async open(name) {
        const view = requireHost(inventory, name);
        const connection = { ssh: {}, become: { method: 'none' as const }, local: false };
        return {
          host: { ...view, ...connection },
          session: sessionOn('dash', environmentOf(name), name),
          facts: fakeFacts(view, 'debian'),
        };
      },
      sessions: () => [],
      close: () => Promise.resolve(),
    },
    probeCache: createProbeCache(),
    history: new Map(),
    forks: count,
    abandoned: new AbortController().signal,
    emit,
    fail: (name, _play, error) => emit({ type: 'host-failed', host: name, error }),
    throwIfInterrupted: () => {},
    skip: () => {},
  };
  await runPlays(run, await preparePlays([play('test', hostSet(hosts), [steps].flat())], inventory));
  const recap = counter.recap(
    hosts.map(({ name }) => name),
    new Map(),
  );
  emit({ type: 'run-end', recap, exitCode: events.some(({ type }) => type === 'host-failed') ? 2 : 0, ms: 1 });
  return events;
}
