import { nodeWithImages } from '../../cluster/features/upgrade/registry-node.ts';
import type { FaultCases } from './case.ts';

export const cases: FaultCases = {
  'registry-redirect': async () => (await nodeWithImages(['registry.test/redirected:1'])).check(),
};
