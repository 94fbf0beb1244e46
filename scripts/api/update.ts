import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { exportItems } from './exports.ts';
import { flagItems } from './flags.ts';
import { breakingChanges, changedSignatures, reportOf } from './items.ts';
import { varItems } from './vars.ts';

// `npm run api`: rewrites report.tsv, unless that would hide a breaking change.

const file = join(import.meta.dirname, 'report.tsv');
const items = [...exportItems(), ...varItems(), ...(await flagItems())];
const report = existsSync(file) ? readFileSync(file, 'utf8') : '';
const breaking = breakingChanges(report, items);
if (breaking.length === 0 || process.argv.includes('--force')) {
  writeFileSync(file, reportOf(items));
  for (const change of changedSignatures(report, items)) process.stdout.write(`${change}\n`);
} else {
  const fix = 'Keep the old form as a deprecated alias. If no release had it: npm run api -- --force';
  process.stderr.write(`${breaking.join('\n')}\n\nscripts/api/report.tsv is unchanged. ${fix}\n`);
  process.exitCode = 1;
}
