import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { read, sourceDirs, sources } from '../test/architecture/imports.ts';
import { findSyntaxErrors, type SavedScript } from './shell-syntax.ts';
import { findUnsent } from './shell-unsent.ts';

// `npm run parse-scripts -- FOLDER` lets each supported shell parse the scripts that a test run with
// KONVERGE_SCRIPTS=FOLDER has saved, and lists the source's scripts that are not among them.

function readScript(file: string): SavedScript {
  const text = readFileSync(file, 'utf8');
  // The first line is a comment with the name of the test.
  return { origin: `${file} (${text.slice(2, text.indexOf('\n'))})`, text };
}

const [folder] = process.argv.slice(2);
if (folder === undefined) throw new Error('usage: npm run parse-scripts -- FOLDER');
const scripts = readdirSync(folder)
  .filter((name) => /\.(sh|sent)$/.test(name))
  .map((name) => readScript(join(folder, name)));

const problems = await findSyntaxErrors(scripts);
const sourceFiles = [...sources(sourceDirs), ...sources(sourceDirs, '.sh')];
const unsent = findUnsent(
  new Map(sourceFiles.map((file) => [file, read(file)])),
  scripts.map(({ text }) => text),
);

const summary = `${scripts.length} scripts, ${problems.length} syntax errors, ${unsent.length} fragments that no test sends\n`;
process.stdout.write([...unsent.map((place) => `no test sends ${place}`), ...problems, summary].join('\n'));
if (problems.length > 0) process.exitCode = 1;
