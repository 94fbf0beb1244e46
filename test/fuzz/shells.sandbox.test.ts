import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { createCollector } from '../../lib/connection/shell/collector.ts';
import { buildFrame } from '../../lib/connection/shell/frame.ts';
import type { CommandResult } from '../../lib/resources/contract.ts';
import { quote, sh } from '../../lib/script/sh.ts';
import { bashProgram } from '../support/shells.ts';
import { assertProperty, hostileText } from './property.ts';

const shells: readonly (readonly [string, readonly string[]])[] = [
  ['dash', []],
  ['busybox', ['sh']],
  [bashProgram(), ['--posix']],
];
const word = fc
  .oneof(hostileText(8), fc.string({ unit: fc.constantFrom(...Array.from('\'"\\$`!#~*?[]{}();&|<> \t\n-=\r')) }))
  .map((text) =>
    // Shell words cannot contain NUL or lone surrogates.
    Buffer.from(text.replaceAll('\0', '')).toString(),
  );

test.each(shells)('%s reads back every quoted word', async (program, args) => {
  await assertProperty(
    [fc.array(fc.array(word, { maxLength: 5 }), { minLength: 20, maxLength: 20 })],
    (lists) => {
      const script = lists.map((words) => sh`printf '%s\0' ${words.length} ${words}`.text).join('\n');
      const { stdout } = spawnSync(program, [...args, '-c', script], { encoding: 'utf8' });
      expect(stdout).toBe(lists.map((words) => [words.length, ...words].map((item) => `${item}\0`).join('')).join(''));
    },
    20,
  );
});

// Always run alone: generated text after it would close the quote and be executed.
const unclosed = "echo 'and so on";

test.each(shells)('%s: every script of a frame has its own output and exit code', async (program, args) => {
  const before = fc.constantFrom('', 'exit 3; ', 'cd /nowhere; ', 'exec 2>&1; ', unclosed);
  const script = fc.tuple(word, word, fc.nat(255), before);
  await assertProperty(
    [fc.array(script, { minLength: 1, maxLength: 10 }), fc.nat(50)],
    (scripts, size) => {
      const marker = randomBytes(16).toString('hex');
      const texts = scripts.map(
        ([out, err, code]) => `printf %s ${quote(out)}; printf %s ${quote(err)} >&2; (exit ${code})`,
      );
      const broken = scripts.map(([, , , first], i) => (first === unclosed ? first : first + (texts[i] ?? '')));
      const run = spawnSync(program, args, { input: buildFrame(marker, [...texts, ...broken], { kind: 'none' }) });
      const results = collectResults(marker, texts.length * 2, run.stdout, run.stderr, size + 1);
      const expected = scripts.map(([out, err, code]) => [out, err, code]);
      expect(
        results.slice(0, texts.length).map((item) => [String(item.stdout), String(item.stderr), item.code]),
      ).toEqual(expected);
      expect(results).toHaveLength(texts.length * 2);
    },
    20,
  );
});

/** Feeds both streams to the collector in chunks of `size` bytes, as a network would. */
function collectResults(
  marker: string,
  count: number,
  stdout: Buffer,
  stderr: Buffer,
  size: number,
): readonly CommandResult[] {
  let results: readonly CommandResult[] = [];
  const onError = (error: Error): void => {
    throw error;
  };
  const collector = createCollector({
    marker,
    count,
    maxOutput: 1e9,
    onGo: () => undefined,
    onDone: (all) => {
      results = all;
    },
    onError,
  });
  for (let at = 0; at < Math.max(stdout.length, stderr.length); at += size) {
    if (at < stdout.length) collector.stdout(stdout.subarray(at, at + size));
    if (at < stderr.length) collector.stderr(stderr.subarray(at, at + size));
  }
  return results;
}
