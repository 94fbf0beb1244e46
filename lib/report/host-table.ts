import { groupBy } from '../core/objects.ts';
import type { Recap } from './events.ts';
import { formatDuration, sumBy } from './format.ts';
import { collapseHostRanges, compareHostNames, createNameShortener } from './host-names.ts';
import { noPaint, type Paint, type Style } from './paint.ts';
import { table } from './table.ts';
import { displayWidth, type Segment, truncateToWidth } from './width.ts';

export interface HostTableOptions {
  readonly paint: Paint;
  readonly timeHeader?: string;
  /** The size of the terminal. Without it, the table has every column, and a row with the full name of each host. */
  readonly columns?: number | undefined;
  readonly lines?: number;
}

type Row = readonly Segment[];

/** Formats one row per host, sorted by name, and a total. */
export function formatHostTable(
  run: { readonly recap: readonly Recap[]; readonly check: boolean; readonly ms: number },
  { paint, timeHeader, columns = Infinity, lines = Infinity }: HostTableOptions,
): readonly string[] {
  const recap = run.recap.toSorted((a, b) => compareHostNames(a.host, b.host));
  if (recap.length === 0) return [];
  const sums = sumRecaps(recap);
  const hasRescued = sums.rescued > 0;
  const headers = recapColumns(run.check, hasRescued, timeHeader).map((text): Segment => ({ text, style: 'dim' }));
  // The total row shows the duration of the run, not the sum over hosts.
  const total = recap.length > 1 ? [buildRow({ ...sums, host: 'total', ms: run.ms }, 'dim', hasRescued)] : [];
  const shorten = createNameShortener(
    recap.map(({ host }) => host),
    columns,
  );
  const named = recap.map((row) => ({ ...row, host: shorten(row.host) }));
  const hosts = named.length > lines / 2 ? foldEqualHosts(named) : named;
  const rows = [headers, ...hosts.map((host) => buildRow(host, hostStyle(host), hasRescued)), ...total];
  const empty = (['skipped', 'unreachable', 'failed'] as const).filter((name) => sums[name] === 0);
  return table(fitRows(rows, columns, ['round trips', ...empty, timeHeader ?? 'time']), paint);
}

/** Gives the hosts with the same counts one row, with their highest time and number of round trips. */
function foldEqualHosts(recap: readonly Recap[]): readonly Recap[] {
  const groups = groupBy(recap, ({ ok, changed, failed, unreachable, skipped, rescued }) =>
    [ok, changed, failed, unreachable, skipped, rescued].join(),
  );
  return [...groups.values()].map((rows) => {
    const [first] = rows;
    const ranges = collapseHostRanges(rows.map(({ host }) => host));
    return {
      ...first,
      host: ranges.length <= 2 ? ranges.join(', ') : `${first.host} and ${rows.length - 1} more`,
      ms: Math.max(...rows.map(({ ms }) => ms)),
      trips: Math.max(...rows.map(({ trips }) => trips)),
    };
  });
}

/** Drops the `optional` columns in order until the table fits, and then truncates the names. */
function fitRows(rows: readonly Row[], columns: number, optional: readonly string[]): readonly Row[] {
  const excess = columns === Infinity ? 0 : displayWidth(table(rows, noPaint)[0] ?? '') - columns;
  if (excess <= 0) return rows;
  const [header, ...others] = optional;
  if (header !== undefined) {
    const index = rows[0]?.findIndex(({ text }) => text === header);
    const narrower = rows.map((row) => row.filter((_, i) => i !== index));
    return fitRows(narrower, columns, others);
  }
  const width = Math.max(minNameWidth, ...rows.map(([name]) => displayWidth(name?.text ?? '') - excess));
  return rows.map((row) =>
    row.map((cell, i) => (i === 0 ? { ...cell, text: truncateToWidth(cell.text, width) } : cell)),
  );
}

const minNameWidth = 12;

/** Returns the column headers of the host table. `rescued` appears only in a run that has such a failure. */
export function recapColumns(check: boolean, hasRescued: boolean, timeHeader = 'time'): readonly string[] {
  const counts = ['ok', check ? 'would change' : 'changed', 'failed', 'unreachable', 'skipped'];
  return ['host', ...counts, ...(hasRescued ? ['rescued'] : []), timeHeader, 'round trips'];
}

type TableRow = Omit<Recap, 'unreachable'> & { readonly unreachable: boolean | number };

function buildRow(row: TableRow, style: Style, hasRescued: boolean): readonly Segment[] {
  return [
    { text: row.host, style },
    countCell(row.ok, 'green'),
    countCell(row.changed, 'yellow'),
    countCell(row.failed, 'red'),
    countCell(Number(row.unreachable), 'red'),
    countCell(row.skipped, 'cyan'),
    ...(hasRescued ? [countCell(row.rescued, 'yellow')] : []),
    { text: formatDuration(row.ms) },
    { text: String(row.trips) },
  ];
}

const countCell = (value: number, style: Style): Segment => ({ text: `${value}`, style: value === 0 ? 'dim' : style });

const hostStyle = ({ failed, unreachable, changed }: Recap): Style =>
  failed > 0 || unreachable ? 'red' : changed > 0 ? 'yellow' : 'green';

type Counter = Exclude<keyof Recap, 'host' | 'ms'>;

/** Adds up each counter over all hosts. */
export function sumRecaps(recap: readonly Recap[]): Readonly<Record<Counter, number>> {
  const sum = (counter: Counter): number => sumBy(recap, (host) => Number(host[counter]));
  return {
    ok: sum('ok'),
    changed: sum('changed'),
    failed: sum('failed'),
    unreachable: sum('unreachable'),
    skipped: sum('skipped'),
    rescued: sum('rescued'),
    trips: sum('trips'),
  };
}
