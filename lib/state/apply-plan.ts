import { badInput, type ErrorDetails, type KonvergeError, refused } from '../core/errors.ts';
import { konvergeVersion } from '../core/package-version.ts';
import { redact } from '../core/secret.ts';
import { describeVersionChange } from '../core/stored-format.ts';
import { isBatchStep } from '../engine/batch-step.ts';
import type { ResourceChange } from '../engine/context.ts';
import { createEmitter } from '../engine/emit.ts';
import type { ChangeHistory } from '../engine/ensure-steps/call.ts';
import type { PreparedPlay } from '../engine/prepare.ts';
import { describeChanges, resourceTitle } from '../engine/results.ts';
import { runPlays, type ScheduledRun, skipPlays } from '../engine/schedule.ts';
import { listNamedChanges } from '../report/changes.ts';
import type { RunEvent, Stop } from '../report/events.ts';
import { formatHostList } from '../report/host-names.ts';
import { currentSummaries } from '../resources/planned.ts';
import { collectPlannedChanges, type Plan, type PlannedChange } from './plan-file.ts';
import {
  matchesLegacyChanges,
  matchesOneOutcome,
  matchesPlainTask,
  withoutNewDetails,
  withoutPackageMarks,
} from './plan-wording.ts';
import { createChangeHistory } from './rollback.ts';

/** @throws BadInput if another program makes changes, because konverge cannot refuse those that are not planned */
export function assertPlannable(plays: readonly PreparedPlay[]): void {
  const steps = plays.flatMap((play) => play.hosts.flatMap((host) => play.stepsOn(host)));
  const roles = [...new Set(steps.filter(({ prepared }) => isBatchStep(prepared)).map(({ role }) => role))].join(',');
  if (roles === '') return;
  throw badInput(`a plan cannot restrict what Ansible changes in ${roles}`, {
    fix: `create the plan with --skip-tags ${roles}, or run without a plan`,
  });
}

/**
 * Applies exactly the plan. Every host is first checked again under its lock; if any host fails or has drifted, no host
 * is changed. The plays then run, and any change that is neither in the plan nor a rollback is refused before it is applied.
 */
export async function applyPlan(
  run: ScheduledRun,
  plays: readonly PreparedPlay[],
  plan: Plan,
): Promise<Stop | undefined> {
  const events: RunEvent[] = [];
  const emit = createEmitter((event) => events.push(event));
  const failedHosts = new Set<string>();
  const fail: ScheduledRun['fail'] = (host, play, error) => {
    failedHosts.add(host);
    run.fail(host, play, error);
  };
  const stop = await runPlays(
    { ...run, check: true, emit, failedHosts, fail, history: new Map(), declarations: undefined, skip: () => {} },
    plays,
  );

  // A check that has stopped has not seen all changes, so the missing ones are not drift.
  const found = stop === undefined ? [...compareWithCheck(plan, events)] : [];
  const drift = found.filter(([host]) => !failedHosts.has(host));
  for (const [host, error] of drift) run.fail(host, undefined, error);
  const rejected = [...failedHosts, ...drift.map(([host]) => host)];

  const unlisted = collectPlannedChanges(events).filter((change) => findPlanned(plan, change) === undefined);
  // Without drift, those are only details, such as the copy of a file that the plan replaces.
  const guard = createPlanGuard({ ...plan, changes: [...plan.changes, ...unlisted] });
  if (rejected.length === 0) return runPlays({ ...run, ...guard, listPlanned: (host) => listPaths(plan, host) }, plays);

  skipPlays(run, plays);
  return {
    cause: 'plan',
    reason: `the plan could not be confirmed on ${formatHostList(rejected)}, so no host was changed`,
  };
}

const listPaths = (plan: Plan, target: string): readonly string[] =>
  plan.changes.filter(({ host, on = host }) => on === target).flatMap(({ changes }) => changes.map(({ path }) => path));

const findPlanned = ({ changes }: Plan, change: ResourceChange): PlannedChange | undefined =>
  changes.find((planned) => planned.host === change.host && toKey(planned) === toKey(change));

/** Returns the drift of each host. In a plan of another release, some details may be missing or may be gone. */
function compareWithCheck(plan: Plan, events: readonly RunEvent[]): ReadonlyMap<string, KonvergeError> {
  if (plan.konverge === konvergeVersion) return findDrift(plan, collectPlannedChanges(events));

  const required = { ...plan, changes: withoutPackageMarks(plan.changes) };
  return findDrift(required, collectPlannedChanges(events.flatMap((event) => asPlanned(required, event))));
}

/** Returns the event as the release that wrote the plan would have reported it, if at all. */
function asPlanned(plan: Plan, event: RunEvent): readonly RunEvent[] {
  if (event.type !== 'resource' || !event.changes.some(({ isDetail }) => isDetail === true)) return [event];
  const changes = withoutNewDetails(findPlanned(plan, event)?.changes ?? [], event.changes);
  return changes.length === 0 ? [] : [{ ...event, changes }];
}

/** Returns, for each host that has drifted, an error for the first difference between the plan and a new check. */
function findDrift(plan: Plan, currentChanges: readonly PlannedChange[]): ReadonlyMap<string, KonvergeError> {
  const drift = new Map<string, KonvergeError>();
  const addDrift = (change: PlannedChange, planned: string, current: string): void => {
    const place = { host: change.host, role: change.role, resource: resourceTitle(change) };
    const message = `drifted from the plan (planned: ${planned}; now: ${current})`;
    if (!drift.has(change.host)) drift.set(change.host, planError(plan, message, { place }));
  };
  const isSame = (planned: PlannedChange, current: PlannedChange): boolean =>
    describe(planned) === describe(current) ||
    matchesPlainTask(planned, current) ||
    matchesOneOutcome(planned, current) ||
    (plan.konverge === undefined && matchesLegacyChanges(planned, current));
  for (const planned of plan.changes) {
    const current = currentChanges.find((change) => toKey(change) === toKey(planned));
    if (current === undefined) addDrift(planned, describe(planned), 'no change');
    else if (!isSame(planned, current)) addDrift(planned, describe(planned), describe(current));
  }
  for (const current of currentChanges) {
    if (!plan.changes.some((change) => toKey(change) === toKey(current)))
      addDrift(current, 'no change', describe(current));
  }
  return drift;
}

/**
 * Allows each planned change once, the changes that a planned summary stands for, and a rollback. Compares resources and
 * not values, because some values, such as join tokens, exist only during the apply. @throws Refused
 */
function createPlanGuard(plan: Plan): Required<Pick<ScheduledRun, 'assertPlanned' | 'changeHistoryOf'>> {
  const remaining = plan.changes.map(toKey);
  const histories = new Map<string, ChangeHistory>();
  const isSummarized = ({ host }: ResourceChange): boolean =>
    currentSummaries().some(({ kind, id }) =>
      plan.changes.some((planned) => planned.host === host && planned.kind === kind && planned.id === id),
    );
  return {
    assertPlanned(change, isRollback) {
      const index = remaining.indexOf(toKey(change));
      if (index >= 0) remaining.splice(index, 1);
      else if (!isRollback && !isSummarized(change))
        throw planError(plan, `${resourceTitle(change)} would change, but is not in the plan`);
    },
    changeHistoryOf: (host) => histories.getOrInsertComputed(host, createChangeHistory),
  };
}

/** After an update the cause may be konverge and not the host, so the message names both versions. */
function planError({ konverge }: Plan, message: string, details: Pick<ErrorDetails, 'place'> = {}): KonvergeError {
  const versionChange = describeVersionChange('the plan', konverge);
  const [fullMessage, action] =
    versionChange === undefined
      ? [message, 'review what changed on the host, then create a new plan']
      : [`${message}; ${versionChange}`, 'create a new plan with this version'];
  return refused(fullMessage, { ...details, fix: `${action}: --check --out FILE`, touched: false });
}

const toKey = ({ host, on, role, kind, id }: ResourceChange): string =>
  JSON.stringify([host, on, role, kind, redact(id)]);
const describe = (planned: PlannedChange): string => describeChanges(listNamedChanges(planned));
