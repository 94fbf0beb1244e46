import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { unifiedDiff } from '../../../lib/report/diffs.ts';

const lines = (count: number, word: string): string =>
  Array.from({ length: count }, (_, i) => `${word} ${i}\n`).join('');

test('a change has three lines of context by default', () => {
  const before = lines(9, 'line');
  const after = before.replace('line 4', 'line four');
  expect(unifiedDiff('/etc/a.conf', { before, after })).toMatchInlineSnapshot(`
    "--- before: /etc/a.conf
    +++ after: /etc/a.conf
    @@ -2,7 +2,7 @@
     line 1
     line 2
     line 3
    -line 4
    +line four
     line 5
     line 6
     line 7"
  `);
  expect(unifiedDiff('/etc/a.conf', { before: 'a\n', after: 'b\n' })).toContain('@@ -1 +1 @@\n-a\n+b');
});

test('diffs a created, a removed and an unchanged file', () => {
  expect(unifiedDiff('/n', { after: 'x\ny\n' })).toBe('--- before\n+++ after: /n\n@@ -0,0 +1,2 @@\n+x\n+y');
  expect(unifiedDiff('/n', { before: 'x\n' })).toBe('--- before: /n\n+++ after\n@@ -1 +0,0 @@\n-x');
  expect(unifiedDiff('/n', { before: 'x\n', after: 'x\n' })).toBe('');
});

test('a missing final newline is marked', () => {
  expect(unifiedDiff('/n', { before: 'x\n', after: 'x' })).toBe(
    '--- before: /n\n+++ after: /n\n@@ -1 +1 @@\n-x\n+x\n\\ No newline at end of file',
  );
});

test('binary, oversized and very different content is summarized', () => {
  const sizes = '8 → 4 characters';
  expect(unifiedDiff('/n', { before: 'ab\0c\nd\n\n', after: 'abc\n' })).toContain(`(binary content: ${sizes})`);
  expect(unifiedDiff('/n', { before: 'a'.repeat(999_997), after: 'abc\n' })).toContain(
    '(too large to show: 999997 → 4 characters)',
  );
  expect(unifiedDiff('/n', { before: lines(900, 'a'), after: lines(900, 'b') })).toMatch(
    /\(more than 800 lines differ: .*\)$/,
  );
  const truncated = unifiedDiff('/n', { after: lines(3000, 'new') });
  expect(truncated).toContain('@@ -0,0 +1,3000 @@\n+new 0\n');
  expect(truncated.split('\n').slice(-2)).toEqual(['+new 498', '(… 2501 more lines)']);
});

test('git-apply(1) accepts the diff and produces the new text', () => {
  const dir = mkdtempSync(join(tmpdir(), 'diff-'));
  const before = `${lines(40, 'same')}old\n${lines(40, 'more')}gone\nend`;
  const after = `first\n${lines(40, 'same')}new\n${lines(40, 'more')}end\n`;
  const file = join(dir, 'file');
  writeFileSync(file, before);
  const patch = unifiedDiff('/etc/file', { before, after }).replace(/^.*\n.*\n/, '--- a/file\n+++ b/file\n');
  execFileSync('git', ['apply', '-'], { cwd: dir, input: `${patch}\n` });
  expect(readFileSync(file, 'utf8')).toBe(after);
  rmSync(dir, { recursive: true });
});
