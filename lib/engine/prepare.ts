import { asKonvergeError, badInput, KonvergeError } from '../core/errors.ts';
import { isSameData } from '../core/objects.ts';
import { findVarInMessage } from '../inventory/find-var.ts';
import type { ShownVar } from '../inventory/show-vars.ts';
import type { HostView } from '../inventory/types.ts';
import type { Play, PlayOptions } from '../play/play.ts';
import type { PreparedStep, Step } from '../play/role.ts';
import { formatFailure } from '../report/failure.ts';
import { formatCount } from '../report/format.ts';
import { withSourceLocation } from './caller.ts';
import { validateOffline } from './offline.ts';
import { stepsFor } from './select-plays.ts';

export interface HostStep {
  readonly role: string;
  readonly dir: string | undefined;
  readonly tags: readonly string[];
  readonly prepared: PreparedStep;
}

/** A play whose vars have been parsed for every host. */
export interface PreparedPlay {
  readonly title: string;
  readonly hosts: readonly HostView[];
  readonly options: PlayOptions;
  stepsOn(host: HostView): readonly HostStep[];
}

/** The same mistake on 500 hosts is one mistake. */
interface Problem {
  readonly error: KonvergeError;
  readonly hosts: readonly string[];
}

type Problems = Map<string, Problem>;

/** Every var of a host, with the place that it comes from. */
export type VarLookup = (host: string) => readonly ShownVar[] | undefined;

interface Preparation {
  readonly inventory: readonly HostView[];
  readonly varsOf: VarLookup;
  readonly validate: boolean;
  readonly problems: Problems;
  /** each step as it was prepared for the host before */
  readonly last: Map<Step, Prepared>;
}

interface Prepared {
  readonly ready: HostStep;
  /** its rehearsal holds for every host with these vars */
  readonly isForAll: boolean;
}

/**
 * Everything that can be known to be wrong before the first connection: the vars of every role for every host, and,
 * by rehearsing each role against assumed facts, its templates. @throws BadInput with all problems at once
 * @param options.rehearsed - false where nothing will run: a rehearsal takes longer than all the rest
 */
export async function preparePlays(
  plays: readonly Play[],
  inventory: readonly HostView[],
  varsOf: VarLookup = () => undefined,
  { validate: rehearsed }: Pick<Preparation, 'validate'> = { validate: true },
): Promise<readonly PreparedPlay[]> {
  const problems: Problems = new Map();
  const preparation: Preparation = { inventory, varsOf, validate: rehearsed, problems, last: new Map() };
  const prepared: PreparedPlay[] = [];
  for (const play of plays) {
    const steps = new Map<string, readonly HostStep[]>();
    for (const host of play.hosts) {
      steps.set(host.name, await prepareHost(play, host, preparation));
    }
    const { title, hosts, options } = play;
    prepared.push({ title, hosts, options, stepsOn: (host) => steps.get(host.name) ?? [] });
  }
  throwAll([...problems.values()]);
  return prepared;
}

async function prepareHost(play: Play, host: HostView, preparation: Preparation): Promise<readonly HostStep[]> {
  const { varsOf, problems } = preparation;
  const ready: HostStep[] = [];
  for (const step of stepsFor(play, host)) {
    try {
      ready.push(await prepareStep(step, host, preparation));
    } catch (error) {
      const known = located(asKonvergeError(error).at({ host: host.name, role: step.role }), varsOf(host.name));
      const same = problems.get(known.message);
      problems.set(known.message, { error: same?.error ?? known, hosts: [...(same?.hosts ?? []), host.name] });
    }
  }
  return ready;
}

/** Hundreds of hosts mostly have the same vars: these are kept once, and what cannot turn out otherwise is rehearsed once. */
async function prepareStep(
  step: Step,
  host: HostView,
  { inventory, validate: rehearsed, last }: Preparation,
): Promise<HostStep> {
  const prepared = step.prepare(host, inventory);
  const before = last.get(step);
  const same = isSameData(before?.ready.prepared.vars, prepared.vars) ? before : undefined;
  const ready = same?.ready ?? { role: step.role, dir: step.dir, tags: step.tags, prepared };
  const isForAll = same?.isForAll === true || (rehearsed && (await validateOffline(prepared, step, host, inventory)));
  last.set(step, { ready, isForAll });
  return ready;
}

/** With the line of the var that it complains of, else with that of the role or playbook. */
function located(error: KonvergeError, vars: readonly ShownVar[] = []): KonvergeError {
  const { role = '' } = error.details.place ?? {};
  const blamed = error.code === 'BadInput' ? findVarInMessage(vars, role, error.message) : undefined;
  const { fix = 'correct what the role or the playbook does there' } = error.details;
  if (blamed === undefined) return withSourceLocation(error.with({ fix }));
  return error.at({ at: blamed.origin }).with({ fix: `correct ${blamed.path} there: ${fix}` });
}

function throwAll(problems: readonly Problem[]): void {
  const [first] = problems;
  if (first === undefined) return;
  if (problems.length === 1) throw inWords(first);
  const texts = problems.map((each) => formatFailure(inWords(each)));
  throw badInput(`${problems.length} problems, nothing was contacted:\n${texts.join('\n')}`, {
    fix: 'correct them and run again',
  });
}

function inWords({ error, hosts }: Problem): KonvergeError {
  // That no host was touched goes without saying here.
  const { touched: _, ...details } = error.details;
  const more = hosts.length > 1 ? `; the same on ${formatCount(hosts.length - 1, 'more host')}` : '';
  return new KonvergeError('BadInput', `${error.message}${more}`, { ...details, cause: error });
}
