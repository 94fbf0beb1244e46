import { availableParallelism } from 'node:os';
import { defineConfig, type TestUserConfig } from 'vitest/config';
import { backgroundFiles, separateFolders } from './scripts/test-tiers.ts';
import { AlphabeticalSequencer } from './test/support/alphabetical-sequencer.ts';
import { BackgroundSequencer } from './test/support/background-sequencer.ts';
import { SlowestFirstSequencer } from './test/support/slowest-first-sequencer.ts';
import { sourceAliases } from './test/support/source-aliases.ts';

// `vitest --mode NAME` selects one of the suites at the end of this file.

// Hundreds of tests start a playbook of this repository, whose types `npm run types` checks.
process.env['KONVERGE_TYPE_CHECK'] ??= '0';

const machine = 'test/support/machine-setup.ts';
const accounts = 'test/support/machine-accounts-setup.ts';
const programs = 'test/support/cluster-programs-setup.ts';
const build = 'test/support/build-setup.ts';
const declarations = 'test/support/declarations-setup.ts';

const resolve = { alias: sourceAliases };
const collectScripts = 'test/support/collect-scripts-setup.ts';
const setupFiles = ['test/support/reset-state.ts', collectScripts];

/** Files share workers and loaded modules, because half of them finish faster than a worker starts. */
const sharedWorkers: TestUserConfig = {
  isolate: false,
  setupFiles,
  unstubEnvs: true,
  // Otherwise the start of a test erases the calls that concurrent tests have recorded.
  clearMocks: false,
  // Otherwise vitest wraps zod and yaml in a Proxy, which slows down each use of them.
  deps: { interopDefault: false },
  // Tests that spawn processes are slow on a busy machine.
  testTimeout: 300_000,
  // Longer than the wait in startApiServer, so that a failed start is reported with the server's log.
  hookTimeout: 300_000,
  expect: { poll: { timeout: 20_000 } },
};

/** Files run one at a time in alphabetical order, each on the state that the previous one left. */
const onTheLab: TestUserConfig = {
  clearMocks: false,
  fileParallelism: false,
  setupFiles: [collectScripts],
  sequence: { sequencer: AlphabeticalSequencer },
  testTimeout: 20 * 60_000,
  hookTimeout: 45 * 60_000,
  // The summary of `npm test` shows only the message of a failed assertion, so that must name the values.
  chaiConfig: { truncateThreshold: 0 },
};

const separateSuites = separateFolders.map((folder) => `${folder}**`);

/** `x.test.ts`. Nothing is installed or built, and test/support/unit takes away root, the network and other programs. */
const unitFiles: TestUserConfig = {
  ...sharedWorkers,
  name: 'unit',
  include: ['test/**/*.test.ts'],
  exclude: [...separateSuites, 'test/**/*.{sandbox,servers,lab}.test.ts'],
  globalSetup: ['test/support/unit/global-setup.ts'],
  setupFiles: ['test/support/unit/restrict.ts', ...setupFiles],
  // A base system has no BusyBox.
  env: { KONVERGE_SHELLS: process.env['KONVERGE_SHELLS'] ?? 'dash' },
};

/** `x.sandbox.test.ts` and `x.servers.test.ts`. They are one project, because each project compiles the source again. */
const integrationFiles: TestUserConfig = {
  ...sharedWorkers,
  name: 'integration',
  include: ['test/**/*.{sandbox,servers}.test.ts'],
  exclude: separateSuites,
  globalSetup: [machine, accounts, programs, build, declarations],
  // Other tests keep the cores busy, and Go programs such as the API server need less CPU time on one.
  env: { GOMAXPROCS: '1' },
};

const projectsOf = (...configs: readonly TestUserConfig[]) => configs.map((config) => ({ resolve, test: config }));

/** The default: everything but the lab. The type tests in test/types are checked by `npm run types`. */
const test: TestUserConfig = {
  projects: projectsOf(unitFiles, integrationFiles),
  // Tests mostly wait for child processes, so use more workers than cores.
  maxWorkers: availableParallelism() + 5,
  sequence: { sequencer: SlowestFirstSequencer },
  coverage: {
    provider: 'v8',
    include: ['{applications,lib,kube,roles,cluster,commands}/**/*.ts'],
    // The pattern above also matches the folders of the same names in test and starter.
    exclude: ['test/**', 'starter/**'],
    // Lists each file that is not fully covered. `maxCols: 0` keeps its uncovered lines from being truncated.
    reporter: [['text', { skipFull: true, maxCols: 0 }], 'text-summary'],
    reportOnFailure: true,
    // Percentages over all included files together.
    thresholds: { lines: 90, statements: 90, functions: 90, branches: 90 },
  },
};

/** `npm test` runs the default suite in two parts: `foreground` before the lab's tests, and `background` beside them. */
const foreground: TestUserConfig = {
  ...test,
  projects: projectsOf(unitFiles, { ...integrationFiles, exclude: [...separateSuites, ...backgroundFiles] }),
};

/** The lab leaves less than one core. With one worker, a file gets about as much of it as in the default suite. */
const background: TestUserConfig = {
  ...integrationFiles,
  include: [...backgroundFiles],
  maxWorkers: 1,
  sequence: { sequencer: BackgroundSequencer },
  // While the lab builds a cluster, these tests get little CPU.
  testTimeout: 10 * 60_000,
};

const unit: TestUserConfig = { ...unitFiles, maxWorkers: availableParallelism() + 1 };

const e2e: TestUserConfig = {
  ...onTheLab,
  include: ['test/e2e/**/*.test.ts'],
  globalSetup: ['test/e2e/setup.ts', accounts],
};

/** Too slow for CI: the fault tests, which scripts/test-faults.ts starts one at a time, and the fuzz tests with more inputs. */
const faults: TestUserConfig = {
  ...onTheLab,
  include: ['test/fuzz/**/*.test.ts', 'test/faults/**/*.test.ts'],
  env: { KONVERGE_RUNS: process.env['KONVERGE_RUNS'] ?? '2000' },
  globalSetup: [machine, accounts, build],
};

/** Runs inside a lab host, with its programs and its `sh`. test/lab/systems/cli.ts prepares the host and names the files. */
const host: TestUserConfig = {
  ...sharedWorkers,
  env: { KONVERGE_SHELLS: 'dash' },
  maxWorkers: availableParallelism() + 1,
};

/** Tests that assert on time. Files run one at a time, so that they do not slow each other down. */
const timing: TestUserConfig = {
  include: ['test/bench/**/*.test.ts'],
  globalSetup: [machine, accounts, build],
  fileParallelism: false,
  testTimeout: 120_000,
  hookTimeout: 60_000,
};

const suites = new Map(Object.entries({ test, foreground, background, unit, e2e, faults, host, timing }));

export default defineConfig(({ mode }) => {
  const suite = suites.get(mode);
  if (suite === undefined) throw new Error(`unknown --mode ${mode}: use one of ${[...suites.keys()].join(', ')}`);
  return { resolve, test: suite };
});
