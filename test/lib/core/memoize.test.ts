import { expect, it } from 'vitest';
import { memoize } from '../../../lib/core/memoize.ts';

it('what many ask for is made once, and what nobody asks for again is let go', () => {
  const made: string[] = [];
  const loud = memoize(({ word }: { word: string }) => {
    made.push(word);
    return word.toUpperCase();
  }, JSON.stringify);
  const own = Array.from({ length: 100 }, (_, i) => `own${i}`);
  for (const word of [...own.flatMap((each) => ['shared', each]), 'own0'])
    expect(loud({ word })).toBe(word.toUpperCase());
  expect(made).toEqual(['shared', ...own, 'own0']);
});
