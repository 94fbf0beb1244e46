import type { Outcome } from './vitest-report.ts';

export type PrintLine = (line: string) => void;

export interface Stage {
  readonly title: string;
  run(print: PrintLine): Promise<Outcome>;
}

/** Stages that do not depend on each other, and run side by side. */
export type Phase = readonly Stage[];

interface Result extends Outcome {
  /** The line of the stage in the list of durations. */
  readonly time: string;
}

const timeLine = (ms: number, title: string): string => `${(ms / 1000).toFixed(0).padStart(4)} s  ${title}`;

function runPhase(phase: Phase, print: PrintLine): Promise<readonly Result[]> {
  print(`\n── ${phase.map(({ title }) => title).join(' | ')}`);
  const startedAt = performance.now();
  return Promise.all(
    phase.map(async (stage) => {
      const outcome = await stage.run(phase.length === 1 ? print : (line) => print(`[${stage.title}] ${line}`));
      return { ...outcome, time: timeLine(performance.now() - startedAt, stage.title) };
    }),
  );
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
