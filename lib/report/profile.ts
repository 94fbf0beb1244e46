import { groupBy } from '../core/objects.ts';
import type { EventOfType, RunEvent } from './events.ts';
import { formatDuration, sumBy } from './format.ts';
import type { Paint } from './paint.ts';
import { oneLine } from './printable.ts';
import { table } from './table.ts';
import { displayTitle } from './titles.ts';
import type { Segment } from './width.ts';

export interface Profiler {
  show(event: RunEvent): void;
  /** Formats the slowest resources, the roles and the connections. Starts and ends with a newline. */
  text(paint: Paint): string;
}

type Rows = readonly (readonly string[])[];

/** Collects the timings for `--profile`. */
export function createProfiler(): Profiler {
  const resources: EventOfType<'resource'>[] = [];
  const roleRuns: EventOfType<'role-end'>[] = [];
  const roundTrips = new Map<string, number>();
  const connectMs = new Map<string, number>();
  return {
    show(event) {
      if (event.type === 'resource') resources.push(event);
      if (event.type === 'host-connected') connectMs.set(event.host, event.ms);
      if (event.type === 'role-end') roleRuns.push(event);
      // Only the recap includes the round trips of failed roles.
      if (event.type === 'run-end') for (const { host, trips } of event.recap) roundTrips.set(host, trips);
    },
    text(paint) {
      const tables = [
        [['slowest resources', 'status', 'time'], ...findSlowest(resources).map(buildResourceRow)],
        [['role', 'hosts', 'round trips', 'slowest on', 'slowest', 'total'], ...buildRoleRows(roleRuns)],
        [['host', 'connect', 'round trips'], ...buildHostRows(roundTrips, connectMs)],
      ];
      return tables.map((rows) => `\n${table(toCells(rows), paint).join('\n')}\n`).join('');
    },
  };
}

/** Returns the ten slowest entries, slowest first. */
export const findSlowest = <T extends { readonly ms: number }>(entries: readonly T[]): readonly T[] =>
  entries.toSorted((a, b) => b.ms - a.ms).slice(0, 10);

const toCells = (rows: Rows): readonly (readonly Segment[])[] =>
  rows.map((row, i) => row.map((text): Segment => (i === 0 ? { text, style: 'dim' } : { text })));

function buildResourceRow({ host, role, status, ms, ...resource }: EventOfType<'resource'>): readonly string[] {
  return [`${host} · ${role} · ${oneLine(displayTitle(resource))}`, status, formatDuration(ms)];
}

function buildRoleRows(roleRuns: readonly EventOfType<'role-end'>[]): Rows {
  return [...groupBy(roleRuns, ({ role }) => role)]
    .map(([role, runs]) => ({ role, runs, totalMs: sumBy(runs, ({ ms }) => ms), slowest: findSlowest(runs)[0] }))
    .toSorted((a, b) => b.totalMs - a.totalMs)
    .map(({ role, runs, totalMs, slowest }) => [
      role,
      String(runs.length),
      String(sumBy(runs, ({ trips }) => trips)),
      slowest?.host ?? '',
      formatDuration(slowest?.ms ?? 0),
      formatDuration(totalMs),
    ]);
}

function buildHostRows(roundTrips: ReadonlyMap<string, number>, connectMs: ReadonlyMap<string, number>): Rows {
  const hosts = [...new Set([...connectMs.keys(), ...roundTrips.keys()])].toSorted();
  return hosts.map((host) => {
    const ms = connectMs.get(host);
    return [host, ms === undefined ? '' : formatDuration(ms), String(roundTrips.get(host) ?? 0)];
  });
}
