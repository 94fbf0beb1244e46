import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { konvergeVersion } from '../lib/core/package-version.ts';
import { isLinux, listMissing, type Machine } from '../test/lab/requirements.ts';
import type { Phase, PrintLine, Stage } from './test-runner.ts';
import { fileTimes, type Outcome, outcomeOf, vitestReport } from './vitest-report.ts';

interface RunOptions {
  readonly env?: NodeJS.ProcessEnv;
  /** From 0 to 19, the lowest priority. */
  readonly niceness?: number;
}

async function succeeds(
  command: readonly string[],
  print: PrintLine,
  { env, niceness = 0 }: RunOptions = {},
): Promise<boolean> {
  const child = spawn('nice', ['-n', `${niceness}`, ...command], {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...process.env, ...env },
  });
  for (const input of [child.stdout, child.stderr]) createInterface({ input }).on('line', print);
  await once(child, 'close');
  return child.exitCode === 0;
}

const failure = (text: string): Outcome => ({ passed: 0, failed: 1, failures: [text], skipped: [] });

/** A script of package.json. It counts as one test. */
const script = (name: string, args: readonly string[] = [], options: RunOptions = {}): Stage => ({
  title: name,
  run: async (print) =>
    (await succeeds(['npm', 'run', '--silent', name, ...args], print, options))
      ? { passed: 1, failed: 0, failures: [], skipped: [] }
      : failure(`npm run ${name}`),
});

/** Runs steps of test-install.ts in their order. */
const install = (steps: readonly string[], print: PrintLine): Promise<boolean> =>
  succeeds([process.execPath, 'scripts/test-install.ts', ...steps], print);

/** A stage that counts as a test only if it fails. */
const preparation = (title: string, prepare: (print: PrintLine) => Promise<boolean>): Stage => ({
  title,
  run: async (print) => ((await prepare(print)) ? { passed: 0, failed: 0, failures: [], skipped: [] } : failure(title)),
});

const readJson = (file: string): unknown => JSON.parse(readFileSync(file, 'utf8'));

const vitest = (title: string, args: readonly string[], options: RunOptions = {}): Stage => ({
  title,
  async run(print) {
    const folder = mkdtempSync(join(tmpdir(), 'konverge-test-'));
    try {
      const [report, times] = [join(folder, 'report.json'), join(folder, 'times.json')];
      const reporters = ['default', 'json', './scripts/test-times-reporter.ts'].map((name) => `--reporter=${name}`);
      const command = ['npx', 'vitest', 'run', ...args, ...reporters, `--outputFile.json=${report}`];
      const ok = await succeeds(command, print, { ...options, env: { ...options.env, KONVERGE_TEST_TIMES: times } });
      if (!existsSync(report) || !existsSync(times)) return failure(`${title}: vitest exited without a report`);
      const outcome = { ...outcomeOf(vitestReport.parse(readJson(report))), files: fileTimes.parse(readJson(times)) };
      if (ok || outcome.failed > 0) return outcome;
      const cause = 'coverage is below the threshold, the setup failed, or an error was unhandled';
      return { ...outcome, failed: 1, failures: [`${title}: no test failed, but ${cause} (see above)`] };
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  },
});

const styleChecks: readonly Stage[] = ['format:check', 'lint', 'cycles'].map((name) => script(name));
const staticChecks: readonly Stage[] = [...styleChecks, script('types')];

/**
 * It uses one core and has no time limit, so it runs whenever the lab's tests and the background tests wait.
 * `tsc` is a Go program, which needs less CPU time with one thread and fewer garbage collections.
 */
const typesWhenIdle = script('types', [], { niceness: 19, env: { GOMAXPROCS: '1', GOGC: '400' } });

const dashOnly: RunOptions = { env: { KONVERGE_SHELLS: 'dash' } };
const unit = vitest('unit tests', ['--mode', 'unit'], dashOnly);

/** It mostly waits for downloads. It must end before the tests start, because their sandboxes are overlays of what apt changes. */
const installation = (...morePackages: readonly string[]): Stage =>
  preparation('install programs', async (print) => {
    // Only one apt can run at a time, and the cluster's programs need its package lists.
    if (!(await install(['packages'], print))) return false;
    const sideBySide = [['chromium', ...morePackages], ['cluster-programs'], ['ansible']];
    return (await Promise.all(sideBySide.map((steps) => install(steps, print)))).every(Boolean);
  });

/** At the tests' priority. At a lower one, its last recipes would run after the tests, one at a time. */
const labBuild = preparation('build the lab', (print) => install(['lab-artefacts', 'lab-versions'], print));

const packageFolder = resolve('node_modules/.cache/konverge-test');

/** No other stage may run `tsc` or the linter meanwhile, because dist/types exists while the package is packed. */
const packing = preparation('pack the package', (print) => {
  mkdirSync(packageFolder, { recursive: true });
  return succeeds(['npm', 'pack', '--silent', '--pack-destination', packageFolder], print);
});

const archive = join(packageFolder, `konverge-${konvergeVersion}.tgz`);

const composedScripts = join(tmpdir(), `konverge-scripts-${process.pid}`);

/** Tests then install that package, instead of packing one each. */
const withPackage: RunOptions = {
  env: {
    KONVERGE_TEST_PACKAGE: archive,
    KONVERGE_LAB_SOURCE: process.env['KONVERGE_LAB_SOURCE'] ?? archive,
    KONVERGE_SCRIPTS: composedScripts,
  },
};

const coverage = (args: readonly string[] = [], { env }: RunOptions = {}): Stage =>
  vitest('tests', ['--coverage', ...args], {
    env: { ...env, KONVERGE_SHELLS: 'all', KONVERGE_SCRIPTS: composedScripts },
  });

/** These tests download nothing with Node, which would parse the extra certificates at each of its starts. */
const foregroundTests = coverage(['--mode', 'foreground'], {
  env: { KONVERGE_TEST_PACKAGE: archive, NODE_EXTRA_CA_CERTS: undefined },
});

let keepsScripts = false;

/** A check of the scripts that the tests have sent. Its problems name their files, so a failure keeps the folder. */
function scriptCheck(name: string, options?: RunOptions): Stage {
  const stage = script(name, [composedScripts], options);
  return {
    ...stage,
    async run(print) {
      const outcome = await stage.run(print);
      keepsScripts ||= outcome.failed > 0;
      return outcome;
    },
  };
}

/** It has no time limit, so it can wait for any other stage. */
const shellcheck = scriptCheck('shellcheck', { niceness: 19 });

/** It follows all tests, because it also reads the scripts of the lab. */
const parseScripts = scriptCheck('parse-scripts');

const removeScripts = preparation('remove the scripts', async () => {
  if (!keepsScripts) rmSync(composedScripts, { recursive: true, force: true });
  return true;
});

/** Below the lab's tests, but not so far that these tests would time out. */
const backgroundTests = vitest('background tests', ['--mode', 'background'], { ...withPackage, niceness: 10 });

const lab = (options?: RunOptions): Stage => vitest('lab tests', ['--mode', 'e2e'], options);

/** What each npm script runs. `npm test` has the checks of `npm run check` and the lab, and uses the time in which the lab waits. */
export const selections: ReadonlyMap<string, readonly Phase[]> = new Map([
  [
    'all',
    [
      [[...styleChecks, packing], installation('lab-packages')],
      [foregroundTests, labBuild],
      [lab(withPackage), backgroundTests, shellcheck, typesWhenIdle],
      [[parseScripts, removeScripts]],
    ],
  ],
  ['check', [[...staticChecks, installation()], [coverage()], [shellcheck, parseScripts], [removeScripts]]],
  ['unit', [[unit]]],
  ['coverage', [[installation()], [coverage()], [shellcheck, parseScripts], [removeScripts]]],
  ['lab', [[lab()]]],
]);

/** The static checks, the unit tests and these test files. Without a file, vitest would run all of them. */
export const quickCheck = (files: readonly string[]): readonly Phase[] => [
  staticChecks,
  files.length === 0 ? [unit] : [unit, vitest('changed areas', files, dashOnly)],
];

/** What `npm test` runs on a machine that cannot run everything. It installs nothing, and its summary names the rest. */
export function portableCheck(machine: Machine): readonly Phase[] {
  const skipped = [
    ...(isLinux(machine) ? [] : ['the unit tests, which need Linux']),
    'the sandbox, server and lab tests, the coverage and the checks of shell scripts. This machine lacks:',
    ...listMissing(machine).map((line) => `  - ${line}`),
    'To run them, use `npm test` on Linux (amd64) with Docker, or as root with Podman. See test/README.md.',
  ];
  const leftOut: Stage = { title: 'left out', run: async () => ({ passed: 0, failed: 0, failures: [], skipped }) };
  return [staticChecks, ...(isLinux(machine) ? [[unit]] : []), [leftOut]];
}
