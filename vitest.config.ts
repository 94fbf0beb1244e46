import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';
import { sourceAliases } from './test/support/source-aliases.ts';

export default defineConfig({
  resolve: { alias: sourceAliases },
  test: {
    // The type tests in test/types are checked by `npm run types`.
    include: ['test/**/*.test.ts'],
    exclude: ['test/{bench,e2e,faults,lab}/**', 'test/compat/projects/**', 'node_modules'],
    globalSetup: [
      'test/support/machine-setup.ts',
      'test/support/cluster-programs-setup.ts',
      'test/support/build-setup.ts',
    ],
    // Files share workers and loaded modules, because half of them finish faster than a worker starts.
    isolate: false,
    setupFiles: ['test/support/reset-state.ts'],
    unstubEnvs: true,
    // Tests that spawn processes are slow on a busy machine.
    testTimeout: 180_000,
    // Longer than the wait in startApiServer, so that a failed start is reported with the server's log.
    hookTimeout: 300_000,
    expect: { poll: { timeout: 20_000 } },
    // Tests mostly wait for child processes, so use more workers than cores.
    maxWorkers: availableParallelism() + 2,
    coverage: {
      provider: 'v8',
      include: ['{lib,roles,cluster}/**/*.ts'],
      // The pattern above also matches test/lib, test/roles and test/cluster.
      exclude: ['test/**'],
      // Lists each file that is not fully covered. `maxCols: 0` keeps its uncovered lines from being truncated.
      reporter: [['text', { skipFull: true, maxCols: 0 }], 'text-summary'],
      reportOnFailure: true,
      // Percentages over all included files together.
      thresholds: { lines: 90, statements: 90, functions: 90, branches: 90 },
    },
  },
});
