import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test, vi } from 'vitest';
import { jsonKeys, type KeysOptions, secret, tomlKeys, yamlKeys } from '../../../../../lib/index.ts';
import { toData } from '../../../../../lib/resources/files/keys/data.ts';
import { json } from '../../../../../lib/resources/files/keys/json.ts';
import { withKeys } from '../../../../../lib/resources/files/keys/merge.ts';
import { toml } from '../../../../../lib/resources/files/keys/toml.ts';
import { yaml } from '../../../../../lib/resources/files/keys/yaml.ts';
import { stateOfText as stateOf } from '../../../../support/edited-text.ts';
import { converge, noPriorChanges, tempDir } from '../../../../support/resource-harness.ts';

/** Returns the edited text, after checking that a second run leaves it alone. */
function edited(factory: typeof jsonKeys, before: string, values: KeysOptions['values']) {
  const resource = factory('/etc/app', { values });
  expect(resource.refuse?.(stateOf(before))).toBeUndefined();
  const after = resource.diff(stateOf(before), noPriorChanges)[0]?.text?.after ?? before;
  for (const again of [resource, factory('/etc/app', { values })])
    expect(again.diff(stateOf(after), noPriorChanges)).toEqual([]);
  return after;
}

describe('jsonKeys', () => {
  test.each([
    ['an empty file', '', { a: { b: [1] } }, '{\n  "a": {\n    "b": [\n      1\n    ]\n  }\n}\n'],
    ['an empty object', '{}\n', { a: 1, b: 2 }, '{\n  "a": 1,\n  "b": 2\n}\n'],
    [
      'one line',
      '{"a":1,"n":12345678901234567890}',
      { a: 2, b: [1, 2] },
      '{"a":2,"n":12345678901234567890, "b": [1, 2]}',
    ],
    [
      'tabs and CRLF',
      '{\r\n\t"a": 1.0\r\n}\r\n',
      { a: 1, b: { c: 'x' } },
      '{\r\n\t"a": 1.0,\r\n\t"b": {\r\n\t\t"c": "x"\r\n\t}\r\n}\r\n',
    ],
    ['a comment at the end', '{\n  "a": 1 // one, two\n}', { b: 2 }, '{\n  "a": 1, // one, two\n  "b": 2\n}'],
    ['a trailing comma', '{\n  "a": 1,\n}', { b: 2 }, '{\n  "a": 1,\n  "b": 2,\n}'],
    [
      'removal of the last key',
      '{\n  "a": 1, // one\n  // two\n  "b": 2 // gone\n}',
      { b: null },
      '{\n  "a": 1 // one\n  // two\n}',
    ],
    ['removal within a line', '{ "a": 1, "b": 2, "c": 3 }', { a: null, c: null }, '{ "b": 2 }'],
    ['removal below a missing key', '{}', { a: { b: null } }, '{}'],
    ['keys with dots, and a byte order mark', '\ufeff{"a.b": 1}', { 'a.b': 2 }, '\ufeff{"a.b": 2}'],
    ['null in place of a map', '{"a": null}', { a: { b: 1 } }, '{"a": {"b": 1}}'],
    [
      'another order in a list of maps',
      '{"a": [{"x": 1, "y": 2}]}',
      { a: [{ y: 2, x: 1 }] },
      '{"a": [{"x": 1, "y": 2}]}',
    ],
  ])('%s', (_, before, values, after) => expect(edited(jsonKeys, before, values)).toBe(after));
});

describe('yamlKeys', () => {
  test.each([
    [
      'only comments',
      '---\n# none\n',
      { a: { b: ['x', { c: 1, d: 2 }] } },
      '---\n# none\na:\n  b:\n    - x\n    - c: 1\n      d: 2\n',
    ],
    ['a comment after the value', 'a:   old   # why\nb: [ 1,2 ]\n', { a: 'new' }, 'a:   new   # why\nb: [ 1,2 ]\n'],
    ['four spaces', 'a:\n    b: 1\n# end\n', { a: { c: { d: 2 } } }, 'a:\n    b: 1\n    c:\n        d: 2\n# end\n'],
    [
      'a key with commented entries',
      'a: # why\n  # b: 1\nz: 1',
      { a: { c: 2 }, w: 3 },
      'a: # why\n  c: 2\n  # b: 1\nz: 1\nw: 3',
    ],
    ['a list', 'a:\n- 1\n- 2\n\n# next\nb: 1\n', { a: [3] }, 'a:\n- 3\n\n# next\nb: 1\n'],
    ['flow style', 'a: [1] # x\nb: {c: 1}\n', { a: [2, 3], b: { c: null, d: 'e' } }, 'a: [2, 3] # x\nb: {d: e}\n'],
    [
      'a block scalar',
      'a: | # x\n  one\n  # two\nb: >+\n  t\n\n',
      { a: 'x\ny', c: 1 },
      'a: |- # x\n  x\n  y\nb: >+\n  t\n\nc: 1\n',
    ],
    [
      'strings that look like other types',
      '',
      { on: 'no', v: '1.10', t: '1:30', e: 1e-7 },
      '"on": "no"\nv: "1.10"\nt: "1:30"\ne: 1.0e-7\n',
    ],
    [
      'values that YAML 1.1 reads differently',
      'a: yes\nb: 010\nc: off\n',
      { a: 'yes', b: 10 },
      'a: "yes"\nb: 10\nc: off\n',
    ],
    ['a tag', 'a: !secret x\nb: !env Y\n', { a: 'x' }, 'a: x\nb: !env Y\n'],
    ['removal of the last entry', 'a: # x\n  b:\n    - 1\nc: 1\r\n', { a: { b: null } }, 'a: {} # x\nc: 1\r\n'],
    [
      'an override of a merged key',
      'a: &a\n  x: 1\nb:\n  <<: *a\n',
      { b: { x: 2 } },
      'a: &a\n  x: 1\nb:\n  <<: *a\n  x: 2\n',
    ],
    ['a number as a key', '80: http\n', { 80: 'web' }, '80: web\n'],
    ['keys by their text', 'v:\n  3.10: old\n', { v: { '3.10': 'new', '3.1': 'x' } }, 'v:\n  3.10: new\n  "3.1": x\n'],
    ['keys with the same number', '3.1: a\n3.10: b\n0x10: c\n', { '3.10': null, 16: null }, '3.1: a\n0x10: c\n'],
    ['a key with a tag or anchor', '!!str a: b\n&k c: 1\nd: 2\n', { a: null, c: null, e: 3 }, 'd: 2\ne: 3\n'],
    [
      'explicit keys',
      '? a\n: 1\n? b\n? c\nd: {e}\n',
      { a: 2, b: 3, c: null, d: { e: 4 } },
      '? a\n: 2\n? b\n: 3\nd: {e: 4}\n',
    ],
    ['another key twice', 'a: 1\na: 2\nb: 1\n', { b: 2 }, 'a: 1\na: 2\nb: 2\n'],
    ['an empty second document', '---\na: 1\n---\n# none\n', { b: 2 }, '---\na: 1\nb: 2\n---\n# none\n'],
    ['a document that is null', '~\n...\n', { a: 1 }, 'a: 1\n...\n'],
    ['removal of all keys above an end marker', 'a: 1\n...\n', { a: null }, '{}\n...\n'],
    ['a list on the line of an explicit key', '? a\n: - 1\n  - 2\n', { a: [2] }, '? a\n:\n  - 2\n'],
    ['an alias in its anchor', 'a: &a [*a]\n', { b: 1 }, 'a: &a [*a]\nb: 1\n'],
    [
      'brackets and quotes whose lines are not indented',
      'a:\n  b: [\n  "x", # ]\n  y\n  z\n  ]\n  c: "one\n\n  two"\n  d: {\ne: 1\n}\n  f: |\n    [\n',
      { a: { b: ['x', 'y z'], c: 'one\ntwo', d: { e: 2, g: 3 } } },
      'a:\n  b: [\n  "x", # ]\n  y\n  z\n  ]\n  c: "one\n\n  two"\n  d: {\ne: 2,\ng: 3\n}\n  f: |\n    [\n',
    ],
    [
      'the quotes of old values',
      "a: 'x'\nb: \"x\"\nc: 1m\nd: app:1\ne: x\nf:\n  - 'x'\n",
      { a: "it's", b: 'y', c: '30s', d: 'app:2', e: '0x1f', f: ['y'] },
      "a: 'it''s'\nb: \"y\"\nc: 30s\nd: app:2\ne: \"0x1f\"\nf:\n  - 'y'\n",
    ],
    [
      'the comments of items that stay',
      'a:\n- x # one\n# two\n-   b: 1\n    # c: 2\nd:\n- 1\n',
      { a: ['x', { b: 1 }, 'z'], d: [0, 1], e: [2] },
      'a:\n- x # one\n# two\n-   b: 1\n    # c: 2\n- z\nd:\n- 0\n- 1\ne:\n- 2\n',
    ],
    ['a list in brackets on several lines', 'a: [\n  1,\n]\n', { a: [2, 3] }, 'a: [\n  2,\n  3,\n]\n'],
    [
      'anchors, and the tag of a list',
      'a: &x 1\nb: !override [1]\nc: &y\n  d: 1\n',
      { a: 2, b: [2], c: { d: null } },
      'a: &x 2\nb: !override [2]\nc: &y {}\n',
    ],
    ['a block scalar above a removed key', 'a: |\n  x\nb:\n  c: 1\n  # d: 2\ne: 1\n', { b: null }, 'a: |\n  x\ne: 1\n'],
    ['a block scalar without a final line ending', 'a: 1\nb: |\n  x', { c: 2 }, 'a: 1\nc: 2\nb: |\n  x'],
    [
      'a key below an alias, in a file with merge keys',
      'a: &a\n  x: 1\nb:\n  <<: *a\nc: *a # why\n',
      { c: { z: 2 } },
      'a: &a\n  x: 1\nb:\n  <<: *a\nc: # why\n  <<: *a\n  z: 2\n',
    ],
    [
      'a key below an alias, in another file',
      'a: &a\n  x: 010\nc: *a\n',
      { c: { z: 2 } },
      'a: &a\n  x: 010\nc:\n  x: 010\n  z: 2\n',
    ],
    [
      'a key below a merged one',
      'a: &a\n  env:\n    X: on # why\n    Z: 1\nb:\n  <<: *a\n',
      { b: { env: { Z: null } } },
      'a: &a\n  env:\n    X: on # why\n    Z: 1\nb:\n  <<: *a\n  env:\n    X: on # why\n',
    ],
  ])('%s', (_, before, values, after) => expect(edited(yamlKeys, before, values)).toBe(after));

  test('accepts many aliases, also if they stand for a billion values', () => {
    const levels = Array.from({ length: 9 }, (_, i) => `l${i + 1}: &l${i + 1} [${`*l${i}, `.repeat(120)}]\n`);
    const before = `l0: &l0 {a: 1}\n${levels.join('')}`;
    expect(edited(yamlKeys, before, { b: 1 })).toBe(`${before}b: 1\n`);
  });
});

describe('tomlKeys', () => {
  const runner = (name: string) => ({ name, docker: { image: name } });
  const runners = ['a', 'b']
    .map((name) => `[[runners]]\n  name = '${name}'\n  [runners.docker]\n    image = '${name}'\n`)
    .join('\n');
  test.each([
    ['an empty file', '', { a: { 'b.c': { d: 'x' } }, v: 2 }, 'v = 2\n\n[a."b.c"]\nd = "x"\n'],
    [
      'comments and indentation',
      '[a]\n  b = 1 # why\n\n# next\n[c]\n',
      { a: { b: 2, d: [1] }, c: { e: true } },
      '[a]\n  b = 2 # why\n  d = [1]\n\n# next\n[c]\ne = true\n',
    ],
    ['a key above the tables', '# file\n\n# table\n[a]\n', { v: 1 }, '# file\n\nv = 1\n\n# table\n[a]\n'],
    ['dotted keys', 'a.b = 1\n', { a: { c: 2, b: null } }, 'a.c = 2\n'],
    ['the last dotted key', 'a.b.c = 1\nd = 1979-05-27\n', { a: { b: { c: null } } }, 'd = 1979-05-27\n'],
    ['an inline table', 'a = { b = 1, c = 2 }\n', { a: { b: null, d: { e: 3 } } }, 'a = { c = 2, d.e = 3 }\n'],
    ['a parent of a table', '[a.b]\r\nc = 1', { a: { d: 2 } }, '[a.b]\r\nc = 1\r\n\r\n[a]\r\nd = 2'],
    ['removal of a table', '[a]\nx = 1\n[b]\ny = 2\n[a.c]\nz = 3\n', { a: null }, '[b]\ny = 2\n'],
    ['an array of tables', '[[a]]\nx = 1\n[[a]]\nx = 2\n', { a: [{ x: 3 }] }, '[[a]]\nx = 3\n'],
    ['removal of an array of tables with subtables', `v = 1\n${runners}[z]\n`, { runners: null }, 'v = 1\n[z]\n'],
    [
      'a changed item of an array of tables',
      runners,
      { runners: [runner('a'), runner('c')] },
      runners.replaceAll("'b'", "'c'"),
    ],
    [
      'new items of an array of tables',
      '# a\n[[a]]\nx = 1 # why\n\n# b\n[[b]]\nx = { y = 1 }\n',
      { a: [{ x: 1 }, { x: 2, s: [{ t: 1 }] }], b: [{ x: { y: 0 } }, { x: { y: 1 } }] },
      '# a\n[[a]]\nx = 1 # why\n\n[[a]]\nx = 2\n[[a.s]]\nt = 1\n\n[[b]]\nx = { y = 0 }\n\n# b\n[[b]]\nx = { y = 1 }\n',
    ],
    [
      'a new array of tables',
      '[[inputs.cpu]]\n',
      { inputs: { mem: [{ a: 1 }] } },
      '[[inputs.cpu]]\n\n[[inputs.mem]]\na = 1\n',
    ],
    ['an inline array of tables', 'a = [{ x = 1 }]\n', { a: [{ x: 2 }] }, 'a = [{ x = 2 }]\n'],
    ['an array of tables that becomes empty', '[[a.b]]\nx = 1\n', { a: { b: [] } }, '[a]\nb = []\n'],
    [
      'the form of old values',
      "a = 'x'\nb = 0o644\nc = [\n  0.5,\n]\nd = '''\nx\n'''\ne = \"\"\"x\"\"\"\n",
      { a: 'C:\\', b: 0o600, c: [1, 2], d: 'y\n', e: 'y\n"' },
      "a = 'C:\\'\nb = 0o600\nc = [\n  1.0,\n  2.0,\n]\nd = '''\ny\n'''\ne = \"\"\"\ny\n\\\"\"\"\"\n",
    ],
    ['a float stays one', 'a = 0.5\nb = 9223372036854775807\n', { a: 1 }, 'a = 1.0\nb = 9223372036854775807\n'],
  ])('%s', (_, before, values, after) => expect(edited(tomlKeys, before, values)).toBe(after));
});

test.each([
  [jsonKeys, '{\n"a": hunter2}', { a: 1 }, 'is not valid JSON: invalid symbol in line 2'],
  [jsonKeys, '{"a": 1}\n{"a": 2}', { a: 1 }, 'is not valid JSON: end of file expected in line 2'],
  [jsonKeys, '[1]', { a: 1 }, 'has a list or a single value at its top level'],
  [jsonKeys, '{"a": 1, "a": 2}', { a: 3 }, 'has the key a twice'],
  [jsonKeys, '{"a": [1]}', { a: { 0: 2 } }, 'has a list or a single value at a, so a.0 cannot be set'],
  [jsonKeys, `{"a":${'['.repeat(100_000)}`, { a: 1 }, 'is nested too deeply'],
  [yamlKeys, 'a: 1\n---\na: 2\n', { a: 1 }, 'has several YAML documents'],
  [yamlKeys, 'a: hunter2\na: 2\n', { a: 1 }, 'has the key a twice'],
  [yamlKeys, 'a: &x {b: 1}\nc: *x\n', { a: { b: 2 } }, 'cannot be edited at a.b without changing other values'],
  [yamlKeys, 'a: &x {b: &y 1}\nc: *x\n', { a: { b: 1 }, z: 1, c: { b: 2 }, y: 1 }, 'cannot be edited at c.b'],
  [yamlKeys, 'a: &x 1\nc: *x\n', { a: null }, 'cannot be edited at a '],
  [yamlKeys, '3.10: a\n"3.10": b\n', { '3.10': { c: null } }, 'has the key "3.10" twice'],
  [yamlKeys, 'a: 1\nb: *hunter2\n', { a: 2 }, 'is not valid YAML: an alias without an anchor in line 2'],
  [yamlKeys, 'a:\n  <<: hunter2\n', { b: 2 }, 'is not valid YAML: << without a map'],
  [yamlKeys, 'a: "\\hunter2"\n', { a: 2 }, 'is not valid YAML: bad dq escape in line 1'],
  [yamlKeys, 'a: [\nhunter2,\nb: 1\n', { a: 2 }, 'is not valid YAML: bad indent in line 2'],
  [yamlKeys, `a: ${'['.repeat(300)}`, { a: 2 }, 'is nested more than 200 levels deep'],
  [tomlKeys, 'hunter2 = 1\nhunter2 = 2\n', { a: 1 }, 'is not valid TOML: trying to redefine'],
  [tomlKeys, 'b = 2023-02-30 # hunter2\n', { a: 1 }, 'is not valid TOML'],
  [yamlKeys, 'a: &x {b: 1}\nc: {<<: *x}\n', { c: { b: null } }, 'cannot be edited at c.b'],
  [yamlKeys, 'a: 1\rb: 2\r', { a: 2 }, 'has lines that end in a lone CR'],
  [tomlKeys, 'a = hunter2\n', { a: 1 }, 'is not valid TOML: invalid value in line 1'],
  [tomlKeys, '[[a]]\nb = 1\n', { a: { b: 2 } }, 'has a list or a single value at a'],
])('refuses a file that it cannot edit safely (%#)', (factory, before, values, message) => {
  const resource = factory('/etc/app', { values });
  const error = resource.refuse?.(stateOf(before));
  expect(error).toMatchObject({ code: 'Refused', message: expect.stringContaining(`/etc/app ${message}`) });
  expect(error?.message).not.toContain('hunter2');
});

test.each([
  [jsonKeys, {}, 'values has no keys'],
  [jsonKeys, [1], 'values has no keys'],
  [jsonKeys, { a: { b: Number.NaN } }, 'a.b is too large or not a number'],
  [yamlKeys, { a: new Date() }, 'a is not JSON data'],
  [yamlKeys, { a: [undefined] }, 'a is not JSON data'],
  [tomlKeys, { a: [{ b: null }] }, 'a.0.b is null, which TOML lacks'],
  [tomlKeys, { a: '\ud800' }, 'a is not valid Unicode'],
])('rejects invalid values (%#)', (factory, values, message) => {
  // @ts-expect-error JavaScript callers can pass any value.
  expect(() => factory('/etc/app', { values })).toThrow(message);
});

test.each([
  [json, '{"a": {"b": 1}}'],
  [yaml, 'a:\n  b: 1\n'],
  [toml, '[a]\nb = 1\n'],
])('parses a file twice, however many keys change (%#)', (format, text) => {
  const parse = vi.fn<typeof format.parse>((version) => format.parse(version));
  const keys = Array.from({ length: 50 }, (_, i) => ({ path: ['a', `k${i}`], value: toData([i]) }));
  withKeys({ ...format, parse }, text, [...keys, { path: ['a', 'b'], value: null }]);
  expect(parse).toHaveBeenCalledTimes(2);
});

test('a diff shows neither a secret nor the other values of a private file', () => {
  const before = '{\n  "password": "hunter2"\n}\n';
  const withSecret = jsonKeys('/etc/app', { values: { users: [{ token: secret('s3cret-token') }] } });
  expect(withSecret.diff(stateOf(before), noPriorChanges)).toEqual([{ path: 'write keys (secret)' }]);
  expect([0o644, 0o640].map((mode) => withSecret.refuse?.(stateOf(before, mode))?.details.id)).toEqual([
    'secret-in-public-file',
    undefined,
  ]);
  const plain = jsonKeys('/etc/app', { values: { port: 1 } });
  expect(plain.diff(stateOf(before, 0o600), noPriorChanges)).toEqual([{ path: 'write keys' }]);
});

test('writes a secret, and keeps bytes that are not UTF-8', async () => {
  const path = join(await tempDir(), 'app.yaml');
  await writeFile(path, '# caf\xe9\na: 1\n', 'latin1');
  const resource = yamlKeys(path, { values: { token: secret('s3cret-token') } });
  expect(await converge('dash', resource)).toHaveLength(1);
  expect(await readFile(path, 'latin1')).toBe('# caf\xe9\na: 1\ntoken: s3cret-token\n');
  expect(await converge('dash', resource)).toEqual([]);
});
