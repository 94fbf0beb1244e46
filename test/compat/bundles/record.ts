// `node test/compat/bundles/record.ts COMMIT` writes what the bundles of that release contain to COMMIT.tsv.

import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

const [commit] = process.argv.slice(2);
if (commit === undefined) throw new Error('name the commit of a release');

const contents = 'test/compat/bundles/contents.ts';
const checkout = mkdtempSync(join(tmpdir(), 'konverge-record-'));
try {
  execFileSync('sh', ['-c', 'git archive "$1" | tar -x -C "$2"', 'sh', commit, checkout]);
  symlinkSync(resolve('node_modules'), join(checkout, 'node_modules'));
  cpSync(contents, join(checkout, contents));
  const program = `import { formatContents } from './${contents}';\nprocess.stdout.write(await formatContents());\n`;
  writeFileSync(join(checkout, 'print.ts'), program);
  const text = execFileSync(process.execPath, ['--import', 'tsx', 'print.ts'], { cwd: checkout });
  writeFileSync(join(import.meta.dirname, `${commit}.tsv`), text);
} finally {
  rmSync(checkout, { recursive: true });
}
