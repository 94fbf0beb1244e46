import { defineConfig } from 'vitest/config';
import { AlphabeticalSequencer } from './test/support/alphabetical-sequencer.ts';
import { sourceAliases } from './test/support/source-aliases.ts';

// Fault tests, which scripts/test-faults.ts starts one at a time: hosts are stopped, wiped or damaged, and runs are killed.
// `npm run test:fuzz` uses it to run the fuzz tests with more inputs than `npm test`. Too slow for CI.
export default defineConfig({
  resolve: { alias: sourceAliases },
  test: {
    include: ['test/fuzz/**/*.test.ts', 'test/faults/**/*.test.ts'],
    env: { KONVERGE_RUNS: process.env['KONVERGE_RUNS'] ?? '2000' },
    globalSetup: ['test/support/machine-setup.ts', 'test/support/build-setup.ts'],
    fileParallelism: false,
    sequence: { sequencer: AlphabeticalSequencer },
    testTimeout: 20 * 60_000,
    hookTimeout: 45 * 60_000,
    bail: 0,
  },
});
