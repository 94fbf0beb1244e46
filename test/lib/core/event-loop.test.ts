import { once } from 'node:events';
import { Duplex, PassThrough } from 'node:stream';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { readCooperatively } from '../../../lib/core/event-loop.ts';

test('of streams that have something at the same time, one is read in a turn', async () => {
  const streams = Array.from({ length: 20 }, () => new PassThrough());
  const turns: number[] = [];
  let turn = 0;
  for (const stream of streams) {
    readCooperatively(stream);
    stream.on('data', () => turns.push(turn));
  }
  await nextTurn();
  for (const stream of streams) stream.write('x');
  for (; turns.length < streams.length; turn++) await nextTurn();
  expect(new Set(turns).size).toBe(streams.length);
});

test('nothing is lost: neither what came before its reader, nor more than a buffer holds, nor its end', async () => {
  const stream = new PassThrough();
  readCooperatively(stream);
  stream.write('first');
  for (let i = 0; i < 5; i++) await nextTurn();
  let heard = '';
  stream.on('data', (chunk: Buffer) => {
    heard += chunk.toString();
  });
  const parts = ['a', 'b', 'c'].map((letter) => letter.repeat(100_000));
  for (const part of parts) stream.write(part);
  await once(stream.end(), 'end');
  expect(heard).toBe(`first${parts.join('')}`);
});

test('all that is written in answer to one read leaves together, also what is written after a promise', async () => {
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
  for (let i = 0; i < 5; i++) await nextTurn();
  expect(packets).toEqual(['ab']);
});
