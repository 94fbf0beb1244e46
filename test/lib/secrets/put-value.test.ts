import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { putAgeValue } from '../../../lib/secrets/put-value.ts';
import { findAgeValues, parseVarsText, replaceAgeValues } from '../../../lib/secrets/vars-text.ts';
import { root } from '../../architecture/imports.ts';

const armored = 'BEGIN\nabc\nEND\n';
const put = (text: string, ...path: readonly (string | number)[]) => putAgeValue(text, 'f.yaml', path, armored);

describe('putAgeValue', () => {
  test.each<readonly [string, string, readonly (string | number)[], string]>([
    ['replaces a plain scalar', 'a: x # why\nb: 1\n', ['a'], 'a: !age | # why\n  BEGIN\n  abc\n  END\nb: 1\n'],
    [
      'replaces a nested value',
      'a:\n    b:   x\nc: 1\n',
      ['a', 'b'],
      'a:\n    b: !age |\n      BEGIN\n      abc\n      END\nc: 1\n',
    ],
    ['replaces !env', 'a: !env X\n', ['a'], 'a: !age |\n  BEGIN\n  abc\n  END\n'],
    ['replaces an !age value', 'a: !age |\n  OLD\n\nb: 1\n', ['a'], 'a: !age |\n  BEGIN\n  abc\n  END\n\nb: 1\n'],
    ['replaces quoted text', 'a: "x\n  y" # z\n', ['a'], 'a: !age | # z\n  BEGIN\n  abc\n  END\n'],
    ['replaces a value without a trailing newline', 'a: x', ['a'], 'a: !age |\n  BEGIN\n  abc\n  END'],
    [
      'quotes the value in a flow map',
      'a: { b: x, c: 1 }\n',
      ['a', 'b'],
      'a: { b: !age "BEGIN\\nabc\\nEND\\n", c: 1 }\n',
    ],
    ['replaces a list item', 'a:\n  - x\n  - y\n', ['a', 1], 'a:\n  - x\n  - !age |\n    BEGIN\n    abc\n    END\n'],
    [
      'replaces a value of a map in a list',
      'a:\n  - k: x\n',
      ['a', 0, 'k'],
      'a:\n  - k: !age |\n      BEGIN\n      abc\n      END\n',
    ],
    ['appends a key', 'a: 1\n# end\n', ['b'], 'a: 1\nb: !age |\n  BEGIN\n  abc\n  END\n# end\n'],
    ['appends a key to a file without a trailing newline', 'a: 1', ['b'], 'a: 1\nb: !age |\n  BEGIN\n  abc\n  END\n'],
    ['fills an empty file', '', ['b', 'c'], 'b:\n  c: !age |\n    BEGIN\n    abc\n    END\n'],
    ['appends to a file with only comments', '# hi\n', ['b'], '# hi\nb: !age |\n  BEGIN\n  abc\n  END\n'],
    [
      'appends to a nested map',
      'm:\n  a: 1 # one\n  # two\n\n# of n\nn: 1\n',
      ['m', 'b'],
      'm:\n  a: 1 # one\n  b: !age |\n    BEGIN\n    abc\n    END\n  # two\n\n# of n\nn: 1\n',
    ],
    [
      'fills a key without a value',
      'm: # hi\n  # foo\nn: 1\n',
      ['m', 'b'],
      'm: # hi\n  b: !age |\n    BEGIN\n    abc\n    END\n  # foo\nn: 1\n',
    ],
    ['quotes a key with special characters', 'a: 1\n', ['b.c'], 'a: 1\n"b.c": !age |\n  BEGIN\n  abc\n  END\n'],
  ])('%s', (_, text, path, expected) => {
    expect(put(text, ...path)).toBe(expected);
  });

  test('adds only the new lines to a real vars file', () => {
    const text = readFileSync(join(root, 'group_vars/control-plane.yaml'), 'utf8');
    const after = put(text, 'keepalived', 'authPass');
    const added = after.split('\n').filter((line) => !text.split('\n').includes(line));
    expect(added).toEqual(['  authPass: !age |', '    BEGIN', '    abc', '    END']);
    expect(parseVarsText(after, 'f').toJS()).toMatchObject({ keepalived: { authPass: armored, weight: -60 } });
  });

  test.each<readonly [string, readonly (string | number)[], string]>([
    ['a: { b: 1 }\n', ['a'], 'f.yaml: a is a map'],
    ['a: [1]\n', ['a'], 'f.yaml: a is a list'],
    ['a: &x 1\nb: *x\n', ['a'], 'f.yaml: a cannot be set'],
    ['a: [1]\n', ['a', 7], 'f.yaml: a.7 cannot be set'],
    ['a: { b: 1 }\n', ['a', 'c'], 'f.yaml: a.c cannot be set'],
    ['a: 1\n', ['a', 'c'], 'f.yaml: a.c cannot be set'],
    ['a: [\n', ['a'], 'f.yaml:2:1  invalid YAML'],
  ])('%j %j is refused', (text, path, message) => {
    expect(() => put(text, ...path)).toThrow(message);
  });
});

test('replaceAgeValues keeps the position and style of each value', () => {
  const text = 'a: !age | # why\n    one\n    two\n\nb: !age "three\\n" # c\nd:\n  - !age |\n    four\ne: !env X\n';
  const values = findAgeValues(text, 'f.yaml');
  expect(values.map((value) => [value.armored, value.line])).toEqual([
    ['one\ntwo\n', 1],
    ['three\n', 5],
    ['four\n', 7],
  ]);
  expect(replaceAgeValues(text, values, ['1\n2\n', '3\n', '4\n5\n'])).toBe(
    'a: !age | # why\n    1\n    2\n\nb: !age "3\\n" # c\nd:\n  - !age |\n    4\n    5\ne: !env X\n',
  );
});
