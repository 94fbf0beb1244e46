import { asKonvergeError } from '../core/errors.ts';
import { groupBy } from '../core/objects.ts';
import { konvergeVersion } from '../core/package-version.ts';
import { formatVersions } from '../core/stored-format.ts';
import { watchVerification } from '../engine/final-checks.ts';
import type { PreparedPlay } from '../engine/prepare.ts';
import type { RunEvent } from '../report/events.ts';
import { printToStderr } from '../report/index.ts';
import { createSalt, createStepFingerprinter, type SharedInputs } from './fingerprint.ts';
import { type CompletedRole, createJournal, type Journal, journalDirectory } from './journal.ts';
import { numberSteps, type ResumedRun } from './resume.ts';
import type { SelectionFlags } from './selection.ts';

interface RecorderOptions extends SharedInputs {
  readonly playbook: string;
  readonly inventoryFile: string;
  readonly selection: SelectionFlags;
  readonly flags: { readonly plan: string | undefined };
  readonly resumed?: ResumedRun | undefined;
}

export interface JournalRecorder {
  show(event: RunEvent): void;
  /** Records that the operator declined a role. `--resume` still runs it. */
  markSkipped(play: string, role: string): void;
  progress(): readonly HostProgress[];
  /** Marks the journal as complete if every role has finished. Returns whether `--resume` can continue the run. */
  end(): boolean;
}

interface EndedRole {
  readonly entry: CompletedRole;
  isVerified(): boolean;
}

/** Removes and returns the roles before the first one that has failed its host since it ended, or still may. */
function takeVerified(ended: EndedRole[]): readonly EndedRole[] {
  const first = ended.findIndex((role) => !role.isVerified());
  return ended.splice(0, first < 0 ? ended.length : first);
}

/**
 * Writes the journal of a run. If it cannot be written, the run continues with one warning. A role is written only once
 * its final checks and those of all earlier roles have passed, so the journal is true however the process ends.
 */
export function createJournalRecorder(plays: readonly PreparedPlay[], options: RecorderOptions): JournalRecorder {
  const salt = options.resumed?.run.salt ?? createSalt();
  const pendingRoles = listPendingRoles(plays, options, salt);
  const currentRoles = new Map<string, string>();
  const skipped = new Set<string>();
  const isSkipped = ({ play, role }: CompletedRole): boolean => skipped.has(JSON.stringify([play, role]));
  /** By host, the roles that have ended and are not in the journal yet. */
  const endedRoles = new Map<string, EndedRole[]>();
  let journal: Journal | undefined;
  const tryWrite = (write: () => void): void => {
    try {
      write();
    } catch (error) {
      journal = undefined;
      printToStderr(`cannot write the journal, so this run cannot be resumed: ${asKonvergeError(error).message}`);
    }
  };
  tryWrite(() => {
    journal = startJournal(options, salt, [...pendingRoles.keys()]);
  });
  const writeVerified = (ended: EndedRole[]): void => {
    for (const { entry } of takeVerified(ended)) tryWrite(() => journal?.add(entry));
  };
  return {
    show(event) {
      if (event.type === 'role-start') currentRoles.set(event.host, event.role);
      if (event.type === 'play-end' || event.type === 'run-end')
        for (const ended of endedRoles.values()) writeVerified(ended);
      if (event.type !== 'role-end') return;
      currentRoles.delete(event.host);
      const pending = pendingRoles.get(event.host) ?? [];
      const index = pending.findIndex(({ play, role }) => play === event.play && role === event.role);
      const ended = endedRoles.getOrInsertComputed(event.host, () => []);
      const [entry] = index < 0 ? [] : pending.splice(index, 1);
      if (entry !== undefined) ended.push({ entry, isVerified: watchVerification(event.host, event.role) });
      writeVerified(ended);
    },
    markSkipped: (play, role) => skipped.add(JSON.stringify([play, role])),
    progress: () =>
      [...pendingRoles].map(([host, pending]) => ({
        host,
        currentRole: currentRoles.get(host),
        remaining: [
          ...(endedRoles.get(host) ?? []).map(({ entry }) => entry.role),
          ...pending.filter((entry) => !isSkipped(entry)).map(({ role }) => role),
        ],
        skipped: pending.filter(isSkipped).map(({ role }) => role),
      })),
    end() {
      const isComplete = [...pendingRoles.values(), ...endedRoles.values()].every((roles) => roles.length === 0);
      if (isComplete) tryWrite(() => journal?.end());
      return !isComplete && journal !== undefined && options.flags.plan === undefined;
    },
  };
}

function startJournal(options: RecorderOptions, salt: string, hosts: readonly string[]): Journal {
  const { playbook, inventoryFile: inventory, selection, flags, resumed } = options;
  const plan = flags.plan === undefined ? {} : { plan: flags.plan };
  const at = new Date().toISOString();
  const [v, version] = [formatVersions.journal, konvergeVersion];
  const header = { v, type: 'run', playbook, inventory, selection, at, version, hosts, ...plan, salt } as const;
  return createJournal(journalDirectory(inventory), header, resumed?.completedRoles ?? []);
}

/** Returns, for each host, the journal entries of the roles that it has to run, in order. */
function listPendingRoles(
  plays: readonly PreparedPlay[],
  options: RecorderOptions,
  salt: string,
): ReadonlyMap<string, CompletedRole[]> {
  const fingerprintStep = createStepFingerprinter(salt, options);
  const toKey = ({ host, play, role }: Omit<CompletedRole, 'nth' | 'inputs'>): string =>
    JSON.stringify([host, play, role]);
  const completed = groupBy(options.resumed?.completedRoles ?? [], toKey);
  const pendingRoles = new Map<string, CompletedRole[]>();
  for (const play of plays) {
    for (const host of play.hosts) {
      const pending = pendingRoles.getOrInsertComputed(host.name, () => []);
      for (const { step, nth } of numberSteps(play.stepsOn(host))) {
        const entry = { host: host.name, play: play.title, role: step.role };
        pending.push({
          ...entry,
          nth: nth + (completed.get(toKey(entry))?.length ?? 0),
          inputs: fingerprintStep(step),
        });
      }
    }
  }
  return pendingRoles;
}

/** How far an interrupted or failed run got on one host. */
export interface HostProgress {
  readonly host: string;
  readonly currentRole: string | undefined;
  /** The roles that have not completed, including `currentRole` and excluding `skipped`. */
  readonly remaining: readonly string[];
  /** The roles that the operator declined at a `--step` prompt. */
  readonly skipped: readonly string[];
}

/** Formats one line per group of hosts with equal progress: `mn01, mn02: stopped in chrony; remaining: chrony, runc`. */
export function formatHostProgress(progress: readonly HostProgress[]): string {
  const groups = [...groupBy(progress, describeProgress)];
  return groups.map(([text, entries]) => `${entries.map(({ host }) => host).join(', ')}: ${text}\n`).join('');
}

function describeProgress({ currentRole, remaining, skipped }: HostProgress): string {
  const suffix = skipped.length === 0 ? '' : `; skipped: ${skipped.join(', ')}`;
  if (remaining.length === 0) return `done${suffix}`;
  const position = currentRole === undefined ? `before ${remaining[0]}` : `in ${currentRole}`;
  return `stopped ${position}; remaining: ${remaining.join(', ')}${suffix}`;
}
