import pLimit from 'p-limit';
import { expect, test } from 'vitest';
import { createBatchedReader } from '../../../lib/engine/batched-reader.ts';
import { sh } from '../../../lib/index.ts';
import { openFakeHost } from '../../../lib/testing/fake-session.ts';
import { host } from '../../../lib/testing/hosts.ts';

test('concurrent reads of a host share a round trip, and fail separately', async () => {
  const open = (name: string) =>
    openFakeHost(host(name, '192.0.2.1'), { answer: (_, text) => `${name} ${text}` }).session;
  const [a, b] = [open('a'), open('b')];
  const read = createBatchedReader(async (name) => (name === 'a' ? a : b), pLimit(1));
  const results = await Promise.all([
    read('a', { script: sh`one`, parse: String }),
    read('b', { script: sh`two`, parse: String }),
    read('a', { script: sh`three`, parse: (out) => JSON.parse(String(out)) }).catch(({ code }) => code),
    read('a', { script: sh`four`, parse: String }),
  ]);
  expect(results).toEqual(['a one', 'b two', 'ProbeFailed', 'a four']);
  expect([a.trips, b.trips]).toEqual([1, 1]);
  expect(await read('a', { script: sh`five`, parse: String })).toBe('a five');
});
