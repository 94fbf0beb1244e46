import { formatCount } from '../core/count.ts';
import { badInput } from '../core/errors.ts';
import { konvergeVersion } from '../core/package-version.ts';
import { describeVersionChange } from '../core/stored-format.ts';
import { isBatchStep } from '../engine/batch-step.ts';
import type { HostStep, PreparedPlay } from '../engine/prepare.ts';
import { createStepFingerprinter, type SharedInputs } from './fingerprint.ts';
import type { CompletedRole, PastRun } from './journal.ts';

/** @throws BadInput if there is no run to resume */
export function requireResumableRun(run: PastRun | undefined, playbook: string): PastRun {
  if (run === undefined) {
    throw badInput(`--resume: found no previous run of ${playbook} for this inventory`, {
      fix: 'run without --resume; resources that are up to date are not changed',
    });
  }
  if (run.completed !== undefined) {
    throw badInput(`--resume: the last run of ${playbook} completed at ${run.completed}`, {
      fix: 'run without --resume',
    });
  }
  if (run.plan !== undefined) {
    throw badInput(`--resume: the last run of ${playbook} applied the plan ${run.plan} and cannot be resumed`, {
      fix: 'create a plan for the remaining changes (--check --out FILE) and apply it, or run without --resume',
    });
  }
  return run;
}

type CompletedStep = HostStep & { readonly isCompleted: true };

export interface RemainingWork {
  readonly plays: readonly PreparedPlay[];
  /** The roles of the last run that are not repeated. */
  readonly completedRoles: readonly CompletedRole[];
  /** Their steps, by host. */
  readonly completedSteps: ReadonlyMap<string, readonly CompletedStep[]>;
  /** For each host, the first role whose inputs have changed. That role and all later ones run again. */
  readonly firstChangedRoles: ReadonlyMap<string, string>;
}

/**
 * Removes from the plays the roles that `run` completed, up to the first role on each host that has to run. That one may
 * undo the work of later ones, as when it stops a service that they start.
 */
export function findRemainingWork(plays: readonly PreparedPlay[], run: PastRun, shared: SharedInputs): RemainingWork {
  const completedRoles: CompletedRole[] = [];
  const completedSteps = new Map<string, CompletedStep[]>();
  const firstChangedRoles = new Map<string, string>();
  const startedHosts = new Set<string>();
  const fingerprintStep = createStepFingerprinter(run.salt, shared);
  const remainingPlays = plays.map((play) => {
    const steps = new Map<string, readonly HostStep[]>();
    for (const host of play.hosts) {
      const remaining = numberSteps(play.stepsOn(host)).flatMap(({ step, nth }) => {
        const entry = { host: host.name, play: play.title, role: step.role, nth, inputs: fingerprintStep(step) };
        const previous = run.done.find((completed) => isSameStep(completed, entry));
        const hasChanged =
          previous !== undefined && (run.version !== konvergeVersion || previous.inputs !== entry.inputs);
        if (hasChanged && !firstChangedRoles.has(host.name)) firstChangedRoles.set(host.name, step.role);
        // No fingerprint covers what another program reads, such as Ansible's roles, collections and lookups.
        if (previous === undefined || hasChanged || isBatchStep(step.prepared)) startedHosts.add(host.name);
        if (startedHosts.has(host.name)) return [step];
        completedRoles.push(entry);
        completedSteps.getOrInsertComputed(host.name, () => []).push({ ...step, isCompleted: true });
        return [];
      });
      steps.set(host.name, remaining);
    }
    return { ...play, stepsOn: (host: { readonly name: string }) => steps.get(host.name) ?? [] };
  });
  return { plays: remainingPlays, completedRoles, completedSteps, firstChangedRoles };
}

/** The run that `--resume` continues, and the results carried over from it. */
export interface ResumedRun extends Omit<RemainingWork, 'plays' | 'completedSteps'> {
  readonly run: PastRun;
}

/** Builds the `--resume` note for each host on which the last run made progress. */
export function buildResumeNotes(resumed: ResumedRun): readonly { host: string; text: string }[] {
  const { completedRoles, firstChangedRoles, run } = resumed;
  const versionChange = describeVersionChange('the last run', run.version);
  const counts = new Map([...firstChangedRoles.keys()].map((host) => [host, 0]));
  for (const { host } of completedRoles) counts.set(host, (counts.get(host) ?? 0) + 1);
  return [...counts].map(([host, count]) => {
    if (versionChange !== undefined) return { host, text: `${versionChange}: every role runs again` };
    const role = firstChangedRoles.get(host);
    const rerun = role === undefined ? '' : `; vars, hosts or code changed, so ${role} and all later roles run again`;
    return { host, text: `${formatCount(count, 'role')} already completed${rerun}` };
  });
}

/** Pairs each step with the number of earlier steps of the same role. */
export const numberSteps = (steps: readonly HostStep[]): readonly { step: HostStep; nth: number }[] =>
  steps.map((step, i) => ({ step, nth: steps.slice(0, i).filter(({ role }) => role === step.role).length }));

const isSameStep = (a: CompletedRole, b: CompletedRole): boolean =>
  a.host === b.host && a.play === b.play && a.role === b.role && a.nth === b.nth;
