import { existsSync, lstatSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { type AnyResource, absent, block, directory, edit, file, ini, line, symlink } from '../../../../lib/index.ts';
import { converge, currentOwner, noPriorChanges, probeOn, shells, tempDir } from '../../../support/resource-harness.ts';

// The file resources as an ordinary user. Their own test files need root, for owners and mounts.

const before = '[main]\na = 1\n';

/** Returns the mode and content of a file, or what else is at the path. */
function describePath(path: string): string {
  const stats = lstatSync(path, { throwIfNoEntry: false });
  if (stats === undefined) return 'absent';
  if (stats.isSymbolicLink()) return `-> ${readlinkSync(path)}`;
  return `${(stats.mode & 0o7777).toString(8)} ${stats.isDirectory() ? 'directory' : readFileSync(path, 'utf8')}`;
}

/** Each resource is applied to `old`, an existing file with the mode 0640, or to `new`, which is missing. */
const cases: readonly (readonly [string, 'old' | 'new', (path: string) => AnyResource, string])[] = [
  ['file', 'new', (path) => file(path, { content: 'x\n', ...currentOwner }), '644 x\n'],
  ['file', 'old', (path) => file(path, { content: 'x\n', mode: 0o640, ...currentOwner }), '640 x\n'],
  ['the mode of file', 'old', (path) => file(path, { content: before, mode: 0o600, ...currentOwner }), `600 ${before}`],
  ['directory', 'new', (path) => directory(path, { mode: 0o750, ...currentOwner }), '750 directory'],
  ['symlink', 'new', (path) => symlink(path, 'old'), '-> old'],
  ['absent', 'old', (path) => absent(path), 'absent'],
  ['line', 'old', (path) => line(path, { line: 'b = 2' }), `640 ${before}b = 2\n`],
  [
    'block',
    'old',
    (path) => block(path, { name: 'b', content: 'b = 2' }),
    `640 ${before}# BEGIN b (konverge)\nb = 2\n# END b (konverge)\n`,
  ],
  ['ini', 'old', (path) => ini(path, { section: 'main', values: { a: '2' } }), '640 [main]\na = 2\n'],
  ['edit', 'old', (path) => edit(path, { name: 'a', each: (text) => text.replace('1', '2') }), '640 [main]\na = 2\n'],
];

describe.each(shells)('under %s', (shell) => {
  test.each(cases)('%s on the %s path does what its probe predicts, and only once', async (_, name, create, after) => {
    const dir = await tempDir();
    writeFileSync(join(dir, 'old'), before, { mode: 0o640 });
    const resource = create(join(dir, name));
    const predicted = resource.diff(await probeOn(shell, resource), noPriorChanges);
    expect(predicted).not.toEqual([]);
    expect([describePath(join(dir, 'old')), existsSync(join(dir, 'new'))]).toEqual([`640 ${before}`, false]);
    expect(await converge(shell, resource)).toEqual(predicted);
    expect(describePath(join(dir, name))).toBe(after);
    expect(await converge(shell, resource)).toEqual([]);
  });
});
