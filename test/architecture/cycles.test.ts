import { expect, test } from 'vitest';
import { findCycles, graph } from './cycles.ts';

test('the source has no import cycle', () => {
  expect(graph().size).toBeGreaterThan(10);
  expect(findCycles(graph())).toEqual([]);
});

test('findCycles reports cycles, but not a shared import', () => {
  const cyclic = new Map([
    ['a', ['b', 'c', 'zod']],
    ['b', ['c', 'd']],
    ['c', ['d']],
    ['d', ['b']],
    ['self', ['self']],
  ]);
  expect(findCycles(cyclic)).toEqual([
    ['b', 'c', 'd', 'b'],
    ['self', 'self'],
  ]);
  const diamond = new Map([
    ['a', ['b', 'c']],
    ['b', ['c']],
    ['c', []],
  ]);
  expect(findCycles(diamond)).toEqual([]);
});
