import { writeFileSync } from 'node:fs';
import { importsOf, root, sources } from '../test/architecture/imports.ts';
import { delegateToImage } from '../test/image/image.ts';
import { listMissing, readMachine, requireMachine, requiresAllTests } from '../test/lab/requirements.ts';
import { defaultRevision, listChangedFiles } from './test-changes.ts';
import { findCommit, recordTimes } from './test-record.ts';
import { type Phase, runPhases } from './test-runner.ts';
import { selectTests } from './test-selection.ts';
import { portableCheck, quickCheck, selections } from './test-stages.ts';
import { isCheckedTest } from './test-tiers.ts';

// Runs one selection of stages (default: all) and ends with `N passed, N failed`.

const print = (line: string): void => void process.stdout.write(`${line}\n`);

function planQuickCheck(revision = defaultRevision(root)): readonly Phase[] {
  const changed = listChangedFiles(root, revision);
  const tests = sources(['test']).filter(isCheckedTest);
  const selected = selectTests(
    changed,
    tests.map((path) => ({ path, imports: importsOf(path) })),
  );
  print(`files that differ from ${revision}: ${changed.length}; test files beside the unit tests: ${selected.length}`);
  for (const file of selected) print(`  ${file}`);
  return quickCheck(selected);
}

/** @throws Error for wrong arguments */
function plan([name = 'all', ...extra]: readonly string[]): readonly Phase[] {
  if (name === 'quick' && extra.length <= 1) return planQuickCheck(extra[0]);
  const phases = selections.get(name);
  if (phases !== undefined && extra.length === 0) {
    if (name === 'all') delegateToImage(['npm', 'test']);
    if (name === 'all' && !requiresAllTests() && listMissing(readMachine()).length > 0)
      return portableCheck(readMachine());
    if (name !== 'unit') requireMachine(name === 'all' ? 'npm test' : 'This command');
    return phases;
  }
  const names = [...selections.keys(), 'quick [REVISION]'].join(' | ');
  throw new Error(`usage: scripts/test.ts [${names}]\nTo run single files: npx vitest run FILE...`);
}

/** Records the times only of a complete `npm test`, so that they can be compared. */
function run(phases: readonly Phase[]): Promise<boolean> {
  if (phases !== selections.get('all')) return runPhases(phases, print);
  // Every stage inherits this. Timers may fire 2 ms late, so Ansible and Go programs wake up less often.
  writeFileSync('/proc/self/timerslack_ns', '2000000');
  const commit = findCommit();
  return runPhases(phases, print, (times) => print(`\n${recordTimes(times, commit)}`));
}

try {
  process.exitCode = (await run(plan(process.argv.slice(2)))) ? 0 : 1;
} catch (error) {
  process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 2;
}
