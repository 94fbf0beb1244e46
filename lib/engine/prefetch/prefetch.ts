// Fetches the probe results of many roles in a few round trips, so that up-to-date roles need none of their own.

import { yieldToEventLoop } from '../../core/async.ts';
import { inFaultScope } from '../../core/faults.ts';
import { groupBy } from '../../core/objects.ts';
import type { HostView } from '../../inventory/types.ts';
import type { Context, HostHandle } from '../../play/role.ts';
import { formatHostList } from '../../report/host-names.ts';
import type { CommandResult } from '../../resources/contract.ts';
import type { Script } from '../../script/sh.ts';
import { buildContext, createEnsure, type RunState } from '../context.ts';
import { needsProbe } from '../ensure-steps/probe.ts';
import { type ConnectedHost, gatherAllFacts } from '../host-pool.ts';
import { trackAccess } from '../offline.ts';
import type { HostStep, PreparedPlay } from '../prepare.ts';
import { parseProbeResult } from '../results.ts';
import { during } from '../waiting.ts';
import { isCacheable } from './probe-cache.ts';

interface QueuedProbe {
  readonly target: ConnectedHost;
  readonly script: Script;
  readonly role: string;
  readonly resolve?: (result: CommandResult) => void;
}

/** The probes and connections that the roles of one host are waiting for. */
interface Queue {
  readonly probes: QueuedProbe[];
  readonly connections: Set<Promise<unknown>>;
}

/** The current play and the plays after it. */
export interface PlayPosition {
  readonly play: PreparedPlay;
  readonly later: readonly PreparedPlay[];
}

/** After this time a host is probed again at the start of a play, even if the run has written nothing. */
const maxAgeMs = 120_000;

/**
 * Caches the probe results for this host's roles in the current play, and in later plays too if the run has written
 * nothing yet. Hosts that the run has written to are skipped: they are being built, so each role probes for itself.
 */
export async function prefetch(run: RunState, { play, later }: PlayPosition, host: HostView): Promise<void> {
  const { probeCache } = run;
  const generation = probeCache.generation();
  const last = probeCache.prefetched.get(host.name);
  const isFresh = last?.generation === generation && performance.now() - last.time < maxAgeMs;
  if ((isFresh && !last.deferred.includes(play)) || probeCache.isWritten(host.name)) return;
  const plays = [play, ...(generation === 0 ? later : [])];
  const end = plays.findIndex(({ options }) => options.endsPrefetch === true);
  const deferred = end === -1 ? [] : plays.splice(end + 1);
  const steps = plays.flatMap((upcoming) => upcoming.stepsOn(host));
  if (steps.length === 0) return;
  const connected = await run.pool.open(host.name);
  probeCache.prefetched.set(host.name, { generation, time: performance.now(), deferred });
  await prefetchSteps(run, connected, steps);
}

/**
 * Runs all roles concurrently as if every resource were up to date. This takes one round trip, plus one for each level
 * of probes that depend on earlier results. Errors are ignored: they occur again, and are reported, when the role runs.
 */
async function prefetchSteps(run: RunState, connected: ConnectedHost, steps: readonly HostStep[]): Promise<void> {
  const generation = run.probeCache.generation();
  const queue: Queue = { probes: [], connections: new Set() };
  for (const step of steps) {
    inFaultScope({ isSpeculative: true }, () => queueProbes(run, connected, step, queue)).catch(() => undefined);
    await yieldToEventLoop();
  }
  for (;;) {
    await Promise.allSettled(queue.connections);
    const round = queue.probes.splice(0);
    if (round.length === 0) return;
    const fetches = [...groupBy(round, ({ target }) => target)].map(async ([host, probes]) => {
      const scripts = probes.map(({ script }) => script);
      const results = await run.probeCache.fetch(host, scripts, generation);
      results.forEach((result, i) => probes[i]?.resolve?.(result));
    });
    const host = connected.host.name;
    await during(run.startActivity?.({ host, what: describeRound(host, round) }), () => Promise.allSettled(fetches));
    await yieldToEventLoop();
  }
}

const maxNamedRoles = 15;

/** A host returns the results of a round trip together, so the probe that waits is unknown. */
function describeRound(host: string, round: readonly QueuedProbe[]): string {
  const roles = [...new Set(round.map(({ role }) => role))];
  const targets = [...new Set(round.map(({ target }) => target.host.name))];
  const place = targets.every((target) => target === host) ? '' : ` on ${formatHostList(targets)}`;
  return `the probes of ${roles.length > maxNamedRoles ? `${roles.length} roles` : roles.join(', ')}${place}`;
}

/** The keys of a context that tell a role nothing about its host. */
const commonKeys: ReadonlySet<PropertyKey> = new Set<keyof Context>(['ensure', 'check', 'note']);

/** A role that uses only `commonKeys` has the same probes on all hosts with its vars, so it runs for the first one only. */
async function queueProbes(run: RunState, target: ConnectedHost, step: HostStep, queue: Queue): Promise<void> {
  const { commonProbes } = run.probeCache;
  const known = commonProbes.get(step.prepared);
  if (known !== undefined) return known.forEach((script) => queue.probes.push({ target, script, role: step.role }));
  const ensured: Script[] = [];
  const accessed = new Set<PropertyKey>();
  await step.prepared.run(trackAccess(createPrefetchContext(run, target, step, queue, ensured), accessed));
  if ([...accessed].every((key) => commonKeys.has(key))) commonProbes.set(step.prepared, ensured);
}

/** The probes of the role's resources are also added to `ensured`. */
function createPrefetchContext(
  run: RunState,
  connected: ConnectedHost,
  step: HostStep,
  queue: Queue,
  ensured: Script[],
): Context {
  const toHandle = (target: ConnectedHost): HostHandle => ({
    host: target.host,
    facts: target.facts,
    ensure: createEnsure((resources) => {
      const probed = resources.filter(
        (resource) => needsProbe(resource, run.check) && isCacheable(resource.probe.script),
      );
      for (const { probe } of probed) {
        queue.probes.push({ target, script: probe.script, role: step.role });
        ensured.push(probe.script);
      }
      return Promise.resolve(resources.map(() => ({ status: 'ok', out: undefined })));
    }),
    async read(probe) {
      const result = new Promise<CommandResult>((resolve) =>
        queue.probes.push({ target, script: probe.script, role: step.role, resolve }),
      );
      return parseProbeResult(probe, await result, 'read');
    },
  });

  return buildContext({ ...run, check: true }, step, {
    ...toHandle(connected),
    async on(name) {
      const connection = run.pool.open(name);
      queue.connections.add(connection);
      return toHandle(await connection);
    },
    // Not queued, so that an unresponsive host does not delay the probes of other hosts.
    factsOfAll: (hosts = run.inventory) => gatherAllFacts(run.pool, hosts),
    note: () => undefined,
  });
}
