import type { KonvergeError } from '../../core/errors.ts';
import { groupBy } from '../../core/objects.ts';
import { formatChanges, listNamedChanges } from '../changes.ts';
import { formatResourceDiffs } from '../diffs.ts';
import { type EventOfType, isChange, type Recap, type RunEvent, type StoppedRun, type Undeclared } from '../events.ts';
import { formatFailureLine } from '../failure.ts';
import { createNoteCollector, type SharedNote } from '../notes.ts';
import { findSlowest } from '../profile.ts';
import { displayTitle } from '../titles.ts';

type ResourceEvent = EventOfType<'resource'>;

/** The time span of one role on one host. */
export interface Bar {
  readonly role: string;
  readonly play: string;
  readonly from: number;
  to: number;
  status: 'ok' | 'changed' | 'failed';
  changes: number;
  trips: number;
}

export interface Lane {
  readonly host: string;
  readonly bars: Bar[];
}

/** A change and all hosts on which it was identical. */
export interface ChangeGroup {
  readonly role: string;
  readonly title: string;
  readonly summary: string;
  readonly diff: string;
  readonly hosts: readonly string[];
}

interface RunInfo {
  playbook: string;
  check: boolean;
  ms: number;
  /** Undefined if the run never finished. */
  exitCode: number | undefined;
  recap: readonly Recap[];
  stopped?: StoppedRun;
  undeclared?: readonly Undeclared[];
  retry?: readonly string[];
}

export interface Model extends RunInfo {
  readonly lanes: readonly Lane[];
  readonly plays: readonly { readonly play: string; readonly from: number; to: number }[];
  readonly failures: readonly KonvergeError[];
  readonly changes: readonly ChangeGroup[];
  readonly notes: readonly SharedNote[];
  readonly slowest: readonly ResourceEvent[];
}

/** Collects the data of the HTML report from events. */
export function createModelBuilder(): { show(event: RunEvent): void; model(): Model } {
  const lanes = new Map<string, Lane>();
  const plays: Model['plays'][number][] = [];
  const failures: KonvergeError[] = [];
  const resources: ResourceEvent[] = [];
  const notes = createNoteCollector();
  const run: RunInfo = { playbook: '', check: false, ms: 0, exitCode: undefined, recap: [] };
  return {
    show(event) {
      run.ms = Math.max(run.ms, event.at);
      if (event.type === 'run-start') Object.assign(run, { playbook: event.playbook, check: event.check });
      if (event.type === 'run-start') for (const host of event.hosts) getLane(lanes, host);
      if (event.type === 'play-start') plays.push({ play: event.play, from: event.at, to: event.at });
      if (event.type === 'play-end') endPlay(plays, event);
      notes.show(event);
      if (event.type === 'rescued')
        notes.show({ ...event, type: 'note', text: `rescued: ${formatFailureLine(event.error)}` });
      if (event.type === 'resource') resources.push(event);
      if (event.type === 'host-failed') failures.push(event.error.at({ host: event.host }));
      if (event.type === 'run-end') {
        const { recap, exitCode, stopped, retry, undeclared } = event;
        Object.assign(run, { recap, exitCode, stopped, retry, undeclared });
      }
      if ('host' in event && event.type !== 'note') updateLane(getLane(lanes, event.host), event);
    },
    model: () => ({
      ...run,
      lanes: [...lanes.values()],
      plays,
      failures,
      changes: groupChanges(resources),
      notes: notes.notes(),
      slowest: findSlowest(resources),
    }),
  };
}

function getLane(lanes: Map<string, Lane>, host: string): Lane {
  return lanes.getOrInsertComputed(host, () => ({ host, bars: [] }));
}

function endPlay(plays: Model['plays'], event: EventOfType<'play-end'>): void {
  const latest = plays.findLast(({ play }) => play === event.play);
  if (latest !== undefined) latest.to = event.at;
}

function updateLane({ bars }: Lane, event: Extract<RunEvent, { host: string }>): void {
  const { at } = event;
  if (event.type === 'role-start') {
    bars.push({ role: event.role, play: event.play, from: at, to: at, status: 'ok', changes: 0, trips: 0 });
  }
  const bar = bars.at(-1);
  if (bar === undefined) return;
  if ('role' in event && event.role === bar.role) bar.to = at;
  if (event.type === 'resource' && isChange(event)) Object.assign(bar, { status: 'changed', changes: bar.changes + 1 });
  if (event.type === 'role-end') bar.trips = event.trips;
  if (event.type === 'host-failed') Object.assign(bar, { status: 'failed', to: at });
}

/** Groups changes that are identical on several hosts, in order of first appearance. */
function groupChanges(resources: readonly ResourceEvent[]): readonly ChangeGroup[] {
  const entries = resources.filter(isChange).map((event) => {
    const { role } = event;
    const diff = formatResourceDiffs(event).join('\n');
    const change = { role, title: displayTitle(event), summary: formatChanges(listNamedChanges(event)), diff };
    return { change, host: event.on ?? event.host };
  });
  const groups = [...groupBy(entries, ({ change }) => JSON.stringify(change)).values()];
  return groups.map((group) => ({ ...group[0].change, hosts: [...new Set(group.map(({ host }) => host))] }));
}
