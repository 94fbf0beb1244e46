import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import type { z } from 'zod';
import { konvergeVersion } from '../lib/core/package-version.ts';
import { hostNames, spareNames } from '../test/lab/layout.ts';
import { commitOfCode, versionAt } from './evidence/commit.ts';
import { type DeclaredTest, declaredTests, isEndToEndTest, isFaultTest, nameOf } from './evidence/declarations.ts';
import { lab, programs, sharedClusters } from './evidence/lab.ts';
import { isInExtendedSet, releaseTests, runTests, selectTests, usesSharedHosts } from './evidence/plan.ts';
import { isResultOf, type Result, readResults, recordResult, resultsFile, whyOutstanding } from './evidence/results.ts';
import { formatDuration, lastResultsTable, outstandingTable, timeTable } from './evidence/summary.ts';
import { outcomeOf, vitestReport } from './vitest-report.ts';

// `npm run test:faults -- [--list] [--keep-hosts] [-t PATTERN] [NAME...]`, and with `--release`, `npm run test:release`.
// See test/lab/README.md.

const usesRealPrograms = ({ needs }: DeclaredTest): boolean => programs !== '' && needs !== 'no lab' && needs !== 'VM';

/** Returns a variable that is set and makes tests run on other hosts than they declare. */
const otherHostsVariable = (): string | undefined =>
  ['KONVERGE_LAB_HOSTS', 'KONVERGE_LAB_MACHINE'].find((name) => process.env[name]);

const lastResult = (test: DeclaredTest): Result | undefined =>
  readResults().find((each) => isResultOf(each, test) && each.realPrograms === usesRealPrograms(test));

const secondsSince = (startedAt: number): number => Math.round((Date.now() - startedAt) / 1000);

/** Runs one file. `report` is undefined if vitest wrote none. */
function runVitest(path: string, args: readonly string[]): { ok: boolean; report?: z.output<typeof vitestReport> } {
  const folder = mkdtempSync(join(tmpdir(), 'konverge-test-'));
  const file = join(folder, 'report.json');
  const mode = isFaultTest(path) ? 'faults' : isEndToEndTest(path) ? 'e2e' : 'test';
  const reporters = ['--reporter=verbose', '--reporter=json', `--outputFile.json=${file}`];
  try {
    const argv = ['vitest', 'run', '--mode', mode, path, ...args, ...reporters];
    const ok = spawnSync('npx', argv, { stdio: 'inherit' }).status === 0;
    return existsSync(file) ? { ok, report: vitestReport.parse(JSON.parse(readFileSync(file, 'utf8'))) } : { ok };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function runAndRecord(test: DeclaredTest): boolean {
  console.log(`\n── ${nameOf(test.path)}\n`);
  const [commit, startedAt] = [commitOfCode(), Date.now()];
  const { ok, report } = runVitest(test.path, []);
  const { passed, failed, skipped } = outcomeOf(report ?? { testResults: [] });

  const variable = otherHostsVariable();
  if (passed + failed === 0) console.log('not recorded: no case ran');
  else if (variable !== undefined) console.log(`not recorded: ${variable} is set`);
  else if (commit === undefined) console.log('not recorded: the code has uncommitted changes');
  else if (commit !== commitOfCode()) console.log(`not recorded: the code differs from ${commit}`);
  else {
    const entry: Result = {
      test: test.path,
      realPrograms: usesRealPrograms(test),
      result: ok ? 'passed' : 'failed',
      commit,
      version: konvergeVersion,
      finished: new Date().toISOString(),
      seconds: secondsSince(startedAt),
      skippedCases: skipped.length,
    };
    recordResult(entry);
    console.log(`recorded in ${resultsFile}; npm run generate updates docs/evidence.md`);
  }

  return ok && passed > 0;
}

/** Runs the tests, and calls `before` ahead of each. Returns whether all passed. */
function runAll(tests: readonly DeclaredTest[], keepHosts: boolean, before = (): void => {}): boolean {
  if (tests.some(({ needs }) => needs !== 'no lab')) lab('up');
  const notPassed = runTests(tests, sharedClusters, (test) => {
    before();
    // A run observes all hosts of its inventory and the virtual IP, so the previous test's cluster would be refused.
    if (test.needs === 'own hosts' && !test.keepsDefaultCluster) lab('reset', ...hostNames);
    const passed = runAndRecord(test);
    // An idle cluster takes a quarter of a core for each control-plane node.
    if (passed && test.needs === 'own hosts' && !keepHosts) lab('stop', ...spareNames);
    return passed;
  });
  console.log(notPassed.length > 0 ? `\nfailed or could not run: ${notPassed.map(nameOf).join(' ')}` : '');
  return notPassed.length === 0;
}

const flags = {
  list: { type: 'boolean', default: false },
  release: { type: 'boolean', default: false },
  'keep-hosts': { type: 'boolean', default: false },
  testNamePattern: { type: 'string', short: 't' },
} as const;

interface Options {
  readonly list: boolean;
  readonly 'keep-hosts': boolean;
}

/** Lists the named tests, or else the extended set with the tests that need a VM. */
function listFaults(names: readonly string[]): boolean {
  const tests = names.length > 0 ? selectTests(declaredTests(), names) : declaredTests().filter(isInExtendedSet);
  console.log(lastResultsTable(tests, readResults(), versionAt));
  return true;
}

/** Runs the named tests, or else those of the extended set that have not passed on this commit. */
function testFaults(names: readonly string[], options: Options): boolean {
  const [selected, commit] = [selectTests(declaredTests(), names), commitOfCode()];
  const reason = (test: DeclaredTest): string | undefined => whyOutstanding(lastResult(test), commit);
  const tests = names.length > 0 ? selected : selected.filter((test) => reason(test) !== undefined);
  const ok = runAll(tests, options['keep-hosts']);
  console.log(outstandingTable(selected, reason));
  return ok;
}

/** Single cases continue on the lab as it is, and may leave it in any state. */
function testCases(names: readonly string[], pattern: string): boolean {
  if (names.length === 0) throw new Error('-t needs the name of a test');
  const selected = selectTests(declaredTests(), names);
  if (selected.some(usesSharedHosts)) sharedClusters.setUsable(undefined);
  return selected.map(({ path }) => runVitest(path, ['-t', pattern])).every(({ ok }) => ok);
}

/** Runs the named scenarios, or else those that have not passed on this commit. */
function testRelease(names: readonly string[], options: Options): boolean {
  const [commit, variable, startedAt] = [commitOfCode(), otherHostsVariable(), Date.now()];
  if (commit === undefined) throw new Error('a release is tested on one commit: commit the changes in `git status`');
  if (variable !== undefined) throw new Error(`${variable} moves tests to other hosts: unset it to test a release`);
  const all = releaseTests(declaredTests(), names);
  const reason = (test: DeclaredTest): string | undefined => whyOutstanding(lastResult(test), commit);
  const outstanding = (): readonly DeclaredTest[] => all.filter((test) => reason(test) !== undefined);
  function requireSameCommit(): void {
    if (commitOfCode() !== commit) throw new Error(`the code differs from ${commit}: undo the change, or start again`);
  }
  if (!options.list) runAll(names.length > 0 ? all : outstanding(), options['keep-hosts'], requireSameCommit);
  const results = all.flatMap((test) => lastResult(test) ?? []).filter((result) => result.commit === commit);
  console.log(`Results on ${commit}:\n${timeTable(results)}`);
  if (!options.list) console.log(`This run took ${formatDuration(secondsSince(startedAt))}, including the lab.`);
  console.log(outstandingTable(all, reason));
  return options.list || outstanding().length === 0;
}

function main(): boolean {
  const { values, positionals: names } = parseArgs({ allowPositionals: true, options: flags });
  const pattern = values.testNamePattern;
  if (pattern !== undefined && !values.list) return testCases(names, pattern);
  if (values.release) return testRelease(names, values);
  return values.list ? listFaults(names) : testFaults(names, values);
}

try {
  process.exitCode = main() ? 0 : 1;
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 2;
}
