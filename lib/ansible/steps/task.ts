// Runs one Ansible module among the resources of a role.

import { availableParallelism } from 'node:os';
import pLimit from 'p-limit';
import type { ZodType } from 'zod';
import { asKonvergeError, commandFailed, refused } from '../../core/errors.ts';
import type { ProgramCall } from '../../engine/program-resource.ts';
import { resourceTitle } from '../../engine/results.ts';
import type { AnyResource, Change, ProgramOutcome } from '../../resources/contract.ts';
import { listChanges, type TaskEvent } from './events.ts';
import { markFinished, markStarted } from './notification.ts';
import { findFailure } from './outcome.ts';
import { runAnsible } from './run.ts';
import type { Job, Target } from './targets.ts';

export interface Task<Out> {
  readonly resource: AnyResource;
  readonly target: Target;
  /** The vars of the play, with the module's arguments. */
  readonly vars: object;
  readonly schema: ZodType<Out>;
}

interface TaskResult {
  readonly changes: readonly Change[];
  /** Undefined if the module has not run. */
  readonly values?: unknown;
}

/** Each host starts an ansible-playbook of its own, which needs about 100 MB. */
const limit = pLimit(Math.max(5, availableParallelism()));

/** A module compares and changes in one call, so it runs once, and only in a pass that may change the host. */
export async function convergeTask<Out>(task: Task<Out>, call: ProgramCall): Promise<ProgramOutcome<Out>> {
  const { context } = call;
  const { resource } = task;
  context.throwIfInterrupted();
  await context.beforeApply();
  const startedAt = performance.now();
  try {
    const isWatched = context.watches?.has(resourceTitle(resource)) === true;
    if (call.hasPlan && (await predict(task, call)).changes.length > 0) context.assertPlanned(resource);
    const wasInterrupted = isWatched && (await markStarted(context.session, resource, context.check));
    const { changes, values } = await (context.check ? predict(task, call) : runModule(task, call, false));
    const isChanged = changes.length > 0;
    if (isChanged || wasInterrupted) context.changed.add(resource);
    if (isWatched && !context.check) await markFinished(context.session, resource, isChanged || wasInterrupted);
    if (isChanged && !context.check) await context.refreshFacts?.();
    context.conflicts?.record(resource, isChanged);
    const out = values === undefined ? undefined : parseResult(task.schema, values);
    const changed = context.check ? 'would-change' : 'changed';
    context.report(resource, isChanged ? changed : 'ok', changes, performance.now() - startedAt);
    return { status: isChanged ? changed : 'ok', out };
  } catch (error) {
    context.report(resource, 'failed', [], performance.now() - startedAt);
    throw asKonvergeError(error).at({ resource: resourceTitle(resource) });
  } finally {
    context.afterApply();
  }
}

/** With `--check`, the module may fail only because an earlier change, such as its package, has not been made. */
async function predict<Out>(task: Task<Out>, call: ProgramCall): Promise<TaskResult> {
  const { context, earlierChanges } = call;
  try {
    return await runModule(task, call, true);
  } catch (thrown) {
    const error = asKonvergeError(thrown);
    const earlier = earlierChanges.at(-1);
    if (!context.check || earlier === undefined || error.code !== 'CommandFailed') throw error;
    context.note?.(`${resourceTitle(task.resource)} fails without the earlier changes: ${error.message}`);
    return { changes: [{ path: 'run task', dependsOn: resourceTitle(earlier.resource) }] };
  }
}

async function runModule<Out>(task: Task<Out>, call: ProgramCall, check: boolean): Promise<TaskResult> {
  const { context, host } = call;
  const job = toJob(task, call, check);
  const events: TaskEvent[] = [];
  const outcome = await limit(() => {
    context.throwIfInterrupted();
    context.reportOutput('ansible', task.resource.id);
    return runAnsible(job, task.target, {
      onEvent(event) {
        if (event.type === 'task') events.push(event);
      },
      onNote: (text) => context.note?.(text),
    });
  });
  const failure = findFailure(outcome, host.name);
  if (failure !== undefined) {
    const place = { ...failure.details.place, resource: resourceTitle(task.resource) };
    throw failure.with({ place });
  }
  const event = events.at(-1);
  for (const text of event?.notes ?? []) context.note?.(text);
  if (event?.status !== 'ok')
    return { changes: check ? [{ path: 'run task', dependsOn: 'its result, as it has no check mode' }] : [] };
  const showsDiff = call.run.invocation?.diff === true;
  return {
    changes: listChanges(event).map((change) => (showsDiff ? change : { path: change.path })),
    values: event.result,
  };
}

function toJob<Out>({ vars, resource }: Task<Out>, { run, host, role }: ProgramCall, check: boolean): Job {
  const { invocation, abandoned: signal } = run;
  if (invocation === undefined || signal === undefined)
    throw refused(`${resourceTitle(resource)} cannot run on test hosts`, { fix: 'run the role from a playbook' });
  return {
    run: { ...run, check },
    signal,
    // The role has been selected already. The diff names what changes, which a plan records also without `--diff`.
    invocation: { ...invocation, diff: true, selection: { tags: [], skipTags: [] } },
    role,
    play: { title: role },
    tags: [],
    hosts: [host.name],
    forks: 1,
    members: [{ host, vars }],
  };
}

function parseResult<Out>(schema: ZodType<Out>, values: unknown): Out {
  const parsed = schema.safeParse(values);
  if (parsed.success) return parsed.data;
  const problems = parsed.error.issues.map(({ path, message }) => `${path.join('.')}: ${message}`);
  throw commandFailed(`the module's result does not match \`result\`: ${problems.join('; ')}`, {
    fix: 'compare the schema with the return values in ansible-doc; with --check, a module may omit some',
  });
}
