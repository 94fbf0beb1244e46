import { runPhases, selections } from './test-stages.ts';

// Runs one selection of stages (default: all) and ends with `N passed, N failed`.

const [name = 'all', ...extra] = process.argv.slice(2);
const phases = selections.get(name);
if (phases === undefined || extra.length > 0) {
  process.stderr.write(
    `usage: scripts/test.ts [${[...selections.keys()].join(' | ')}]\nTo run single files: npx vitest run FILE...\n`,
  );
  process.exitCode = 2;
} else {
  process.exitCode = (await runPhases(phases, (line) => process.stdout.write(`${line}\n`))) ? 0 : 1;
}
