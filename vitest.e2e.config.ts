import { defineConfig } from 'vitest/config';
import { AlphabeticalSequencer } from './test/support/alphabetical-sequencer.ts';
import { sourceAliases } from './test/support/source-aliases.ts';

// End-to-end tests on the lab. Files run one at a time in alphabetical order, each on the state that the previous one left.
export default defineConfig({
  resolve: { alias: sourceAliases },
  test: {
    include: ['test/e2e/**/*.test.ts'],
    // The hosts of the cluster with a virtual IP.
    env: { KONVERGE_LAB_HOSTS: process.env['KONVERGE_LAB_HOSTS'] ?? 'mn01,wn01,wn02' },
    globalSetup: ['test/e2e/setup.ts'],
    fileParallelism: false,
    sequence: { sequencer: AlphabeticalSequencer },
    testTimeout: 20 * 60_000,
    hookTimeout: 45 * 60_000,
    bail: 0,
  },
});
