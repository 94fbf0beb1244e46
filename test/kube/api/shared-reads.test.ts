import { expect, test } from 'vitest';
import { shareReads } from '../../../kube/api/shared-reads.ts';
import { type Context, type Probe, sh } from '../../../lib/index.ts';

// The contexts are stubs that count their reads.

function createRun(size: number) {
  const outputs: string[] = [];
  const context = {
    host: { name: 'cp' },
    inventory: Array.from({ length: size }),
    failedHosts: new Set(),
    use() {},
    read: async <State>(probe: Probe<State>) => probe.parse(Buffer.from(`read ${outputs.push('')}`)),
  } as unknown as Context;
  return (purpose: string, skippedHosts: string[] = [], parse: Probe<string>['parse'] = String, check = false) =>
    shareReads({ ...context, check }, context, { purpose, skippedHosts }).read({ script: sh`list`, parse });
}

test('the hosts of a large run share a read, but not with another purpose or run', async () => {
  const read = createRun(31);
  expect([await read('a'), await read('a'), await read('b')]).toEqual(['read 1', 'read 1', 'read 2']);
  const other = createRun(31);
  expect([await other('b'), await other('a')]).toEqual(['read 1', 'read 2']);
});

test('what the prefetch has read before earlier plays is not used afterwards', async () => {
  const read = createRun(31);
  expect([await read('a', [], String, true), await read('a')]).toEqual(['read 1', 'read 2']);
});

test.each([
  ['a small cluster', 30, []],
  ['few selected hosts', 32, ['a', 'b']],
])('with %s, each host reads for itself', async (_, size, skipped) => {
  const read = createRun(size);
  expect([await read('a', skipped), await read('a', skipped)]).toEqual(['read 1', 'read 2']);
});

test('output that cannot be parsed is read again', async () => {
  const read = createRun(31);
  await expect(read('a', [], (out) => JSON.parse(String(out)))).rejects.toThrow(SyntaxError);
  expect(await read('a')).toBe('read 2');
});
