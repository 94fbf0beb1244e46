import { chmodSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { tempDir } from '../../support/resource-harness.ts';
import { buildLastRelease, hasLastRelease, lastRelease } from '../releases.ts';
import { observeEvents, observePlan } from './observe.ts';

// recorded.txt is what the last release did: see record.ts. Additions pass. A line that no longer holds must be listed
// in changed.txt, below a comment that gives the reason.

const readLines = (name: string): readonly string[] =>
  readFileSync(join(import.meta.dirname, name), 'utf8').split('\n');

const read = (name: string): readonly string[] =>
  readLines(name).filter((line) => line !== '' && !line.startsWith('#'));

const isEvent = (line: string): boolean => line.startsWith('event ');

function expectSame(now: readonly string[], isCompared: (line: string) => boolean): void {
  const missing = read('recorded.txt').filter((line) => isCompared(line) && !now.includes(line));
  expect(missing.toSorted()).toEqual(read('changed.txt').filter(isCompared).toSorted());
}

test('the record is that of the last release', () => {
  expect(readLines('recorded.txt')).toEqual(
    expect.arrayContaining([`# ${lastRelease}`, 'site worker containerd', 'event run-end.exitCode = 2']),
  );
});

test.runIf(hasLastRelease())(
  '[needs the git history] the resolved vars, steps and resources are the same',
  async () => {
    expectSame(observePlan(await tempDir(), await buildLastRelease()), (line) => !isEvent(line));
  },
);

test('--json has the same fields and values', async () => {
  const folder = await tempDir();
  // The edit of a file in a private directory has a shorter diff.
  chmodSync(folder, 0o755);
  expectSame(observeEvents(folder), isEvent);
});
