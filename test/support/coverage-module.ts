import v8 from '@vitest/coverage-v8';
import type { CoverageProviderModule } from 'vitest/node';

/** vitest's V8 coverage with a faster merge. The workers load this file too, but not the provider. */
const coverageModule: CoverageProviderModule = {
  ...v8,
  async getProvider() {
    const { BatchingCoverageProvider } = await import('./coverage-provider.ts');
    return new BatchingCoverageProvider();
  },
};

export default coverageModule;
