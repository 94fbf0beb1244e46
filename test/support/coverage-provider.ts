import { V8CoverageProvider } from '@vitest/coverage-v8/dist/provider.js';

type Callbacks = Parameters<V8CoverageProvider['readCoverageFiles']>[0];

const batchSize = 50;

function scriptsOf(coverage: unknown): unknown[] {
  if (coverage instanceof Object && 'result' in coverage && Array.isArray(coverage.result)) return coverage.result;
  throw new Error("vitest's coverage has no list `result`: adapt coverage-provider.ts, or use the provider `v8`");
}

/**
 * vitest's V8 provider normalizes the whole coverage again after it has added each test file's, on one core. This one
 * gives it the scripts of many test files at once, which it merges by their URLs.
 */
export class BatchingCoverageProvider extends V8CoverageProvider {
  override readCoverageFiles({ onFileRead, onFinished, onDebug }: Callbacks): Promise<void> {
    const batch: unknown[] = [];
    const flush = (): void => onFileRead({ result: batch.splice(0).flatMap(scriptsOf) });
    return super.readCoverageFiles({
      onFileRead(coverage) {
        if (batch.push(coverage) === batchSize) flush();
      },
      onFinished(...args) {
        flush();
        return onFinished(...args);
      },
      onDebug,
    });
  }
}
