import { z } from 'zod';
import type { Feature } from './feature.ts';

export const profileSetting = z
  .enum(['cis'])
  .describe(
    'cis applies the CIS Kubernetes Benchmark, and enables encryption, audit and podSecurity unless they are set',
  );

export const profile: Feature<z.output<typeof profileSetting>> = { contribute: () => ({}) };
