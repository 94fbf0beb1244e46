import { defineConfig } from 'vitest/config';
import { sourceAliases } from './test/support/source-aliases.ts';

// Tests that assert on time (`npm run bench:timing`). Files run one at a time, so that they do not slow each other down.
export default defineConfig({
  resolve: { alias: sourceAliases },
  test: {
    include: ['test/bench/**/*.test.ts'],
    globalSetup: ['test/support/machine-setup.ts', 'test/support/build-setup.ts'],
    fileParallelism: false,
    testTimeout: 120_000,
    hookTimeout: 60_000,
  },
});
