import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { tierOf, tiers } from '../../scripts/test-tiers.ts';

const rank = ({ moduleId }: TestSpecification): number => tiers.indexOf(tierOf(moduleId));

/**
 * Starts the tests with servers first and the unit tests last, so that no long file runs alone at the end. Within a tier,
 * vitest orders by the last run's time, or by size on a new machine.
 */
export class SlowestFirstSequencer extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    // oxlint-disable-next-line unicorn/no-array-sort -- this is the sequencer's method, not an array's
    return (await super.sort(files)).toSorted((a, b) => rank(b) - rank(a));
  }
}
