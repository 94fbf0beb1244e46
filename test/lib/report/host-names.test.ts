import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { compareHostNames } from '../../../lib/report/host-names.ts';

it('host names sort as with a numeric collator', async () => {
  const { compare } = new Intl.Collator('en', { numeric: true, sensitivity: 'base' });
  const name = fc.stringMatching(/^[abAB019._-]{1,8}$/);
  await fc.assert(
    fc.property(name, name, (a, b) => {
      expect(compareHostNames(a, b)).toBe(compare(a, b));
    }),
    { seed: 1, numRuns: 2000 },
  );
});
