import { expect, test } from 'vitest';
import { formatCount } from '../../../lib/core/count.ts';
import { secret } from '../../../lib/core/secret.ts';
import { formatChanges } from '../../../lib/report/changes.ts';
import { formatDuration, formatElapsed } from '../../../lib/report/format.ts';
import { createPainter, noPaint } from '../../../lib/report/paint.ts';
import { oneLine, printable } from '../../../lib/report/printable.ts';
import { displayWidth, fitSegments, padEnd, padStart, truncateToWidth } from '../../../lib/report/width.ts';

test.each([
  [0, '0 ms'],
  [12.4, '12 ms'],
  [999, '999 ms'],
  [1000, '1.0 s'],
  [59_949, '59.9 s'],
  [59_960, '1 m 00 s'],
  [187_000, '3 m 07 s'],
  [3_720_000, '1 h 02 m'],
])('%d ms is %s', (ms, text) => {
  expect(formatDuration(ms)).toBe(text);
});

test('a running clock shows whole seconds', () => {
  expect([-5, 999, 59_999, 60_000].map((ms) => formatElapsed(ms))).toEqual(['0 s', '0 s', '59 s', '1 m 00 s']);
  expect([formatCount(1, 'host'), formatCount(0, 'host'), formatCount(2, 'host')]).toEqual([
    '1 host',
    '0 hosts',
    '2 hosts',
  ]);
});

test.each([
  [{ path: 'mode', from: '0600', to: '0644' }, 'mode 0600 → 0644'],
  [{ path: 'package', to: 'chrony-4.5' }, 'package: chrony-4.5'],
  [{ path: 'chrony', from: '4.5' }, 'remove chrony (4.5)'],
  [{ path: 'content (secret)' }, 'content (secret)'],
  [{ path: 'content', from: 'sha256 ab', to: 'sha256 cd' }, 'content differs'],
  [{ path: 'motd', to: `two\nlines ${'x'.repeat(99)}` }, `motd: two lines ${'x'.repeat(49)}…`],
])('formats the change %j as %s', (change, expected) => {
  expect(formatChanges([change])).toBe(expected);
});

test('several changes are joined with commas', () => {
  expect(formatChanges([{ path: 'content' }, { path: 'mode', from: '0600', to: '0644' }])).toBe(
    'content, mode 0600 → 0644',
  );
});

test.each([
  ['plain', 5],
  ['–×…', 3],
  ['日本', 4],
  ['e\u0301', 1],
  ['🚀', 2],
  ['', 0],
])('%s takes %d columns', (text, columns) => {
  expect(displayWidth(text)).toBe(columns);
});

test('truncation, padding and fitting use display width', () => {
  expect(truncateToWidth('abcdef', 6)).toBe('abcdef');
  expect(truncateToWidth('abcdefg', 6)).toBe('abcde…');
  expect(truncateToWidth('日本語', 4)).toBe('日…');
  expect(truncateToWidth('abc', 1)).toBe('…');
  expect(truncateToWidth('abc', 0)).toBe('');
  expect(padEnd('日', 4) + padStart('ab', 3) + padEnd('long', 2)).toBe('日   ablong');
  const marked = fitSegments(
    [{ text: 'abc', style: 'red' }, { text: 'defg' }, { text: 'h' }],
    6,
    (_s, text) => `<${text}>`,
  );
  expect(marked).toBe('<abc>de…');
});

test('colors follow the TTY, NO_COLOR, FORCE_COLOR and TERM', () => {
  const red = (isTTY: boolean, env: NodeJS.ProcessEnv): boolean => createPainter({ isTTY }, env)('red', 'x') !== 'x';
  expect(red(true, {})).toBe(true);
  expect(red(true, { NO_COLOR: '' })).toBe(true);
  expect(red(true, { NO_COLOR: '1', FORCE_COLOR: '1' })).toBe(false);
  expect(red(true, { TERM: 'dumb' })).toBe(false);
  expect(red(true, { FORCE_COLOR: '0' })).toBe(false);
  expect(red(false, {})).toBe(false);
  expect(red(false, { FORCE_COLOR: '1' })).toBe(true);
  expect(createPainter({ isTTY: true }, {})('red', 'x')).toBe('\u001b[31mx\u001b[39m');
  expect(createPainter({ isTTY: true }, {})('red', '')).toBe('');
  expect(noPaint('red', 'x')).toBe('x');
});

test('untrusted text is redacted and stripped of control codes', () => {
  secret('a-canary-in-text');
  expect(printable('a\tb\nc a-canary-in-text \u001b[31mred\u001b[0m\u0007')).toBe('a\tb\nc ••••• red');
  expect(oneLine('  10 %\r  50 %\r 100 %  \n')).toBe('100 %');
  expect(oneLine('a\n b')).toBe('a b');
  expect(oneLine('')).toBe('');
});
