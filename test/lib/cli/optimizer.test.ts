import { cachedDataVersionTag } from 'node:v8';
import { expect, test } from 'vitest';
import { withPatientOptimizer } from '../../../lib/cli/optimizer.ts';

// With other flags at its end, a program would leave compiled code that no start accepts.
test("V8's flags are others meanwhile, on Node 20, and as they were afterwards, also after a failure", async () => {
  const before = cachedDataVersionTag();
  const meanwhile = await withPatientOptimizer(async () => cachedDataVersionTag());
  expect(meanwhile !== before).toBe(process.versions.v8.startsWith('11.'));
  await expect(withPatientOptimizer(() => Promise.reject(new Error('no')))).rejects.toThrow('no');
  expect(cachedDataVersionTag()).toBe(before);
});
