// Validates and runs a playbook, for both `main` and `run`.

import { dirname } from 'node:path';
import { formatCount } from '../core/count.ts';
import { asKonvergeError, badInput, KonvergeError } from '../core/errors.ts';
import { reportFault } from '../core/faults.ts';
import { withPlaceholders } from '../core/pins.ts';
import { currentRun } from '../core/run.ts';
import { warn } from '../core/warning.ts';
import { validateBatchSteps } from '../engine/batch-step.ts';
import { type HostStep, type PreparedPlay, preparePlays } from '../engine/prepare.ts';
import { dropEmptyPlays, selectPlays } from '../engine/select-plays.ts';
import { type ListSkippedSteps, prepareUnselectedSteps } from '../engine/skipped-roles.ts';
import { createCluster, type LoadedInventory, withoutLeavingHosts } from '../inventory/index.ts';
import { getValidationState } from '../inventory/problems.ts';
import type { Host } from '../inventory/types.ts';
import { findUnknownState, getUndecrypted } from '../inventory/unknown-vars.ts';
import { type DecidedVars, isSameDecision, withDecidedVars } from '../play/decided-vars.ts';
import type { Playbook } from '../play/play.ts';
import type { Stage } from '../play/stages.ts';
import { combineViews, printToStderr, type View } from '../report/index.ts';
import { compareReaders } from '../secrets/reader-notes.ts';
import { assertPlannable } from '../state/apply-plan.ts';
import { fingerprintCode } from '../state/code-fingerprint.ts';
import { journalDirectory, readLastRun } from '../state/journal.ts';
import { assertPlanHostsExist, assertPlanVarsMatch, assertPlanWritable, readPlan } from '../state/plan-file.ts';
import { findRemainingWork, requireResumableRun } from '../state/resume.ts';
import { assertNoSelectionFlags, type SelectionFlags, startAtRole } from '../state/selection.ts';
import {
  createFactsSession,
  deferConditions,
  describeUnchecked,
  type FactsSession,
  type Validation,
  validateKnownVars,
  validateWithFacts,
} from './ansible-facts.ts';
import { checkProject, formatFault } from './check-project.ts';
import type { PlaybookWithFlags } from './custom-flags.ts';
import { buildPlays } from './empty-groups.ts';
import type { Flags } from './flags.ts';
import { type Frontend, reportEarlyEnd } from './frontend.ts';
import type { Hooks } from './hooks.ts';
import {
  inventoryModuleOf,
  inventoryPathOf,
  loadCliInventory,
  loadCliInventoryQuietly,
  readCliPins,
  readVarsArguments,
  resolveLimit,
} from './inventory.ts';
import { formatListing, formatVarsListing } from './listing.ts';
import { findProjectRoot, isPackaged } from './program.ts';
import { requireConfirmation } from './prompts.ts';
import { createFileViews, type PreparedRun, runPlaybook } from './run-playbook.ts';
import { allowsStages, runInStages } from './stages.ts';
import { validateTags } from './validate-tags.ts';

export interface RunRequest<G extends string, V> {
  readonly definition: PlaybookWithFlags<G, V>;
  readonly flags: Flags;
  /** The playbook's file. */
  readonly program: string;
  /** A folder of the project whose settings apply. Undefined for that of the inventory. */
  readonly project: string | undefined;
  readonly hooks: Hooks;
  readonly frontend: Frontend;
}

export const isListing = ({ list, showVars }: Flags): boolean => list !== undefined || showVars !== undefined;

/** Returns the exit code. @throws an error that belongs to no host */
export async function execute<G extends string, V>(request: RunRequest<G, V>): Promise<number> {
  const { flags, frontend } = request;
  let hasStarted = false;
  const createView = (): View => {
    hasStarted = true;
    return frontend.createView();
  };
  try {
    const exitCode = await validateAndRun({ ...request, frontend: { ...frontend, createView } });
    if (flags.json && flags.validate && !isListing(flags)) await reportEarlyEnd(createView());
    return exitCode;
  } catch (error) {
    if (hasStarted || isListing(flags)) throw error;
    // The error may be that one of these files cannot be written.
    const files = await createFileViews({ ...flags, report: undefined }).catch(() => []);
    await reportEarlyEnd(combineViews(flags.json ? [createView(), ...files] : files), asKonvergeError(error));
    throw error;
  }
}

async function validateAndRun<G extends string, V>(request: RunRequest<G, V>): Promise<number> {
  const { definition, flags, program, hooks, frontend } = request;
  const book = definition.book(flags.custom);
  const offline = flags.validate || isListing(flags);
  // A listing downloads nothing, so it works before the first `lock`.
  const pins = isListing(flags) ? { pins: withPlaceholders(readCliPins(flags, program)) } : {};

  const validate = async (lookupHosts?: readonly string[]): Promise<ValidatedRun<G, V>> => {
    const inventory = await loadCliInventory<G, V>(
      { ...flags, offline, isIdentityOptional: offline, lookupHosts, conventions: hooks.conventions, ...pins },
      program,
      book.optional,
    );
    if (flags.showVars !== undefined) frontend.print(await formatVarsListing(flags.showVars, inventory));
    hooks.checkInventory?.(inventory, program);
    const inventoryFile = inventoryPathOf(flags, program);
    const selection = resolveSelection(book.name, flags, inventoryFile);
    const invocation = { book, flags, program, frontend, inventoryFile, hooks, ...selection };
    return { invocation, ...(await validateKnownVars(inventory, (loaded) => selectAndValidate(invocation, loaded))) };
  };

  // Ansible's lookups may have side effects, so a listing runs only those that it needs.
  if (flags.showVars !== undefined) return runSelection(definition, await validate([flags.showVars]));
  if (flags.list !== undefined) {
    const listed = await validate([]);
    return runSelection(definition, listed.selected instanceof KonvergeError ? await validate() : listed);
  }

  const inventory = inventoryModuleOf(flags, program);
  const modules = [...(isPackaged(program) ? [] : [program]), ...(flags.given === undefined ? [inventory] : [])];
  // `--validate` has nothing to go on with.
  const isStrict = flags.isStrict || flags.validate;
  const project = { start: request.project ?? dirname(inventory), modules, isStrict };
  const validated = await checkProject(project, async () => {
    const result = await validate();
    // A real run must stay possible, because it is what rotates the secrets.
    if (flags.validate) await reportReaders(findProjectRoot(project.start));
    return result;
  });
  return runSelection(definition, validated);
}

async function reportReaders(root: string): Promise<void> {
  const { faults, notes } = await compareReaders(root);
  for (const found of faults) reportFault(found);
  for (const note of notes) warn(formatFault(note), note.id);
}

/** A playbook with its command line. */
type Invocation<G extends string, V> = ReturnType<typeof resolveSelection> & {
  readonly book: Playbook<G, V>;
  readonly flags: Flags;
  readonly program: string;
  readonly inventoryFile: string;
  readonly hooks: Hooks;
  readonly frontend: Frontend;
};

type Selected<G extends string, V> = Awaited<ReturnType<typeof selectAndValidate<G, V>>>;

interface ValidatedRun<G extends string, V> extends Validation<G, V, Selected<G, V>> {
  readonly invocation: Invocation<G, V>;
}

/** Returns the result of `--validate` or of a listing. */
function describeOffline<G extends string, V>(validated: ValidatedRun<G, V>): string {
  const { invocation, selected, readHosts } = validated;
  const { book, flags } = invocation;
  const unchecked = describeUnchecked(validated);
  const undecrypted = describeUndecrypted(selected);
  if (undecrypted !== undefined) warn(undecrypted, 'needs-identity');

  if (flags.list === undefined) {
    if (unchecked !== undefined) warn(unchecked, 'needs-facts');
    if (selected instanceof KonvergeError) return 'The other vars are valid. No host was contacted.';
    return formatValidationSummary(selected.prepared, unchecked === undefined);
  }

  if (selected instanceof KonvergeError) {
    const fix = undecrypted === undefined ? 'run --check instead' : 'provide an age identity that decrypts it';
    throw badInput(`the plays cannot be listed, because ${selected.message}`, { fix });
  }
  if (readHosts.length > 0)
    printToStderr('note: a step whose condition needs facts or a lookup is listed for every host');
  return formatListing(flags.list, book.name, selected.runnable);
}

/** Names the code that has needed a value that was not decrypted. Returns undefined if there is none. */
function describeUndecrypted(
  selected: { readonly prepared: readonly PreparedPlay[] } | KonvergeError,
): string | undefined {
  if (selected instanceof KonvergeError)
    return findUnknownState(selected) === 'encrypted'
      ? `the playbook and its roles were not checked, because ${selected.message}`
      : undefined;

  const roles = new Set(
    listSteps(selected.prepared).flatMap(({ role, needsIdentity }) => (needsIdentity === true ? role : [])),
  );
  if (roles.size === 0) return undefined;
  return `checked only up to the first use of a value that was not decrypted, and assumed to apply if their condition needs one: ${[...roles].join(', ')}`;
}

const listSteps = (plays: readonly PreparedPlay[]): readonly HostStep[] =>
  plays.flatMap((play) => play.hosts.flatMap((host) => play.stepsOn(host)));

async function runSelection<G extends string, V>(
  definition: PlaybookWithFlags<G, V>,
  validated: ValidatedRun<G, V>,
): Promise<number> {
  const { invocation } = validated;
  const { book, flags, frontend } = invocation;
  if (flags.showVars !== undefined) return 0;
  if (flags.list !== undefined || flags.validate) {
    frontend.print(describeOffline(validated));
    return 0;
  }

  const facts = createFactsSession(flags, invocation.hooks, invocation.selection.limit);
  const { inventory, selected } = await validateWithFacts(
    validated,
    (loaded) => selectAndValidate(invocation, loaded),
    facts,
  );

  const { selection, runnable, prepared } = selected;
  const needsConsent = definition.consent !== undefined;
  const run = { ...toRun(invocation, inventory, selected), needsConsent, prompter: facts.prompter() };
  const targets = inventory.hosts.filter(({ name }) =>
    runnable.some((play) => play.hosts.some((host) => host.name === name)),
  );

  if (run.plan !== undefined || flags.out !== undefined) assertPlannable(prepared);
  if (run.plan !== undefined) assertPlanVarsMatch(run.plan, targets, inventory.givenVars);
  if (flags.out !== undefined) assertPlanWritable(flags.out);
  if (definition.consent !== undefined && !flags.check) {
    const confirmation = definition.consent(targets, flags.custom, createCluster(inventory).leaving.hosts);
    await requireConfirmation(confirmation, flags.custom['yes'], frontend.terminal());
  }

  const exitCode = await (book.stages !== undefined && allowsStages(book.stages, run)
    ? runInStages(book.stages, run, (stage, isFirst) => prepareStage(invocation, stage, isFirst, facts))
    : runPlaybook(run));

  const isFullRun = selection.tags.length === 0 && selection.skipTags.length === 0 && selection.limit === undefined;
  if (book.epilogue !== undefined && exitCode === 0 && isFullRun && !flags.check && !flags.json) {
    frontend.print(`\n${book.epilogue({ folder: inventory.folder, inventoryFlag: flags.inventory })}`);
  }
  return exitCode;
}

/** If a var that the defaults read is not known yet, the plays are validated without them. */
function assumeVars<G extends string, V>(
  { guard }: Playbook<G, V>,
  { hosts }: LoadedInventory<G, V>,
): DecidedVars<unknown> {
  try {
    return guard?.defaults?.assume(hosts) ?? new Map();
  } catch (error) {
    if (findUnknownState(error) === undefined) throw error;
    return new Map();
  }
}

/** Builds the plays that the selection leaves, and validates their roles offline. @throws BadInput */
async function selectAndValidate<G extends string, V>(
  { book, flags, plan, selection }: Invocation<G, V>,
  loaded: LoadedInventory<G, V>,
  decided: DecidedVars<unknown> = assumeVars(book, loaded),
) {
  const inventory = { ...loaded, hosts: withDecidedVars(loaded.hosts, decided) };
  if (plan !== undefined) assertPlanHostsExist(plan, inventory.hosts);
  const stored = plan === undefined ? flags.resume && "the last run's limit" : "the plan's limit";
  const hosts = resolveLimit(selection.limit, inventory, stored || '--limit');
  currentRun().limit = hosts;

  const cluster = createCluster(inventory, book.optional);
  const built = buildPlays(book, hosts === undefined ? cluster : { ...cluster, isSelected: (name) => hosts.has(name) });
  const plays = inventory.facts === undefined && !getUndecrypted().isPresent ? built : built.map(deferConditions);

  const foreignTags = validateTags(selection, plays);
  const selected = selectPlays(plays, { ...selection, hosts });
  if (selected.length === 0) {
    throw badInput('nothing to run: no role matches the selected tags and hosts', {
      fix: 'run --list-tasks without --tags and --limit to see all roles',
    });
  }

  const runnable = dropEmptyPlays(startAtRole(selected, selection.startAt));
  const staying = withoutLeavingHosts(inventory.hosts);
  const prepared = await preparePlays(runnable, staying, inventory.showVars, { validate: flags.list === undefined });
  if (flags.list === undefined)
    await validateBatchSteps(prepared, {
      plays,
      foreignTags,
      inventory,
      selection,
      vars: await readVarsArguments(flags.vars),
    });

  const hasAllSteps = selection.tags.length + selection.skipTags.length === 0 && selection.startAt === undefined;
  // With `on`, a role can act on a host that the limit leaves out.
  const listUnselected: ListSkippedSteps = (host) =>
    hasAllSteps && hosts?.has(host) === true ? [] : prepareUnselectedSteps(plays, runnable, host, staying);
  const isComplete = hasAllSteps && hosts === undefined;
  return { selection, runnable, prepared, decided, listUnselected: isComplete ? undefined : listUnselected };
}

function toRun<G extends string, V>(
  invocation: Invocation<G, V>,
  inventory: LoadedInventory<G, V>,
  { selection, runnable, prepared, decided, listUnselected }: Selected<G, V>,
): PreparedRun & { readonly inventory: readonly Host<V>[] } {
  const { book, flags, program, inventoryFile, plan, lastRun, hooks, frontend } = invocation;
  const roleDirs = runnable.flatMap((play) => play.steps.flatMap(({ dir }) => dir ?? []));
  // Only the journal uses the code fingerprint, and check mode writes no journal.
  const fingerprint = {
    inventory: inventory.hosts,
    ...(flags.check ? { code: '' } : fingerprintCode(program, roleDirs)),
  };

  const remaining = lastRun === undefined ? undefined : findRemainingWork(prepared, lastRun, fingerprint);
  const resumed = lastRun === undefined || remaining === undefined ? undefined : { ...remaining, run: lastRun };
  const plays = remaining?.plays ?? prepared;

  return {
    playbook: book.name,
    program,
    flags,
    selection,
    ...fingerprint,
    loaded: inventory,
    inventoryFile,
    plan,
    resumed,
    plays,
    listSkippedSteps:
      remaining === undefined
        ? listUnselected
        : (host) => [...(remaining.completedSteps.get(host) ?? []), ...(listUnselected?.(host) ?? [])],
    guard: book.guard,
    async rebuild(observed) {
      if (isSameDecision(observed, decided)) return undefined;
      getValidationState().hasContactedHosts = true;
      return toRun(invocation, inventory, await selectAndValidate(invocation, inventory, observed));
    },
    hooks,
    frontend,
  };
}

async function prepareStage<G extends string, V>(
  first: Invocation<G, V>,
  stage: Stage | undefined,
  isFirst: boolean,
  facts: FactsSession,
) {
  const { book, flags, program } = first;
  const { conventions } = first.hooks;
  const invocation = isFirst ? first : { ...first, lastRun: undefined };
  const loaded = await loadCliInventoryQuietly<G, V>({ ...flags, stage, conventions }, program, book.optional);
  const validate = (next: LoadedInventory<G, V>): Promise<Selected<G, V>> => selectAndValidate(invocation, next);
  const { inventory, selected } = await validateWithFacts(await validateKnownVars(loaded, validate), validate, facts);
  return toRun(invocation, inventory, selected);
}

/** Returns the selection from the flags, the plan (`--plan`) or the journal (`--resume`). @throws BadInput */
function resolveSelection(playbook: string, flags: Flags, inventoryFile: string) {
  const { tags, skipTags, limit, startAt } = flags;
  const fromFlags: SelectionFlags = {
    tags,
    skipTags,
    ...(limit === undefined ? {} : { limit }),
    ...(startAt === undefined ? {} : { startAt }),
  };
  if (flags.plan !== undefined) {
    assertNoSelectionFlags('--plan', fromFlags);
    const plan = readPlan(flags.plan, playbook);
    return { plan, lastRun: undefined, selection: plan.selection };
  }
  if (!flags.resume) return { plan: undefined, lastRun: undefined, selection: fromFlags };
  assertNoSelectionFlags('--resume', fromFlags);
  const lastRun = requireResumableRun(readLastRun(journalDirectory(inventoryFile), playbook, inventoryFile), playbook);
  return { plan: undefined, lastRun, selection: lastRun.selection };
}

function formatValidationSummary(plays: readonly PreparedPlay[], isComplete: boolean): string {
  const hosts = new Set(plays.flatMap((play) => play.hosts.map(({ name }) => name)));
  const steps = listSteps(plays);
  const roles = new Set(steps.map(({ role }) => role));
  const partial = new Set(steps.flatMap(({ role, isCheckedInPart }) => (isCheckedInPart === true ? role : [])));
  const limit = `\nOnly --check can validate what follows the first read, on or factsOfAll of: ${[...partial].join(', ')}.`;
  const lacking = [...(isComplete ? [] : ['facts']), ...(getUndecrypted().isPresent ? ['encrypted value'] : [])];
  const extent = lacking.length === 0 ? '' : ` as far as they need no ${lacking.join(' or ')}`;
  return `${formatCount(roles.size, 'role')} for ${formatCount(hosts.size, 'host')}: vars and templates are valid${extent}. No host was contacted.${partial.size === 0 ? '' : limit}`;
}
