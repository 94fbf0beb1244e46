import { expect, test } from 'vitest';
import { withTimeLimit } from '../../../lib/play/time-limit.ts';

test('results and errors pass unchanged, and an error does not affect later calls', () => {
  const parse = withTimeLimit((text: string): unknown => JSON.parse(text), 60);
  expect(() => parse('{')).toThrow(SyntaxError);
  expect(parse('[1]')).toStrictEqual([1]);
});

test('an endless loop is stopped, and is not started again', () => {
  let calls = 0;
  const spin = withTimeLimit((until: number) => {
    calls++;
    while (Date.now() < until);
  }, 0.2);
  expect(() => spin(Infinity)).toThrow('did not finish within 0.2 s');
  expect(() => spin(Infinity)).toThrow('did not finish within 0.2 s');
  expect(calls).toBe(1);
});
