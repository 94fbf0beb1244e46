import { expect, test } from 'vitest';
import { shareReads } from '../../../kube/api/shared-reads.ts';
import { resetProcessRun } from '../../../lib/core/run.ts';
import { type Probe, sh } from '../../../lib/index.ts';
import { host } from '../../../lib/testing/hosts.ts';
import { stubContext } from '../../support/stub-context.ts';

// The contexts are stubs that count their reads.

function createRun(size: number) {
  resetProcessRun();
  const outputs: string[] = [];
  const context = stubContext({
    host: host('cp', '192.0.2.1'),
    inventory: Array.from({ length: size }, (_, i) => host(`n${i}`, '192.0.2.1')),
    read: async <State>(probe: Probe<State>) => probe.parse(Buffer.from(`read ${outputs.push('')}`)),
  });
  const read = (purpose: string, parse: Probe<string>['parse'] = String, check = false) =>
    shareReads({ ...context, check }, context, { purpose }).read({ script: sh`list`, parse });
  return { context, read };
}

test('the hosts of a run share a read, but not with another purpose or run', async () => {
  const { read } = createRun(3);
  expect([await read('a'), await read('a'), await read('b')]).toEqual(['read 1', 'read 1', 'read 2']);
  const other = createRun(3).read;
  expect([await other('b'), await other('a')]).toEqual(['read 1', 'read 2']);
});

test('what the prefetch has read before earlier plays is not used afterwards', async () => {
  const { read } = createRun(3);
  expect([await read('a', String, true), await read('a')]).toEqual(['read 1', 'read 2']);
});

test.each([
  [31, [], true],
  [30, [], false],
  [32, ['a', 'b'], false],
])('a run with %i hosts, without %j, is large: %s', (size, skippedHosts, isLargeRun) => {
  const { context } = createRun(size);
  expect(shareReads(context, context, { purpose: 'a', skippedHosts })).toMatchObject({ isLargeRun });
});

test('output that cannot be parsed is read again', async () => {
  const { read } = createRun(3);
  await expect(read('a', (out) => JSON.parse(String(out)))).rejects.toThrow(SyntaxError);
  expect(await read('a')).toBe('read 2');
});
