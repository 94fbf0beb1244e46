import { expect, it } from 'vitest';
import { memoize } from '../../../lib/core/memoize.ts';

it('computes a frequently used key once and evicts the least recently used key', () => {
  const computed: string[] = [];
  const toUpper = memoize(({ word }: { word: string }) => {
    computed.push(word);
    return word.toUpperCase();
  }, JSON.stringify);
  const uniqueWords = Array.from({ length: 100 }, (_, i) => `unique${i}`);
  for (const word of [...uniqueWords.flatMap((unique) => ['shared', unique]), 'unique0'])
    expect(toUpper({ word })).toBe(word.toUpperCase());
  expect(computed).toEqual(['shared', ...uniqueWords, 'unique0']);
});
