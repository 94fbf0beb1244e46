import { expect, test } from 'vitest';
import { getAtPath, groupBy, omitUndefined } from '../../../lib/core/objects.ts';

test('groupBy keeps keys and items in order of first appearance', () => {
  expect([...groupBy(['wn01', 'mn01', 'wn02'], (name) => name.slice(0, 2))]).toEqual([
    ['wn', ['wn01', 'wn02']],
    ['mn', ['mn01']],
  ]);
  expect(groupBy([], String).size).toBe(0);
});

test('getAtPath follows only own properties', () => {
  expect(getAtPath({ a: [{ b: 0 }] }, ['a', 0, 'b'])).toBe(0);
  expect(getAtPath({ a: null }, ['a', 'b'])).toBeUndefined();
  expect(getAtPath({}, ['constructor'])).toBeUndefined();
});

test('omitUndefined keeps other falsy values', () => {
  expect(omitUndefined({ a: undefined, b: 0, c: '', d: null })).toStrictEqual({ b: 0, c: '', d: null });
});
