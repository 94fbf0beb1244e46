import { defineConfig } from 'vitest/config';
import { InOrder } from './test/support/alphabetical-sequencer.ts';
import { sourcesByName } from './test/support/source-aliases.ts';

// Ring e: real hosts. One file after the other, in the order of their names: each begins where the one before ended.
export default defineConfig({
  resolve: { alias: sourcesByName },
  test: {
    include: ['test/e2e/**/*.test.ts'],
    globalSetup: ['test/support/machine-setup.ts', 'test/support/build-setup.ts'],
    fileParallelism: false,
    sequence: { sequencer: InOrder },
    testTimeout: 20 * 60_000,
    hookTimeout: 45 * 60_000,
    bail: 0,
  },
});
