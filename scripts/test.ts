import { runStages, selections } from './test-stages.ts';

// Runs one selection of stages (default: all) and ends with `N passed, N failed`.

const [name = 'all', ...extra] = process.argv.slice(2);
const stages = selections.get(name);
if (stages === undefined || extra.length > 0) {
  process.stderr.write(
    `usage: scripts/test.ts [${[...selections.keys()].join(' | ')}]\nTo run single files: npx vitest run FILE...\n`,
  );
  process.exitCode = 2;
} else {
  process.exitCode = runStages(stages, (text) => process.stdout.write(text)) ? 0 : 1;
}
