import { expect, test } from 'vitest';
import { commandFailed, KonvergeError, unreachable } from '../../../lib/core/errors.ts';
import { formatFailure, formatFailureLine } from '../../../lib/report/failure.ts';
import { validationError } from '../../support/sample-events.ts';

test('a failure shows the location, message, command, output, source line and fix', () => {
  expect(formatFailure(validationError)).toMatchInlineSnapshot(`
    "✖ mn01 · chrony · file /etc/chrony.conf: validation failed; this step changed nothing
      command: chronyd -p -f /etc/.chrony.conf.a1b2   (root, exit 1, 0.2 s)
      output:  Could not parse directive \`servr\` at line 3
      from:    roles/chrony/index.ts:22
      fix:     fix the template and run again: npx konverge site --tags chrony --limit mn01"
  `);
});

test.each([
  [commandFailed('no such file.'), 'no such file'],
  [commandFailed('failed', { place: { host: 'a' } }), 'a: failed'],
  [
    commandFailed('failed', { place: { host: 'a', resource: 'file /x' }, touched: true }),
    'a · file /x: failed; the host may have been changed',
  ],
  [
    commandFailed('failed, /x was not touched', { statesImpact: true, place: { host: 'a' }, touched: false }),
    'a: failed, /x was not touched',
  ],
  [unreachable('wn01: no route', { place: { host: 'wn01', role: 'chrony' } }), 'wn01 · chrony: no route'],
  [unreachable('wn02: no route', { place: { host: 'wn01' } }), 'wn01: wn02: no route'],
  [new KonvergeError('Odd', ''), 'Odd'],
] satisfies [KonvergeError, string][])('formats %s as %s', (error, line) => {
  expect(formatFailureLine(error)).toBe(line);
  expect(formatFailure(error)).toBe(`✖ ${line}`);
});

test('long output is reduced to its start and end, except with --verbose', () => {
  const said = Array.from({ length: 30 }, (_, i) => `line ${i}`).join('\n');
  const short = formatFailure(commandFailed('failed', { said })).split('\n');
  expect(short.slice(1, 6).map((line) => line.trim())).toEqual([
    'output:  line 0',
    'line 1',
    'line 2',
    '(10 more lines, see --verbose)',
    'line 13',
  ]);
  expect(short.at(-1)).toBe('           line 29');
  expect(formatFailure(commandFailed('failed', { said }), { verbose: true })).toContain(
    '  output:  line 0\n           line 1\n',
  );
});

test('--verbose adds the stack and its causes, no more than five deep', () => {
  let cause: Error = new Error('the bottom');
  for (const i of [5, 4, 3, 2, 1]) cause = new Error(`reason ${i}`, { cause });
  const text = formatFailure(commandFailed('failed', { cause }), { verbose: true });
  expect(text).toMatch(/\n {2}stack: {3}CommandFailed: failed|\n {2}stack: {3}Error: failed/);
  expect(text).toContain('\n  cause:   Error: reason 4');
  expect(text).not.toContain('the bottom');
  expect(formatFailure(commandFailed('failed', { cause }))).toBe('✖ failed');
  const bare = new Error('no stack');
  delete bare.stack;
  expect(formatFailure(commandFailed('failed', { cause: bare }), { verbose: true })).toContain(
    'cause:   Error: no stack',
  );
});

test('control codes and bidi overrides from a host are stripped', () => {
  const text = formatFailure(commandFailed('a\u001b[2J\u202eb', { said: '\u001b]0;title\u0007x\u0008y\r\nz' }));
  expect(text).toBe('✖ ab\n  output:  xy\n           z');
});
