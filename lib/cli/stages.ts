import { asKonvergeError, KonvergeError } from '../core/errors.ts';
import { addProjectNote } from '../core/warning.ts';
import { createHostPool, type HostPool } from '../engine/host-pool.ts';
import { runProbe } from '../engine/results.ts';
import { createGuardReader } from '../engine/run-guard.ts';
import { withoutLeavingHosts } from '../inventory/index.ts';
import type { Host } from '../inventory/types.ts';
import { withDecidedVars } from '../play/decided-vars.ts';
import type { Guard } from '../play/guard.ts';
import type { Stage, Stages } from '../play/stages.ts';
import { laterStepsNoteId } from '../report/drift.ts';
import { printToStderr } from '../report/index.ts';
import { stageFile } from '../state/stage-file.ts';
import { collectCredentials, rememberAnswers } from './credentials.ts';
import { resolveLimit } from './inventory.ts';
import { requireConfirmation } from './prompts.ts';
import { listTargets, type PreparedRun, runPlaybook } from './run-playbook.ts';

type StageRun<V> = PreparedRun & { readonly inventory: readonly Host<V>[] };

/** Loads and validates the run of a stage, or of the target. Only the first run continues the journal of `--resume`. */
type Prepare<V> = (stage: Stage | undefined, isFirst: boolean) => Promise<StageRun<V>>;

/** A stage needs every role and the hosts that it cannot skip, and a plan file describes one run. */
export function allowsStages<V>(stages: Stages<V>, run: StageRun<V>): boolean {
  const { selection, flags } = run;
  if (selection.tags.length > 0) return false;
  if ([selection.startAt, flags.plan, flags.out].some((value) => value !== undefined)) return false;
  if (stages.canSkip === undefined) return selection.limit === undefined;
  return listSkippedHosts(run).every((host) => stages.canSkip?.(host));
}

function listSkippedHosts<V>({ selection, loaded, inventory }: StageRun<V>): readonly Host<V>[] {
  const selected = resolveLimit(selection.limit, loaded);
  return withoutLeavingHosts(inventory).filter(({ name }) => selected?.has(name) === false);
}

/**
 * Runs the stages that the hosts need and then `target`, and stops at the first run that fails. All are validated before
 * the first one starts. `--check` checks only the first, because the others start from its result.
 */
export async function runInStages<V>(stages: Stages<V>, target: StageRun<V>, prepare: Prepare<V>): Promise<number> {
  const prompter = rememberAnswers(target.prompter);
  const file = stageFile(target.inventoryFile, target.playbook);
  const found = await findStages(stages, { ...target, prompter: prompter() }, file.read());
  if (found.length === 0) return runPlaybook({ ...target, prompter: prompter() });
  const steps = [];
  for (const [i, stage] of [...found, undefined].entries()) {
    const run = await prepare(stage, i === 0).catch((error: unknown) => Promise.reject(inStage(error, stage)));
    const title = `step ${i + 1} of ${found.length + 1}: ${stages.describe(withoutLeavingHosts(run.inventory))}`;
    steps.push({ stage, run, title });
  }
  printToStderr(
    [`${target.playbook} takes ${steps.length} steps:`, ...steps.map(({ title }) => `  ${title}`)].join('\n'),
  );
  const consent = found.find((stage) => stage.consent !== undefined)?.consent;
  if (consent !== undefined && !target.flags.check)
    await requireConfirmation(consent, target.flags.custom['yes'], target.frontend.terminal());

  for (const { stage, run, title } of steps) {
    const { check } = run.flags;
    printToStderr(check ? `checking ${title}\nThe vars of the later steps are valid.` : title);
    if (!check && stage !== undefined) file.write(stage.name);
    if (check && run.flags.exitCode) {
      const later = steps.slice(1).map((step) => step.title);
      addProjectNote(`the later steps will make changes: ${later.join('; ')}`, laterStepsNoteId);
    }
    const exitCode = await runPlaybook({ ...run, prompter: prompter() });
    if (check || exitCode !== 0) return exitCode;
    file.remove();
  }
  return 0;
}

async function findStages<V>(stages: Stages<V>, run: StageRun<V>, interrupted: string | undefined) {
  const { hosts, options } = await collectCredentials(
    run.inventory,
    new Set(listTargets(run)),
    run.flags,
    run.prompter,
  );
  const { needsSupportedSystem } = run.hooks;
  const pool = createHostPool(hosts, { check: true, connection: options, needsSupportedSystem });
  try {
    // The probes of `find` must not run on hosts that the guard refuses. The run itself reports those.
    if (run.guard !== undefined && (await isRefused(run.guard, hosts, pool))) return [];
    return await stages.find({
      hosts: withoutLeavingHosts(run.inventory),
      skippedHosts: listSkippedHosts(run).map(({ name }) => name),
      interrupted,
      read: async (host, probe) => runProbe((await pool.open(host)).session, probe),
    });
  } finally {
    await pool.close();
  }
}

async function isRefused(guard: Guard<unknown>, hosts: readonly Host[], pool: HostPool): Promise<boolean> {
  const read = createGuardReader((host) => pool.open(host));
  const decided = (await guard.defaults?.observe({ hosts, read })) ?? new Map();
  return (await guard.check({ hosts: withDecidedVars(hosts, decided), read })).length > 0;
}

function inStage(cause: unknown, stage: Stage | undefined): unknown {
  const { code, message, details } = asKonvergeError(cause);
  if (stage === undefined || code !== 'BadInput') return cause;
  return new KonvergeError(code, `the vars do not work for the step to ${stage.name}: ${message}`, details);
}
