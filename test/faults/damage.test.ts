import { describe, expect, it } from 'vitest';
import { changed, on, site, told } from '../e2e/site.ts';
import { damages } from './damages.ts';
import { roundsOf, untruths } from './rounds.ts';

/**
 * Hosts of a cluster that stands are damaged, seven ways at a time. `--check` tells what the run then does; the run leaves a cluster
 * that is as it should be, and nothing to do. `KONVERGE_SEED` repeats the rounds that are printed, `-t 'round 4:'` one of them alone.
 */
const seed = Number(process.env['KONVERGE_SEED'] ?? Date.now() % 1e9);
const rounds = roundsOf(seed);

describe('the rounds', () => {
  it('have every damage once, and the same seed gives the same', () => {
    expect(damages.length).toBeGreaterThanOrEqual(40);
    expect(rounds.flat()).toHaveLength(damages.length);
    expect(new Set(rounds.flat().map(({ by }) => by)).size).toBe(damages.length);
    expect(roundsOf(seed)).toEqual(rounds);
    expect(roundsOf(seed + 1)).not.toEqual(rounds);
  });

  it.each([
    { certain: ['a', 'b'], dependent: [], made: ['b', 'a'], wrong: [] },
    { certain: ['a'], dependent: ['b'], made: ['a'], wrong: [] },
    { certain: ['a'], dependent: ['b'], made: ['a', 'b'], wrong: [] },
    { certain: ['a', 'b'], dependent: [], made: ['a'], wrong: ['not made: b'] },
    { certain: ['a'], dependent: ['b'], made: ['a', 'c'], wrong: ['not told: c'] },
  ])('told $certain, perhaps $dependent, made $made', ({ made, wrong, ...check }) => {
    expect(untruths(check, made)).toEqual(wrong);
  });
});

describe.sequential(`damage, KONVERGE_SEED=${seed}`, () => {
  it('begins with nothing to do', () => {
    const run = site();
    expect(run.failures).toEqual([]);
    expect(changed(site())).toEqual([]);
  });

  it.each(rounds.map((round, i) => ({ round, name: `round ${i + 1}:` })))(
    '$name told, mended, nothing left',
    (each) => {
      for (const { host, by } of each.round) {
        process.stdout.write(`${each.name} ${host}: ${by}\n`);
        on(host, by);
      }
      const check = site('--check');
      const run = site();
      const { certain, dependent } = told(check);
      process.stdout.write(
        `${each.name} ${certain.length} told, ${dependent.length} perhaps, ${changed(run).length} made\n`,
      );
      expect.soft(check.failures).toEqual([]);
      expect.soft(run.failures).toEqual([]);
      expect.soft(untruths({ certain, dependent }, changed(run))).toEqual([]);
      // Each damage was seen.
      const unseen = each.round.filter(({ found }) => !changed(check).some((line) => line.startsWith(found)));
      expect.soft(unseen).toEqual([]);
      const again = site();
      expect.soft(again).toMatchObject({ code: 0, failures: [] });
      expect.soft(changed(again)).toEqual([]);
    },
  );
});
