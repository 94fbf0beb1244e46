import { defineConfig } from 'vitest/config';
import { InOrder } from './test/support/alphabetical-sequencer.ts';
import { sourcesByName } from './test/support/source-aliases.ts';

// Drills on the lab's cluster as ring e leaves it: hosts stopped, wiped, killed under way, broken. Before them odd input, in
// greater number than in ring a. Long; run by hand.
export default defineConfig({
  resolve: { alias: sourcesByName },
  test: {
    include: ['test/fuzz/**/*.test.ts', 'test/faults/**/*.test.ts'],
    env: { KONVERGE_RUNS: process.env['KONVERGE_RUNS'] ?? '2000' },
    globalSetup: ['test/support/machine-setup.ts', 'test/support/build-setup.ts'],
    fileParallelism: false,
    sequence: { sequencer: InOrder },
    testTimeout: 20 * 60_000,
    hookTimeout: 45 * 60_000,
    bail: 0,
  },
});
