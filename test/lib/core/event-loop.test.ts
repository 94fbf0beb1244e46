import { once } from 'node:events';
import { Duplex, PassThrough } from 'node:stream';
import { setImmediate as nextIteration } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { readCooperatively } from '../../../lib/core/async.ts';

test('streams that become readable together are read in separate event loop iterations', async () => {
  const streams = Array.from({ length: 20 }, () => new PassThrough());
  const iterations: number[] = [];
  let iteration = 0;
  for (const stream of streams) {
    readCooperatively(stream);
    stream.on('data', () => iterations.push(iteration));
  }
  await nextIteration();
  for (const stream of streams) stream.write('x');
  for (; iterations.length < streams.length; iteration++) await nextIteration();
  expect(new Set(iterations).size).toBe(streams.length);
});

test('a stream delivers early data, data larger than its buffer, and its end', async () => {
  const stream = new PassThrough();
  readCooperatively(stream);
  stream.write('first');
  for (let i = 0; i < 5; i++) await nextIteration();
  let received = '';
  stream.on('data', (chunk: Buffer) => {
    received += chunk.toString();
  });
  const parts = ['a', 'b', 'c'].map((letter) => letter.repeat(100_000));
  for (const part of parts) stream.write(part);
  await once(stream.end(), 'end');
  expect(received).toBe(`first${parts.join('')}`);
});

test('a stream delivers all chunks that arrive before it is read', async () => {
  const stream = new Duplex({ read: () => undefined });
  const received: string[] = [];
  readCooperatively(stream);
  stream.on('data', (chunk: Buffer) => received.push(chunk.toString()));
  await nextIteration();
  for (const chunk of ['a', 'b', 'c']) stream.push(chunk);
  for (let i = 0; i < 5; i++) await nextIteration();
  expect(received.join('')).toBe('abc');
});

test('writes caused by one read are sent together, including those after a promise', async () => {
  const packets: string[] = [];
  const stream = new Duplex({
    read: () => undefined,
    writev(chunks, done) {
      packets.push(chunks.map(({ chunk }) => String(chunk)).join(''));
      done();
    },
  });
  readCooperatively(stream);
  stream.on('data', () => {
    stream.write('a');
    void Promise.resolve().then(() => stream.write('b'));
  });
  stream.push('x');
  for (let i = 0; i < 5; i++) await nextIteration();
  expect(packets).toEqual(['ab']);
});
