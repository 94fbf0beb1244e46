import { getEventListeners } from 'node:events';
import { expect, test } from 'vitest';
import { abortable, resolveWithin } from '../../../lib/core/async.ts';

const never = new Promise<never>(() => undefined);

test('abortable rejects all waiters through one listener, including those added after the abort', async () => {
  const controller = new AbortController();
  expect(await abortable(Promise.resolve(1), controller.signal)).toBe(1);
  const waiting = Array.from({ length: 50 }, () => abortable(never, controller.signal).catch(String));
  expect(getEventListeners(controller.signal, 'abort')).toHaveLength(1);
  controller.abort('why');
  expect(new Set(await Promise.all(waiting))).toEqual(new Set(['why']));
  await expect(abortable(Promise.resolve(1), controller.signal)).rejects.toBe('why');
});

test('a rejection passes through abortable and becomes undefined in resolveWithin', async () => {
  await expect(abortable(Promise.reject(new Error('no')), new AbortController().signal)).rejects.toThrow('no');
  expect(await resolveWithin(Promise.reject(new Error('no')), 60_000)).toBeUndefined();
});

test('resolveWithin returns the result in time, or undefined after the timeout', async () => {
  expect(await resolveWithin(Promise.resolve(1), 60_000)).toBe(1);
  expect(await resolveWithin(never, 1)).toBeUndefined();
});
