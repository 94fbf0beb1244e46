import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import type { z } from 'zod';
import { sshArguments } from '../test/lab/identity.ts';
import { type HostName, hostNames, spareNames } from '../test/lab/layout.ts';
import { type DeclaredTest, declaredTests, isEndToEndTest, isFaultTest, nameOf } from './evidence/declarations.ts';
import { affects, installTest, runTests, selectTests } from './evidence/plan.ts';
import { readResults, recordResult, resultsFile } from './evidence/results.ts';
import { outcomeOf, vitestReport } from './vitest-report.ts';

// `npm run test:faults -- [--list] [--keep-hosts] [-t PATTERN] [NAME...]`. See test/lab/README.md.

const programs = process.env['KONVERGE_LAB_PROGRAMS'] ?? '';
const usesRealPrograms = ({ needs }: DeclaredTest): boolean => programs !== '' && needs !== 'no lab' && needs !== 'VM';

/** These variables make a test run on other hosts than it declares. */
const otherHosts = ['KONVERGE_LAB_HOSTS', 'KONVERGE_LAB_MACHINE', 'KONVERGE_LAB_INVENTORY'];

const git = (...args: readonly string[]): readonly string[] =>
  execFileSync('git', args, { encoding: 'utf8' }).split('\n').filter(Boolean);

function lab(...args: readonly string[]): void {
  execFileSync(process.execPath, ['--import', 'tsx', 'test/lab/cli.ts', ...args], { stdio: 'inherit' });
}

/** Returns whether the working tree equals the commit in every file that affects the test. */
function hasCodeOf(commit: string, { path }: DeclaredTest): boolean {
  if (spawnSync('git', ['cat-file', '-e', commit]).status !== 0) return false;
  const changed = git('diff', '--name-only', '--no-renames', commit, '--');
  return ![...changed, ...git('ls-files', '--others', '--exclude-standard')].some((file) => affects(file, path));
}

/** Returns why the test has to run, or undefined if it has passed on this code. */
function whyOutstanding(test: DeclaredTest): string | undefined {
  const last = readResults().find((each) => each.test === test.path && each.realPrograms === usesRealPrograms(test));
  if (last === undefined) return 'no recorded result';
  return last.result === 'passed' && hasCodeOf(last.commit, test) ? undefined : `${last.result} at ${last.commit}`;
}

function printOutstanding(tests: readonly DeclaredTest[]): void {
  const lines = tests.flatMap((test) => {
    const reason = whyOutstanding(test);
    return reason === undefined ? [] : [`  ${nameOf(test.path).padEnd(24)} ${test.needs.padEnd(20)} ${reason}`];
  });
  console.log([`${lines.length} of ${tests.length} tests are outstanding on this code`, ...lines].join('\n'));
}

/** Runs one file. `report` is undefined if vitest wrote none. */
function runVitest(path: string, args: readonly string[]): { ok: boolean; report?: z.output<typeof vitestReport> } {
  const folder = mkdtempSync(join(tmpdir(), 'konverge-test-'));
  const file = join(folder, 'report.json');
  const mode = isFaultTest(path) ? 'faults' : isEndToEndTest(path) ? 'e2e' : 'test';
  const reporters = ['--reporter=verbose', '--reporter=json', `--outputFile.json=${file}`];
  try {
    const argv = ['vitest', 'run', '--mode', mode, path, ...args, ...reporters];
    // The default cluster has five hosts, and the end-to-end tests would otherwise select three.
    const env = { KONVERGE_LAB_HOSTS: hostNames.join(','), ...process.env };
    const ok = spawnSync('npx', argv, { stdio: 'inherit', env }).status === 0;
    return existsSync(file) ? { ok, report: vitestReport.parse(JSON.parse(readFileSync(file, 'utf8'))) } : { ok };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function runAndRecord(test: DeclaredTest): boolean {
  console.log(`\n── ${nameOf(test.path)}\n`);
  const [commit = ''] = git('rev-parse', '--short=8', 'HEAD');
  const [wasCommitted, startedAt] = [hasCodeOf(commit, test), Date.now()];
  const { ok, report } = runVitest(test.path, []);
  const { passed, failed, skipped } = outcomeOf(report ?? { testResults: [] });
  const variable = otherHosts.find((name) => process.env[name]);
  if (passed + failed === 0) console.log('not recorded: no case ran');
  else if (variable !== undefined) console.log(`not recorded: ${variable} is set`);
  else if (!wasCommitted || !hasCodeOf(commit, test)) console.log(`not recorded: the code differs from ${commit}`);
  else {
    recordResult({
      test: test.path,
      realPrograms: usesRealPrograms(test),
      result: ok ? 'passed' : 'failed',
      commit,
      finished: new Date().toISOString(),
      seconds: Math.round((Date.now() - startedAt) / 1000),
      skippedCases: skipped.length,
    });
    console.log(`recorded in ${resultsFile}; npm run generate updates docs/evidence.md`);
  }
  return ok && passed > 0;
}

// Each host of a usable default cluster has this file, which names the programs. A reset or a power cycle removes it.
const marker = '/run/konverge-default-cluster';
const onHost = (host: HostName, command: string, input = ''): boolean =>
  spawnSync('ssh', [...sshArguments(host), command], { input }).status === 0;

const hasDefaultCluster = (): boolean => hostNames.every((host) => onHost(host, `cmp - ${marker}`, programs));

function setDefaultCluster(usable: boolean): void {
  for (const host of hostNames) onHost(host, usable ? `cat >${marker}` : `rm -f ${marker}`, programs);
}

function main(): boolean {
  const { values, positionals: names } = parseArgs({
    allowPositionals: true,
    options: {
      list: { type: 'boolean' },
      'keep-hosts': { type: 'boolean' },
      testNamePattern: { type: 'string', short: 't' },
    },
  });
  const all = declaredTests();
  const selected = selectTests(all, names);
  if (values.list) {
    printOutstanding(selected);
    return true;
  }
  const pattern = values.testNamePattern;
  if (pattern !== undefined) {
    // Single cases continue on the lab as it is, and may leave it in any state.
    if (names.length === 0) throw new Error('-t needs the name of a test');
    if (selected.some((test) => test.needs === 'default cluster' || !test.keepsDefaultCluster))
      setDefaultCluster(false);
    return selected.map(({ path }) => runVitest(path, ['-t', pattern])).every(({ ok }) => ok);
  }
  const install = all.find(({ path }) => path === installTest);
  if (install === undefined) throw new Error(`${installTest} has no declaration`);
  const tests = names.length > 0 ? selected : selected.filter((test) => whyOutstanding(test) !== undefined);
  if (tests.some(({ needs }) => needs !== 'no lab')) lab('up');
  const run = (test: DeclaredTest): boolean => {
    // A run observes all hosts of its inventory and the virtual IP, so the previous test's cluster would be refused.
    if (test.needs === 'own hosts' && !test.keepsDefaultCluster) lab('reset', ...hostNames);
    const passed = runAndRecord(test);
    // An idle cluster takes a quarter of a core for each control-plane node.
    if (passed && test.needs === 'own hosts' && !values['keep-hosts']) lab('stop', ...spareNames);
    return passed;
  };
  const notPassed = runTests(tests, install, { hasDefaultCluster, setDefaultCluster, run });
  console.log(notPassed.length > 0 ? `\nfailed or could not run: ${notPassed.map(nameOf).join(' ')}` : '');
  printOutstanding(selected);
  return notPassed.length === 0;
}

try {
  process.exitCode = main() ? 0 : 1;
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exitCode = 2;
}
