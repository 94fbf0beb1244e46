import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { createConflictTracker } from '../../../lib/engine/conflicts.ts';
import { type Scope, ScopeIndex } from '../../../lib/engine/scope-index.ts';
import { file } from '../../../lib/index.ts';

const path = fc
  .array(fc.constantFrom('a', 'ab', 'b'), { minLength: 1, maxLength: 4 })
  .map((steps) => `/${steps.join('/')}`);
const scope = fc.record({
  names: fc.array(fc.constantFrom('one', 'two', 'three', '/a'), { maxLength: 1 }),
  paths: fc.array(path, { maxLength: 3 }),
});

const isWithin = (inner: string, outer: string): boolean => `${inner}/`.startsWith(`${outer}/`);
const meet = (a: Scope, b: Scope): boolean =>
  a.names.some((name) => b.names.includes(name)) ||
  a.paths.some((own) => b.paths.some((other) => isWithin(own, other) || isWithin(other, own)));

test('the index of a growing list finds what a comparison with each entry finds', async () => {
  await fc.assert(
    fc.property(fc.array(scope, { maxLength: 12 }), (scopes) => {
      const entries: Scope[] = [];
      const index = new ScopeIndex(entries, (entry) => entry);
      for (const next of scopes) {
        const expected = entries.flatMap((entry, position) => (meet(entry, next) ? [{ entry, position }] : []));
        expect(index.find(next)).toEqual(expected);
        entries.push(next);
      }
    }),
    { seed: 7, numRuns: 300 },
  );
});

test('the conflict tracker does not compare unrelated files', () => {
  const count = 300;
  let reads = 0;
  const tracker = createConflictTracker([], 'web', () => {}, { subscribe: () => {} });
  for (let i = 0; i < count; i++) {
    const resource = Object.defineProperty(file(`/etc/web/${i}`, { content: '' }), 'manages', {
      get: () => {
        reads++;
      },
    });
    tracker.predict(resource);
    tracker.record(resource, i % 2 === 0);
  }
  expect(reads).toBeLessThan(5 * count);
});
