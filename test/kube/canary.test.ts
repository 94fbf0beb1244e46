import { setTimeout } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { takeTurn } from '../../kube/canary.ts';
import { inNewRun } from '../../lib/core/run.ts';

/** Lets hosts a, b, … make these changes at the same time in one run, and returns the order of events. */
async function race(changes: readonly string[], failing = '') {
  const events: string[] = [];
  async function change(text: string, i: number) {
    const name = 'abc'.charAt(i);
    const endTurn = await takeTurn(name, text).catch((error) => void events.push(`${name}: ${error.message}`));
    if (endTurn === undefined) return;
    events.push(`${name} starts`);
    await setTimeout(1);
    events.push(`${name} ends`);
    endTurn(name !== failing);
  }
  await inNewRun(() => Promise.all(changes.map(change)));
  return events;
}

test('the first host goes alone, and the others together', async () => {
  expect(await race(['x', 'x', 'x'])).toEqual(['a starts', 'a ends', 'b starts', 'c starts', 'b ends', 'c ends']);
});

test('different changes are tried one after another', async () => {
  expect(await race(['x', 'y', 'z'])).toEqual(['a starts', 'a ends', 'b starts', 'b ends', 'c starts', 'c ends']);
});

test('no host starts after a failure', async () => {
  const refusals = ['b', 'c'].map((name) => `${name}: not changed, because a change failed on a`);
  expect(await race(['x', 'y', 'y'], 'a')).toEqual(['a starts', 'a ends', ...refusals]);
});
