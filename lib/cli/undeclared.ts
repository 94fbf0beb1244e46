// Connects a run to the records of its playbook on the hosts. See docs/operations/undeclared.md.

import { existsSync, realpathSync } from 'node:fs';
import { join, relative } from 'node:path';
import pLimit from 'p-limit';
import { abortable } from '../core/async.ts';
import { currentRun, ownsProcess } from '../core/run.ts';
import type { Emit } from '../engine/emit.ts';
import { type CheckedRun, failForFaults } from '../engine/final-checks.ts';
import type { HostPoolOptions, SharedHostPool } from '../engine/host-pool.ts';
import type { RecapCounter } from '../engine/recap.ts';
import { parseProbeResult } from '../engine/results.ts';
import type { RecordOptions } from '../engine/undeclared/host-record.ts';
import { createDeclarationTracker, type DeclarationTracker } from '../engine/undeclared/tracker.ts';
import { createWriter } from '../engine/writer.ts';
import type { Undeclared } from '../report/events.ts';
import { keepDamagedRecord, markStarted, recordsProbe, writeRecord } from '../resources/records/store.ts';
import type { SelectionFlags } from '../state/selection.ts';
import type { Flags } from './flags.ts';
import type { Hooks } from './hooks.ts';
import { isPackaged } from './program.ts';

interface RecordedRun {
  readonly playbook: string;
  readonly program: string;
  readonly inventoryFile: string;
  readonly inventory: readonly { readonly name: string }[];
  readonly flags: Flags;
  readonly selection: SelectionFlags;
  readonly hooks: Hooks;
}

export interface PlaybookRecords {
  /** Reads the records in the round trip of the facts. */
  readonly firstProbe: HostPoolOptions['firstProbe'];
  readonly tracker: DeclarationTracker;
  /**
   * Saves the records of the selected hosts that are connected, and returns what is no longer declared there. It fails
   * a host on which that grants access.
   */
  finish(
    run: CheckedRun,
    pool: SharedHostPool,
    counts: RecapCounter,
    hasStopped: boolean,
  ): Promise<readonly Undeclared[]>;
}

/** Returns undefined in a run that has no project. */
export function openPlaybookRecords(run: RecordedRun, emit: Emit): PlaybookRecords | undefined {
  const { settings, limit, stop } = currentRun();
  if (settings?.identity === undefined) return undefined;

  const probe = recordsProbe('playbooks');
  const outputs = new Map<string, Buffer>();
  const tracker = createDeclarationTracker({
    ...describeOwner(run, settings.identity.id, settings.identity.folder),
    hasDerivedId: settings.identity.isDerived,
    loadSubjectTypes: run.hooks.loadSubjectTypes,
    check: run.flags.check,
    emit,
    read: (host) => probe.parse(outputs.get(host) ?? Buffer.alloc(0)),
    async write(session, name, { entries, waiting, owner, isDamaged }) {
      const writer = createWriter(session, [], () => {});
      if (isDamaged) await keepDamagedRecord(writer, 'playbooks', name);
      await writeRecord(writer, 'playbooks', name, entries, owner, waiting);
    },
    waitingList: {
      markStarted: (name, entries) => markStarted('playbooks', name, entries),
      async readCounted(session, name) {
        const [result] = await session.run([probe.script], { repeatable: true });
        return parseProbeResult(probe, result, 'read').get(name)?.entries ?? [];
      },
    },
  });

  return {
    firstProbe: { script: probe.script, onOutput: (host, output) => void outputs.set(host, output) },
    tracker,
    async finish(checked, pool, counts, hasStopped) {
      const names = run.inventory
        .map(({ name }) => name)
        .filter((name) => outputs.has(name) && (limit?.has(name) ?? true));
      const rows = counts.recap(names, new Map()).slice(0, names.length);

      const work = pLimit(run.flags.forks).map(rows, async ({ host, failed, rescued, skipped, unreachable }) => {
        const connected = unreachable || stop.signal.aborted ? undefined : await pool.find(host);
        const isComplete = !hasStopped && runsWholePlaybook(run) && failed + rescued + skipped === 0;
        if (connected === undefined) return [];

        const { undeclared, faults } = await tracker.finish(connected, isComplete);
        failForFaults(checked, host, faults);
        return undeclared;
      });
      const found = await abortable(work, stop.signal).catch((error: unknown) =>
        stop.signal.aborted ? [] : Promise.reject(error),
      );
      return found.flat();
    },
  };
}

/** `-e` and a playbook's own flags can change what it declares. */
const runsWholePlaybook = ({ flags, selection }: RecordedRun): boolean =>
  selection.tags.length + selection.skipTags.length + flags.vars.length === 0 &&
  selection.startAt === undefined &&
  !flags.resume &&
  Object.keys(flags.custom).every((name) => name === 'yes');

function describeOwner(run: RecordedRun, project: string, folder: string): Pick<RecordOptions, 'owner' | 'isGone'> {
  const file = isPackaged(run.program) ? '' : pathInProject(folder, run.program);
  const inventory = pathInProject(folder, run.inventoryFile);
  const hosts = new Set(run.inventory.map(({ name }) => name));
  const isMissing = (path: string): boolean => !existsSync(join(folder, path));
  // A program may run several playbooks from one file, and build another inventory for each run.
  const hasOnePlaybook = file !== '' && ownsProcess();
  const hasAllHosts = inventory !== '' && run.flags.given === undefined;
  return {
    owner: { project, playbook: run.playbook, file, inventory },
    isGone: (other) =>
      (other.file === file ? hasOnePlaybook && other.playbook !== run.playbook : isMissing(other.file)) ||
      (other.inventory === inventory ? hasAllHosts && !hosts.has(other.host) : isMissing(other.inventory)),
  };
}

/** Returns the same path in every checkout, and '' for a file outside of the project. */
function pathInProject(folder: string, file: string): string {
  const path = existsSync(file) ? relative(realpathSync(folder), realpathSync(file)) : relative(folder, file);
  return path.startsWith('../') ? '' : path;
}
