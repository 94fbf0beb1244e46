import { expect, it } from 'vitest';
import { damages } from '../faults/damages.ts';
import { mispredictions, planRounds } from '../faults/rounds.ts';

it('the rounds include every damage once, and are the same for a seed', async () => {
  const seed = 7;
  const rounds = await planRounds(seed);
  expect(damages.length).toBeGreaterThanOrEqual(40);
  expect(rounds.flat()).toHaveLength(damages.length);
  expect(new Set(rounds.flat().map(({ command: by }) => by)).size).toBe(damages.length);
  expect(await planRounds(seed)).toEqual(rounds);
  expect(await planRounds(seed + 1)).not.toEqual(rounds);
});

it.each([
  { certain: ['a', 'b'], dependent: [], made: ['b', 'a'], wrong: [] },
  { certain: ['a'], dependent: ['b'], made: ['a'], wrong: [] },
  { certain: ['a'], dependent: ['b'], made: ['a', 'b'], wrong: [] },
  { certain: ['a', 'b'], dependent: [], made: ['a'], wrong: ['not made: b'] },
  { certain: ['a'], dependent: ['b'], made: ['a', 'c'], wrong: ['not predicted: c'] },
])('mispredictions: certain $certain, dependent $dependent, made $made', ({ made, wrong, ...check }) => {
  expect(mispredictions(check, made)).toEqual(wrong);
});
