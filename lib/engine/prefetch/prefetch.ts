import { yieldToEventLoop } from '../../core/event-loop.ts';
import type { HostView } from '../../inventory/types.ts';
import type { Context, HostHandle } from '../../play/role.ts';
import { templatesOf } from '../../play/template.ts';
import type { AnyResource, CommandResult, Outcome, Outcomes } from '../../resources/contract.ts';
import type { Script } from '../../script/sh.ts';
import { factsOfAll } from '../all-facts.ts';
import type { RunState } from '../context.ts';
import { isAsked } from '../ensure.ts';
import type { ConnectedHost } from '../host-pool.ts';
import type { HostStep, PreparedPlay } from '../prepare.ts';
import { parseProbeResult } from '../results.ts';

interface Question {
  readonly to: ConnectedHost;
  readonly script: Script;
  readonly answered: (result: CommandResult) => void;
}

/** What the roles of a host want to know, and which hosts they are still connecting to. */
interface Wants {
  readonly questions: Question[];
  readonly opening: Set<Promise<unknown>>;
}

/** The play that is under way, and those that come after it. */
export interface Now {
  readonly play: PreparedPlay;
  readonly later: readonly PreparedPlay[];
}

/** Milliseconds after which a host is asked anew at the beginning of a play, though nothing has been written. */
const oldAfter = 120_000;

/**
 * Afterwards the run remembers what the roles of this play will ask of this host, and those of the later ones too as long
 * as this run has written nothing at all. A host that it has written to is being built: there each role asks for itself.
 */
export async function lookAhead(run: RunState, { play, later }: Now, host: HostView): Promise<void> {
  const { probeCache: memory } = run;
  const since = memory.now();
  const before = memory.foreseen.get(host.name);
  const stands = before !== undefined && before.since === since && performance.now() - before.at < oldAfter;
  if (stands || memory.isWritten(host.name)) return;
  const steps = [play, ...(since === 0 ? later : [])].flatMap((each) => each.stepsOn(host));
  if (steps.length === 0) return;
  const opened = await run.pool.open(host.name);
  memory.foreseen.set(host.name, { since, at: performance.now() });
  await foresee(run, opened, steps);
}

/**
 * Afterwards the run remembers what these roles will ask if nothing is to be done: they are walked through all at once, as
 * if every `ensure` found its wish. That is one round trip for all of them, and one more for each question that hangs on an
 * earlier answer. Whatever goes wrong here goes wrong again when the role runs, and is told there.
 */
async function foresee(run: RunState, opened: ConnectedHost, steps: readonly HostStep[]): Promise<void> {
  const since = run.probeCache.now();
  const wants: Wants = { questions: [], opening: new Set() };
  for (const step of steps) {
    step.prepared.run(walking(run, opened, step.dir, wants)).catch(() => undefined);
    await yieldToEventLoop();
  }
  for (;;) {
    await Promise.allSettled(wants.opening);
    const round = wants.questions.splice(0);
    if (round.length === 0) return;
    const hosts = [...new Set(round.map(({ to }) => to))];
    await Promise.allSettled(
      hosts.map((host) =>
        askAll(
          run,
          host,
          round.filter(({ to }) => to === host),
          since,
        ),
      ),
    );
    await yieldToEventLoop();
  }
}

async function askAll(run: RunState, to: ConnectedHost, questions: readonly Question[], since: number): Promise<void> {
  const scripts = questions.map(({ script }) => script);
  const results = await run.probeCache.ask(to, scripts, since);
  for (const [i, result] of results.entries()) questions[i]?.answered(result);
}

function walking(run: RunState, opened: ConnectedHost, dir: string | undefined, wants: Wants): Context {
  const reach = (to: ConnectedHost): HostHandle => ({
    host: to.host,
    facts: to.facts,
    ensure: ensureAsWished(run, to, wants),
    read: async (probe) =>
      parseProbeResult(
        probe,
        await new Promise<CommandResult>((answered) => wants.questions.push({ to, script: probe.script, answered })),
        'read',
      ),
  });
  return {
    ...reach(opened),
    check: true,
    inventory: run.inventory,
    failedHosts: run.failedHosts,
    async on(name) {
      const opening = run.pool.open(name);
      wants.opening.add(opening);
      return reach(await opening);
    },
    // Not among what a round waits for: a host that does not answer holds up no question to another one.
    factsOfAll: () => factsOfAll(run.pool, run.inventory),
    ...templatesOf(dir),
    note: () => undefined,
  };
}

function ensureAsWished({ check }: RunState, to: ConnectedHost, { questions }: Wants): HostHandle['ensure'] {
  function ensure<const Rs extends readonly AnyResource[]>(...resources: Rs): Promise<Outcomes<Rs>>;
  function ensure(...resources: readonly AnyResource[]): Promise<readonly Outcome<unknown>[]> {
    const asked = resources.filter((each) => isAsked(each, check));
    for (const { probe } of asked) questions.push({ to, script: probe.script, answered: () => undefined });
    return Promise.resolve(resources.map(() => ({ status: 'ok', out: undefined })));
  }
  return ensure;
}
