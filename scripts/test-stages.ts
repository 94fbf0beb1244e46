import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Outcome, outcomeOf, vitestReport } from './vitest-report.ts';

export interface Stage {
  readonly title: string;
  run(): Outcome;
}

const succeeds = (command: string, args: readonly string[]): boolean =>
  spawnSync(command, args, { stdio: 'inherit' }).status === 0;

const failure = (text: string): Outcome => ({ passed: 0, failed: 1, failures: [text], skipped: [] });

/** A script of package.json. It counts as one test. */
const script = (name: string): Stage => ({
  title: name,
  run: () =>
    succeeds('npm', ['run', '--silent', name])
      ? { passed: 1, failed: 0, failures: [], skipped: [] }
      : failure(`npm run ${name}`),
});

const vitest = (title: string, args: readonly string[]): Stage => ({
  title,
  run() {
    const folder = mkdtempSync(join(tmpdir(), 'konverge-test-'));
    try {
      const file = join(folder, 'report.json');
      const reporters = ['--reporter=default', '--reporter=json', `--outputFile.json=${file}`];
      const ok = succeeds('npx', ['vitest', 'run', ...args, ...reporters]);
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

const staticChecks = ['format:check', 'lint', 'types', 'cycles'].map(script);
const unit = vitest('unit tests', ['--config', 'vitest.unit.config.ts']);
const coverage = vitest('unit and integration tests, with coverage', ['--config', 'vitest.config.ts', '--coverage']);
const lab = vitest('lab tests', ['--config', 'vitest.e2e.config.ts']);
const check = [...staticChecks, coverage];

/** What each npm script runs. `npm test` is `npm run check` followed by the lab, so the two cannot disagree. */
export const selections: ReadonlyMap<string, readonly Stage[]> = new Map([
  ['all', [...check, lab]],
  ['check', check],
  ['quick', [...staticChecks, unit]],
  ['unit', [unit]],
  ['coverage', [coverage]],
  ['lab', [lab]],
]);

/** Runs every stage, also after a failure, and prints a summary. Returns whether all passed. */
export function runStages(stages: readonly Stage[], print: (text: string) => void): boolean {
  const outcomes = stages.map((stage) => {
    print(`\n── ${stage.title}\n`);
    return stage.run();
  });
  for (const [heading, key] of [
    ['skipped', 'skipped'],
    ['failed', 'failures'],
  ] as const) {
    const lines = outcomes.flatMap((outcome) => outcome[key]);
    if (lines.length > 0) print(`\n${heading}:\n${lines.map((line) => `  ${line}\n`).join('')}`);
  }
  const total = (key: 'passed' | 'failed'): number => outcomes.reduce((sum, outcome) => sum + outcome[key], 0);
  print(`\n${total('passed')} passed, ${total('failed')} failed\n`);
  return total('failed') === 0;
}
