import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { withIniValues, withoutIniSection } from '../../lib/resources/files/ini-text.ts';
import { assertProperty } from './property.ts';

const rows = ['[s]', '[o]', ' [ s ]', 'k=0', 'k = 1', '\tk', 'k =', 'other = k', '#k = 0', '', ' ', '=', '[', '\xA0'];
const file = fc
  .tuple(fc.array(fc.constantFrom(...rows), { maxLength: 12 }), fc.constantFrom('\n', '\r\n'), fc.boolean())
  .map(([lines, end, isTerminated]) => lines.join(end) + (isTerminated ? end : ''));
const values = fc.array(fc.constantFrom('', '0', 'a = b', '[x]', '#', '$&'), { maxLength: 3 });

const otherLines = (text: string): readonly string[] =>
  text.split(/\r?\n/).filter((line) => !/^\t?k\b|^\[s\]$|^$/.test(line));

test('setting a key is idempotent and keeps all other lines', () =>
  assertProperty([file, fc.constantFrom('s', undefined), values], (text, section, list) => {
    const edit = (before: string): string =>
      withIniValues(before, { section, values: new Map([['k', list]]), separator: ' = ', dialect: {} }).text;
    expect(edit(edit(text))).toBe(edit(text));
    expect(otherLines(edit(text))).toEqual(otherLines(text));
  }));

test('removing a section is idempotent and leaves no header of it', () =>
  assertProperty([file], (text) => {
    const result = withoutIniSection(text, 's', {}).text;
    expect(result).not.toMatch(/\[ ?s ?\]/);
    expect(withoutIniSection(result, 's', {}).text).toBe(result);
  }));
