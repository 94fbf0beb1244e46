// Measures every resource and command of the task library on a lab host, which it resets. It prints a Markdown table.
// See docs/reference/performance.md.
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { selectedMachine } from '../lab/layout.ts';
import type { Case } from './resources/case.ts';
import { cases } from './resources/cases/index.ts';
import { startBenchHost } from './resources/host.ts';
import { measureFloor, prepareRevision } from './resources/measure.ts';
import { formatNote, formatRows, header, type Samples } from './resources/table.ts';
import { print, repeat } from './start/pairs.ts';
import { install } from './start/programs.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    against: { type: 'string' },
    delay: { type: 'string', default: '0' },
    times: { type: 'string', default: '1' },
    floor: { type: 'boolean', default: false },
  },
});
const { against } = values;

/** An argument is a case's name, or its part before or after the colon. */
const matches = (name: string, word: string): boolean => [name, ...name.split(': ')].includes(word);
const unknown = positionals.find((word) => !Object.keys(cases).some((name) => matches(name, word)));
if (unknown !== undefined) throw new Error(`no case is named ${unknown}; see test/bench/resources/cases`);
const selected = Object.entries(cases).filter(
  ([name]) => positionals.length === 0 || positionals.some((word) => matches(name, word)),
);

using work = mkdtempDisposableSync(join(tmpdir(), 'konverge-bench-'));
// tsx lists its cache in this folder at each start, and tests leave thousands of files in the usual one.
process.env['TMPDIR'] = work.path;
const options = { work: work.path, files: work.path };
const [ourPackage, theirPackage] = [await install('HEAD', options), against && (await install(against, options))];

const needs = selected.flatMap(([, each]) => (typeof each === 'object' && 'run' in each && each.needs) || []);
using host = await startBenchHost(work.path, selectedMachine() ?? 'en10', Number(values.delay), [...new Set(needs)]);
const ours = await prepareRevision(host, ourPackage);
const theirs = theirPackage ? await prepareRevision(host, theirPackage) : undefined;

async function collect(name: string, benchCase: Case, count: number, hasFloor: boolean): Promise<Samples> {
  const rounds = await repeat(Number(values.times), async () => ({
    ours: await ours.measure(name, benchCase, count),
    theirs: theirs?.has(name, benchCase) ? await theirs.measure(name, benchCase, count) : undefined,
    floor: hasFloor ? await measureFloor(host, benchCase, count) : undefined,
  }));
  return {
    ours: rounds.map((round) => round.ours),
    theirs: rounds.flatMap((round) => round.theirs ?? []),
    floor: rounds.flatMap((round) => round.floor ?? []),
  };
}

async function printCase(name: string, benchCase: Case): Promise<void> {
  const { size } = benchCase;
  if (typeof size === 'string')
    return print(formatRows(name, `1: ${size}`, await collect(name, benchCase, 1, values.floor), against));

  const small = await collect(name, benchCase, size / 10, false);
  print(formatRows(name, `${size / 10}`, small, against));
  print(formatRows(name, `${size}`, await collect(name, benchCase, size, values.floor), against, small));
}

print(header);
for (const [name, benchCase] of selected) {
  try {
    if (typeof benchCase === 'string') print(formatNote(name, `Not measured: ${benchCase}`));
    else await printCase(name, benchCase);
  } catch (error) {
    print(formatNote(name, '**Failed**'));
    console.error(error);
    process.exitCode = 1;
  }
}
