import type { Outcome } from './vitest-report.ts';

export type PrintLine = (line: string) => void;

export interface Stage {
  readonly title: string;
  run(print: PrintLine): Promise<Outcome>;
}

/** Stages that do not depend on each other, and run side by side. */
export type Phase = readonly (Stage | Sequence)[];

/** Stages that run one after the other. */
export type Sequence = readonly (Stage | Phase)[];

interface Result extends Outcome {
  readonly title: string;
  readonly ms: number;
}

export interface RunTimes {
  /** The number of failed tests. */
  readonly failed: number;
  readonly seconds: number;
  /** The seconds of each stage, by its title. */
  readonly stages: Readonly<Record<string, number>>;
}

const toSeconds = (ms: number): number => Math.round(ms / 1000);

const timeLine = (ms: number, title: string): string => `${String(toSeconds(ms)).padStart(4)} s  ${title}`;

type RunStage = (stage: Stage) => Promise<Result>;

async function runInOrder(sequence: Sequence, run: RunStage): Promise<readonly Result[]> {
  const results: Result[] = [];
  for (const step of sequence) results.push(...('run' in step ? [await run(step)] : await runSideBySide(step, run)));
  return results;
}

async function runSideBySide(phase: Phase, run: RunStage): Promise<readonly Result[]> {
  return (await Promise.all(phase.map((entry) => runInOrder('run' in entry ? [entry] : entry, run)))).flat();
}

const describeSequence = (sequence: Sequence): string =>
  sequence.map((step) => ('run' in step ? step.title : `(${describePhase(step)})`)).join(', then ');

const describePhase = (phase: Phase): string =>
  phase.map((entry) => ('run' in entry ? entry.title : describeSequence(entry))).join(' | ');

function runPhase(phase: Phase, print: PrintLine): Promise<readonly Result[]> {
  print(`\n── ${describePhase(phase)}`);
  const isOneStream = phase.length === 1 && phase.flat().every((step) => 'run' in step);
  return runSideBySide(phase, async (stage) => {
    const startedAt = performance.now();
    const outcome = await stage.run(isOneStream ? print : (line) => print(`[${stage.title}] ${line}`));
    return { ...outcome, title: stage.title, ms: performance.now() - startedAt };
  });
}

const slowestFiles = (results: readonly Result[]): readonly string[] =>
  results
    .flatMap(({ files = [] }) => files)
    .toSorted((a, b) => b.ms - a.ms)
    .slice(0, 10)
    .map(({ file, ms }) => timeLine(ms, file));

/** Runs every phase, also after a failure, and prints a summary. Returns whether all stages passed. */
export async function runPhases(
  phases: readonly Phase[],
  print: PrintLine,
  record?: (times: RunTimes) => void,
): Promise<boolean> {
  const startedAt = performance.now();
  const results: Result[] = [];
  for (const phase of phases) results.push(...(await runPhase(phase, print)));
  const totalMs = performance.now() - startedAt;
  const total = (key: 'passed' | 'failed'): number => results.reduce((sum, result) => sum + result[key], 0);
  const stages = Object.fromEntries(results.map(({ title, ms }) => [title, toSeconds(ms)]));
  record?.({ failed: total('failed'), seconds: toSeconds(totalMs), stages });
  const sections = {
    'slowest files': slowestFiles(results),
    time: [...results.map(({ title, ms }) => timeLine(ms, title)), timeLine(totalMs, 'total')],
    skipped: results.flatMap(({ skipped }) => skipped),
    failed: results.flatMap(({ failures }) => failures),
  };
  for (const [heading, lines] of Object.entries(sections)) {
    if (lines.length > 0) print(`\n${heading}:\n${lines.map((line) => `  ${line}`).join('\n')}`);
  }
  print(`\n${total('passed')} passed, ${total('failed')} failed`);
  return total('failed') === 0;
}
