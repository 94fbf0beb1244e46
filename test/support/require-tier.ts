import { basename } from 'node:path';
import { type Tier, tierOf, tiers } from '../../scripts/test-tiers.ts';

/**
 * For helpers that need root or a program. It has no effect in the lab's suites and in scripts, which do not set
 * KONVERGE_TEST_FILE. @throws Error with the right name if the running test file's name promises to need less
 */
export function requireTier(tier: Tier, what: string): void {
  const file = process.env['KONVERGE_TEST_FILE'];
  if (file === undefined || tiers.indexOf(tierOf(file)) >= tiers.indexOf(tier)) return;
  const name = basename(file).replace(/\..*/, `.${tier}.test.ts`);
  throw new Error(`${basename(file)} uses ${what}: move this test to a file named ${name}`);
}
