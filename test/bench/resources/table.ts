// Formats the results as a Markdown table.
import { median } from '../comparison.ts';
import type { Cost } from './host.ts';
import { type Figures, runNames, type Sample } from './measure.ts';

/** The samples of one input. Those with the same index were taken one after the other. */
export interface Samples {
  readonly ours: readonly Sample[];
  readonly theirs: readonly Sample[];
  readonly floor: readonly Cost[];
}

/** Ten times the input may cost this much more. */
const maxGrowth = 12;

const metrics = {
  trips: 'round trips',
  processes: 'processes',
  time: 'time',
  hostCpu: "host's CPU",
  controllerCpu: "controller's CPU",
} as const satisfies Record<keyof Figures, string>;
const keys = ['trips', 'processes', 'time', 'hostCpu', 'controllerCpu'] as const;

type Run = (typeof runNames)[number];

function medianOf(samples: readonly Sample[], run: Run, key: keyof Figures): number | undefined {
  const values = samples.flatMap((sample) => sample[run]?.[key] ?? []);
  return values.length === 0 ? undefined : median(values);
}

/** Below this, a time is mostly noise, and a ratio has no meaning. */
const minSeconds = 0.05;

function divide(ours: number | undefined, theirs: number | undefined): number | undefined {
  return ours === undefined || theirs === undefined || theirs < minSeconds ? undefined : ours / theirs;
}

const formatRow = (...cells: readonly string[]): string => `| ${cells.join(' | ')} |`;

/** Returns a cell for each kind of run. */
const formatRuns = (samples: readonly Sample[], format: (run: Run, key: keyof Figures) => string | undefined) =>
  runNames.map((run) => (samples[0]?.[run] ? keys.map((key) => format(run, key) ?? '-').join(' / ') : ''));

const formatFigures = (samples: readonly Sample[]): readonly string[] =>
  formatRuns(samples, (run, key) =>
    medianOf(samples, run, key)?.toFixed(key === 'trips' || key === 'processes' ? 0 : 2),
  );

/** Names the figure that grows most. */
function formatGrowth(small: readonly Sample[], large: readonly Sample[]): string {
  const factors = runNames.flatMap((run) =>
    keys.map((key) => ({ run, key, factor: divide(medianOf(large, run, key), medianOf(small, run, key)) ?? 0 })),
  );
  const { run, key, factor } = factors.reduce((most, each) => (each.factor > most.factor ? each : most));
  const text = `${factor.toFixed(1)} ×`;
  return factor > maxGrowth ? `**${text}: ${metrics[key]}, ${run} run**` : text;
}

function formatFloor({ ours, floor }: Samples): string {
  if (floor.length === 0) return '';
  const time = median(floor.map((cost) => cost.time));
  return `${time.toFixed(2)} s, ${((medianOf(ours, 'first', 'time') ?? 0) / time).toFixed(1)} ×`;
}

export const header = [
  `Each run has: ${keys.map((key) => metrics[key]).join(' / ')}. Times are in seconds.\n`,
  formatRow('Case', 'Items', 'Dry run', 'First run', 'Second run', 'Growth', 'Floor'),
  formatRow(...Array.from({ length: 7 }, () => '---')),
].join('\n');

/** A row without figures. */
export const formatNote = (name: string, text: string): string => formatRow(`\`${name}\``, '', text, '', '', '', '');

/** Returns the row of an input, and those of the other revision. `smaller` has the samples of a tenth of the input. */
export function formatRows(name: string, items: string, samples: Samples, against = '', smaller?: Samples): string {
  const { ours, theirs } = samples;
  const growth = (side: 'ours' | 'theirs'): string => (smaller ? formatGrowth(smaller[side], samples[side]) : '');
  const row = formatRow(`\`${name}\``, items, ...formatFigures(ours), growth('ours'), formatFloor(samples));
  if (theirs.length === 0) return row;

  const ratios = formatRuns(ours, (run, key) =>
    divide(medianOf(ours, run, key), medianOf(theirs, run, key))?.toFixed(2),
  );
  const theirRow = formatRow(`with ${against}`, '', ...formatFigures(theirs), growth('theirs'), '');
  return [row, theirRow, formatRow('ratio', '', ...ratios, '', '')].join('\n');
}
