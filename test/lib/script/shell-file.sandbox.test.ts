import { execFileSync, spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { shellFile } from '../../../lib/script/shell-file.ts';
import { root, sourceDirs } from '../../architecture/imports.ts';

// Rules for the .sh files of the source.

const files = sourceDirs
  .flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name)),
  )
  .filter((file) => file.endsWith('.sh'));

/** Returns the functions that a script defines, as bash has parsed them, and a trace of any command that it runs. */
const parseWithBash = (text: string): string =>
  execFileSync('bash', ['-c', `exec 2>&1; set -x\n${text}\ndeclare -f`], { encoding: 'utf8' });

test('ShellCheck has no finding of any severity', () => {
  expect(files).not.toEqual([]);
  // SC3043: dash, bash and BusyBox have `local`.
  const flags = ['--exclude=SC3043', '--format=gcc'];
  expect(spawnSync('shellcheck', [...flags, ...files], { cwd: root, encoding: 'utf8' })).toMatchObject({
    stdout: '',
    status: 0,
  });
});

test.each(files)('%s only defines functions, and hosts receive the same ones without the comments', (file) => {
  const path = join(root, file);
  const { text } = shellFile(pathToFileURL(path))();
  const parsed = parseWithBash(text);
  expect(parsed).toBe(parseWithBash(readFileSync(path, 'utf8')));
  expect(parsed).toMatch(/^\+ declare -f\n/);
  // bash keeps the lines of strings and here-documents, and drops comments.
  const commentLines = /^[ \t]*#.*/gm;
  expect(text.match(commentLines)?.toSorted()).toEqual(parsed.match(commentLines)?.toSorted());
});
