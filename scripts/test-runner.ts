import type { Outcome } from './vitest-report.ts';

export type PrintLine = (line: string) => void;

export interface Stage {
  readonly title: string;
  run(print: PrintLine): Promise<Outcome>;
}

/** Stages that do not depend on each other, and run side by side. Those in an inner list run one after the other. */
export type Phase = readonly (Stage | readonly Stage[])[];

interface Result extends Outcome {
  /** The line of the stage in the list of durations. */
  readonly time: string;
}

const timeLine = (ms: number, title: string): string => `${(ms / 1000).toFixed(0).padStart(4)} s  ${title}`;

async function runInOrder(
  stages: readonly Stage[],
  printerOf: (stage: Stage) => PrintLine,
): Promise<readonly Result[]> {
  const results: Result[] = [];
  for (const stage of stages) {
    const startedAt = performance.now();
    const outcome = await stage.run(printerOf(stage));
    results.push({ ...outcome, time: timeLine(performance.now() - startedAt, stage.title) });
  }
  return results;
}

async function runPhase(phase: Phase, print: PrintLine): Promise<readonly Result[]> {
  const sequences = phase.map((entry) => [entry].flat());
  print(`\n── ${sequences.map((stages) => stages.map(({ title }) => title).join(', then ')).join(' | ')}`);
  const printerOf = ({ title }: Stage): PrintLine =>
    phase.length === 1 ? print : (line) => print(`[${title}] ${line}`);
  return (await Promise.all(sequences.map((stages) => runInOrder(stages, printerOf)))).flat();
}

const slowestFiles = (results: readonly Result[]): readonly string[] =>
  results
    .flatMap(({ files = [] }) => files)
    .toSorted((a, b) => b.ms - a.ms)
    .slice(0, 10)
    .map(({ file, ms }) => timeLine(ms, file));

/** Runs every phase, also after a failure, and prints a summary. Returns whether all stages passed. */
export async function runPhases(phases: readonly Phase[], print: PrintLine): Promise<boolean> {
  const startedAt = performance.now();
  const results: Result[] = [];
  for (const phase of phases) results.push(...(await runPhase(phase, print)));
  const sections = {
    'slowest files': slowestFiles(results),
    time: [...results.map(({ time }) => time), timeLine(performance.now() - startedAt, 'total')],
    skipped: results.flatMap(({ skipped }) => skipped),
    failed: results.flatMap(({ failures }) => failures),
  };
  for (const [heading, lines] of Object.entries(sections)) {
    if (lines.length > 0) print(`\n${heading}:\n${lines.map((line) => `  ${line}`).join('\n')}`);
  }
  const total = (key: 'passed' | 'failed'): number => results.reduce((sum, result) => sum + result[key], 0);
  print(`\n${total('passed')} passed, ${total('failed')} failed`);
  return total('failed') === 0;
}
