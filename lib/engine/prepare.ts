import { formatCount } from '../core/count.ts';
import { asKonvergeError, badInput, KonvergeError } from '../core/errors.ts';
import { inFaultScope } from '../core/faults.ts';
import { groupBy, isSameData } from '../core/objects.ts';
import { warn } from '../core/warning.ts';
import { findVarInMessage } from '../inventory/find-var.ts';
import { getValidationState } from '../inventory/problems.ts';
import type { ShownVar } from '../inventory/show-vars.ts';
import type { HostView } from '../inventory/types.ts';
import { findUnknownState, getUndecrypted } from '../inventory/unknown-vars.ts';
import type { Play, PlayOptions } from '../play/play.ts';
import type { PreparedStep, Step } from '../play/role.ts';
import { formatFailure } from '../report/failure.ts';
import { hasOwnPlays, isBatchStep } from './batch-step.ts';
import { withSourceLocation } from './caller.ts';
import { validateOffline } from './offline.ts';
import { reportSharedFiles } from './owned-files.ts';
import { describeUnensured, furthestUse, type ResourceUse } from './resource-use.ts';
import type { Watches } from './watches.ts';

export interface HostStep {
  readonly role: string;
  readonly dir: string | undefined;
  readonly tags: readonly string[];
  readonly prepared: PreparedStep;
  /** What the role's handlers watch, as found by the offline validation. */
  readonly watches?: Watches;
  /** The `owns` of its resources, from the same validation. */
  readonly owns?: Readonly<Record<string, string>>;
  /** Set if that validation ended at a call that needs a real host. */
  readonly isCheckedInPart?: boolean;
  /** Set if the step needs a value that was not decrypted, so that it is not validated. */
  readonly needsIdentity?: boolean;
  /** The index of a `BatchStep` in its play. */
  readonly index?: number;
  /** Lists the hosts of the play to which a `BatchStep` applies. */
  readonly listHosts?: () => readonly string[];
}

/** A play whose vars have been parsed for every host. */
export interface PreparedPlay {
  readonly title: string;
  readonly hosts: readonly HostView[];
  readonly options: PlayOptions;
  stepsOn(host: HostView): readonly HostStep[];
}

/** Returns every var of a host with its origin. */
export type VarLookup = (host: string) => readonly ShownVar[] | undefined;

interface Preparation {
  readonly inventory: readonly HostView[];
  readonly lookupVars: VarLookup;
  readonly validate: boolean;
  /** The errors so far, each with its host. */
  readonly errors: { readonly host: string; readonly error: KonvergeError }[];
  /** The result of preparing each step for the previous host. */
  readonly last: Map<Step, Prepared>;
  /** What each step has done with its resources, on the host where it has done most. */
  readonly uses: Map<Step, ResourceUse>;
}

interface Prepared {
  readonly ready: HostStep;
  /** Whether the offline validation holds for every host with these vars. */
  readonly isHostIndependent: boolean;
}

/**
 * Parses the vars of every role for every host, and validates each role offline, before the first connection.
 * @param options.validate - false skips the offline validation, which is the slowest part, when nothing will run
 * @throws BadInput with all problems
 */
export async function preparePlays(
  plays: readonly Play[],
  inventory: readonly HostView[],
  lookupVars: VarLookup = () => undefined,
  { validate }: Pick<Preparation, 'validate'> = { validate: true },
): Promise<readonly PreparedPlay[]> {
  const preparation: Preparation = { inventory, lookupVars, validate, errors: [], last: new Map(), uses: new Map() };
  const prepared: PreparedPlay[] = [];
  for (const play of plays) {
    const steps = new Map<string, readonly HostStep[]>();
    for (const host of play.hosts) {
      steps.set(host.name, await prepareHost(play, host, preparation));
    }
    const { title, hosts, options } = play;
    prepared.push({ title, hosts, options, stepsOn: (host) => steps.get(host.name) ?? [] });
  }
  throwIfErrors(preparation);
  reportSharedFiles(prepared, inventory);
  for (const [{ role }, use] of preparation.uses) if (use === 'built') warn(describeUnensured(role), 'nothing-ensured');
  return prepared;
}

async function prepareHost(play: Play, host: HostView, preparation: Preparation): Promise<readonly HostStep[]> {
  const { lookupVars, errors } = preparation;
  const ready: HostStep[] = [];
  for (const [index, step] of play.steps.entries()) {
    if (!step.isFor(host)) continue;
    const { reads } = getUndecrypted();
    const needsIdentity = (): boolean => getUndecrypted().reads > reads;
    try {
      const hostStep = await inFaultScope({ host: host.name }, () => prepareStep(step, host, preparation));
      const placed = isBatchStep(hostStep.prepared) ? placeInPlay(hostStep, play, index) : hostStep;
      ready.push(needsIdentity() ? { ...placed, needsIdentity: true } : placed);
    } catch (error) {
      const located = asKonvergeError(error).at({ host: host.name, role: step.role });
      const state = findUnknownState(error);
      if (needsIdentity()) ready.push({ ...failingStep(step, located), needsIdentity: true });
      else if (state === 'pending' || state === 'unavailable') ready.push(failingStep(step, located));
      else errors.push({ host: host.name, error: addLocation(located, lookupVars(host.name)) });
    }
  }
  return ready;
}

/** A step whose vars lack facts is no fault of the project. It fails its host if the run reaches it. */
const failingStep = ({ role, dir, tags }: Step, error: KonvergeError): HostStep => ({
  role,
  dir,
  tags,
  prepared: { vars: undefined, run: () => Promise.reject(error) },
});

/** @throws BadInput if the play would start a program with plays of its own several times */
function placeInPlay(hostStep: HostStep, { options, hosts, steps }: Play, index: number): HostStep {
  if (hasOwnPlays(hostStep.prepared) && (options.serial !== undefined || options.oneByOne !== undefined))
    throw badInput(`${hostStep.role} has plays of its own, so its play cannot have serial or oneByOne`, {
      fix: `give the step a play without them, and set serial in ${hostStep.role}`,
    });
  const listHosts = (): readonly string[] => hosts.filter((host) => steps[index]?.isFor(host)).map(({ name }) => name);
  return { ...hostStep, index, listHosts };
}

/** Most hosts have identical vars, so they share one prepared step and, where possible, one offline validation. */
async function prepareStep(
  step: Step,
  host: HostView,
  { inventory, validate, last, uses }: Preparation,
): Promise<HostStep> {
  const prepared = step.prepare(host, inventory);
  const previous = last.get(step);
  const shared = isSameData(previous?.ready.prepared.vars, prepared.vars) ? previous : undefined;
  const base: HostStep = shared?.ready ?? { role: step.role, dir: step.dir, tags: step.tags, prepared };
  const offline =
    validate && shared?.isHostIndependent !== true ? await validateOffline(prepared, step, host, inventory) : undefined;
  if (offline !== undefined) uses.set(step, furthestUse(uses.get(step), offline.use));
  const hasFindings = offline !== undefined && offline.watches.size + Object.keys(offline.owns).length > 0;
  const found = hasFindings ? { ...base, watches: offline.watches, owns: offline.owns } : base;
  const ready =
    offline?.isPartial === true && found.isCheckedInPart !== true ? { ...found, isCheckedInPart: true } : found;
  last.set(step, { ready, isHostIndependent: offline?.isHostIndependent ?? shared?.isHostIndependent === true });
  return ready;
}

/** Adds the location of the var that the error mentions, or else the line of the role or playbook. */
function addLocation(error: KonvergeError, vars: readonly ShownVar[] = []): KonvergeError {
  const { role = '', at } = error.details.place ?? {};
  const culprit =
    error.code === 'BadInput' && at === undefined ? findVarInMessage(vars, role, error.message) : undefined;
  const { fix = 'correct the role or playbook at that line' } = error.details;
  if (culprit === undefined) return withSourceLocation(error.with({ fix }));
  return error.at({ at: culprit.origin }).with({ fix: `correct ${culprit.path} at that line: ${fix}` });
}

/** Reports each distinct message once, with the number of hosts on which it occurs. */
function throwIfErrors({ errors }: Preparation): void {
  const groups = [...groupBy(errors, ({ error }) => error.message).values()];
  const problems = groups.map(([{ error }, ...others]) => toBadInput(error, others.length));
  const [first] = problems;
  if (first === undefined) return;
  if (problems.length === 1) throw first;
  const texts = problems.map((problem) => formatFailure(problem));
  const effect = getValidationState().hasContactedHosts ? 'changed' : 'contacted';
  throw badInput(`${problems.length} problems found; no host was ${effect}:\n${texts.join('\n')}`, {
    fix: 'correct them and run again',
  });
}

function toBadInput(error: KonvergeError, otherHosts: number): KonvergeError {
  // No host has been contacted yet, so `touched` adds no information.
  const { touched: _, ...details } = error.details;
  const suffix = otherHosts > 0 ? ` (also on ${formatCount(otherHosts, 'other host')})` : '';
  return new KonvergeError('BadInput', `${error.message}${suffix}`, { ...details, cause: error });
}
