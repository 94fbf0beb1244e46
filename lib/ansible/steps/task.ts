// Runs one Ansible module among the resources of a role.

import { join } from 'node:path';
import type { ZodType } from 'zod';
import { asKonvergeError, commandFailed, refused } from '../../core/errors.ts';
import type { ProgramCall } from '../../engine/program-resource.ts';
import { resourceTitle } from '../../engine/results.ts';
import { listNames } from '../../inventory/vars-names.ts';
import type { AnyResource, Change, ProgramOutcome } from '../../resources/contract.ts';
import { listChanges } from './events.ts';
import { markFinished, markStarted } from './notification.ts';
import type { Job } from './targets.ts';
import { runInPool } from './task-pool.ts';
import type { ModuleCall } from './task-process.ts';

export interface Task<Out> extends Pick<ModuleCall, 'keywords' | 'vars'> {
  readonly resource: AnyResource;
  readonly module: string;
  /** Describes a change for which the module reports no path. */
  readonly action: string;
  readonly schema: ZodType<Out>;
}

interface TaskResult {
  readonly changes: readonly Change[];
  /** Undefined if the module has not run. */
  readonly values?: unknown;
}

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
    return { changes: [{ path: task.action, dependsOn: resourceTitle(earlier.resource) }] };
  }
}

async function runModule<Out>(task: Task<Out>, call: ProgramCall, check: boolean): Promise<TaskResult> {
  const { context, host, dir } = call;
  const { resource, module, keywords, vars } = task;
  const isOwnModule =
    dir !== undefined && listNames(join(dir, 'library'), []).some((name) => name.split('.')[0] === module);
  const moduleCall: ModuleCall = { host: host.name, keywords, vars, onNote: (text) => context.note?.(text) };
  context.reportOutput('ansible', resource.id);
  const event = await runInPool(toJob(resource, call, check), isOwnModule ? dir : undefined, moduleCall).catch(
    (thrown: unknown) => {
      const error = asKonvergeError(thrown);
      throw error.with({ place: { ...error.details.place, resource: resourceTitle(resource) } });
    },
  );
  for (const text of event?.notes ?? []) context.note?.(text);
  if (event?.status !== 'ok')
    return { changes: check ? [{ path: task.action, dependsOn: 'its result, as it has no check mode' }] : [] };
  const showsDiff = call.run.invocation?.diff === true;
  return {
    changes: listChanges(event, task.action).map((change) => (showsDiff ? change : { path: change.path })),
    values: event.result,
  };
}

function toJob(resource: AnyResource, { run, role }: ProgramCall, check: boolean): Job {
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
    hosts: [],
    forks: 1,
    members: [],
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
