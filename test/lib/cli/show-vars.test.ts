import { expect, test } from 'vitest';
import { formatVarsListing } from '../../../lib/cli/listing.ts';
import { appendVars } from '../../cluster/checks/invalid-case.ts';
import { loadFixture } from '../../support/inventory.ts';

test('a long value does not move the comments of the other vars', async () => {
  const loaded = await loadFixture(appendVars(`node: { annotations: { long: ${'x'.repeat(3600)} } }\n`));
  const lines = (await formatVarsListing('wn01', loaded)).split('\n\n').at(-1)?.split('\n') ?? [];
  const columns = (prefix: string) =>
    lines.filter((line) => line.startsWith(prefix)).map((line) => line.indexOf('  # '));
  expect(columns('node.annotations.long')).toEqual([expect.toSatisfy((column) => column > 3600)]);
  expect([...new Set(columns('cluster.'))]).toEqual([expect.toSatisfy((column) => column > 0 && column <= 100)]);
});
