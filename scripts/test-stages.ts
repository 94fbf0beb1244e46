import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { type Outcome, outcomeOf, vitestReport } from './vitest-report.ts';

type PrintLine = (line: string) => void;

export interface Stage {
  readonly title: string;
  run(print: PrintLine): Promise<Outcome>;
}

/** Stages that do not depend on each other, and run side by side. */
export type Phase = readonly Stage[];

async function succeeds(command: string, args: readonly string[], print: PrintLine, env = {}): Promise<boolean> {
  const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'pipe'], env: { ...process.env, ...env } });
  for (const input of [child.stdout, child.stderr]) createInterface({ input }).on('line', print);
  await once(child, 'close');
  return child.exitCode === 0;
}

const failure = (text: string): Outcome => ({ passed: 0, failed: 1, failures: [text], skipped: [] });

/** A script of package.json. It counts as one test. */
const script = (name: string, ...args: readonly string[]): Stage => ({
  title: name,
  run: async (print) =>
    (await succeeds('npm', ['run', '--silent', name, ...args], print))
      ? { passed: 1, failed: 0, failures: [], skipped: [] }
      : failure(`npm run ${name}`),
});

const vitest = (title: string, args: readonly string[], env: NodeJS.ProcessEnv = {}): Stage => ({
  title,
  async run(print) {
    const folder = mkdtempSync(join(tmpdir(), 'konverge-test-'));
    try {
      const file = join(folder, 'report.json');
      const reporters = ['--reporter=default', '--reporter=json', `--outputFile.json=${file}`];
      const ok = await succeeds('npx', ['vitest', 'run', ...args, ...reporters], print, env);
      if (!existsSync(file)) return failure(`${title}: vitest exited without a report`);
      const outcome = outcomeOf(vitestReport.parse(JSON.parse(readFileSync(file, 'utf8'))));
      if (ok || outcome.failed > 0) return outcome;
      const cause = 'coverage is below the threshold, the setup failed, or an error was unhandled';
      return { ...outcome, failed: 1, failures: [`${title}: no test failed, but ${cause} (see above)`] };
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  },
});

const staticChecks: Phase = ['format:check', 'lint', 'types', 'cycles'].map((name) => script(name));
const unit: Phase = [vitest('unit tests', ['--mode', 'unit'])];
const composedScripts = join(tmpdir(), `konverge-scripts-${process.pid}`);
const coverage: readonly Phase[] = [
  [vitest('unit and integration tests', ['--coverage'], { KONVERGE_SCRIPTS: composedScripts })],
  [script('shellcheck', composedScripts)],
];

/** One cluster keeps two cores busy. A second one saves no time, and makes requests time out in the lifecycle test. */
const lifecycleFile = 'test/e2e/lifecycle.test.ts';
const lab: readonly Phase[] = [
  [vitest('lifecycle', ['--mode', 'e2e', lifecycleFile])],
  [vitest('other lab tests', ['--mode', 'e2e', '--exclude', lifecycleFile])],
];

/** What each npm script runs. `npm test` is `npm run check` followed by the lab, so the two cannot disagree. */
export const selections: ReadonlyMap<string, readonly Phase[]> = new Map([
  ['all', [staticChecks, ...coverage, ...lab]],
  ['check', [staticChecks, ...coverage]],
  ['quick', [staticChecks, unit]],
  ['unit', [unit]],
  ['coverage', coverage],
  ['lab', lab],
]);

interface Result extends Outcome {
  /** The line of the stage in the list of durations. */
  readonly time: string;
}

const timeLine = (startedAt: number, title: string): string =>
  `${((performance.now() - startedAt) / 1000).toFixed(0).padStart(4)} s  ${title}`;

function runPhase(phase: Phase, print: PrintLine): Promise<readonly Result[]> {
  print(`\n── ${phase.map(({ title }) => title).join(' | ')}`);
  const startedAt = performance.now();
  return Promise.all(
    phase.map(async (stage) => {
      const outcome = await stage.run(phase.length === 1 ? print : (line) => print(`[${stage.title}] ${line}`));
      return { ...outcome, time: timeLine(startedAt, stage.title) };
    }),
  );
}

/** Runs every phase, also after a failure, and prints a summary. Returns whether all stages passed. */
export async function runPhases(phases: readonly Phase[], print: PrintLine): Promise<boolean> {
  const startedAt = performance.now();
  const results: Result[] = [];
  for (const phase of phases) results.push(...(await runPhase(phase, print)));
  const sections = {
    time: [...results.map(({ time }) => time), timeLine(startedAt, 'total')],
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
