import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';
import { sourcesByName } from './test/support/source-aliases.ts';

export default defineConfig({
  resolve: { alias: sourcesByName },
  test: {
    // The type tests in test/types are checked by `npm run types`.
    include: ['test/**/*.test.ts'],
    exclude: ['test/lab/**', 'test/bench/**', 'test/compat/projects/**', 'node_modules'],
    globalSetup: ['test/support/machine-setup.ts', 'test/support/build-setup.ts'],
    // Half of the files take less time than to start a worker: files share workers and what they have loaded.
    isolate: false,
    setupFiles: ['test/support/reset-state.ts'],
    unstubEnvs: true,
    // A test that starts programs is slow where others work on the same processors.
    testTimeout: 60_000,
    hookTimeout: 60_000,
    expect: { poll: { timeout: 20_000 } },
    // Much of the time is waiting for processes: two workers more than cores, not one fewer.
    maxWorkers: availableParallelism() + 2,
    coverage: {
      provider: 'v8',
      include: ['{lib,roles,cluster}/**/*.ts'],
      // Lists each file that is not fully covered. `maxCols: 0` keeps its uncovered lines from being truncated.
      reporter: [['text', { skipFull: true, maxCols: 0 }], 'text-summary'],
      reportOnFailure: true,
      // Percentages over all included files together.
      thresholds: { lines: 90, statements: 90, functions: 90, branches: 90 },
    },
  },
});
