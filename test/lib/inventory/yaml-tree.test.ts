import { describe, expect, test } from 'vitest';
import { formatOrigin, originAt, toPlainValue, treeAt } from '../../../lib/inventory/tree.ts';
import { parseVarsYaml } from '../../../lib/inventory/yaml-tree.ts';

const read = (text: string, env = {}) => parseVarsYaml(text, 'v.yaml', env);
const listProblems = (text: string, env = {}) =>
  read(text, env).problems.map(({ origin, path, message, fix }) => [
    formatOrigin(origin),
    path.join('.'),
    message,
    fix,
  ]);

describe('values', () => {
  test('follows YAML 1.2 for off, yes and 0644, and records the source of numbers', () => {
    const { tree } = read('a: off\nb: yes\nc: 0644\nd: 1.30\ne: ~\nf: true\n');
    expect(tree && toPlainValue(tree)).toEqual({ a: 'off', b: 'yes', c: 644, d: 1.3, e: null, f: true });
    expect(tree && treeAt(tree, ['d'])).toMatchObject({ value: 1.3, source: '1.30' });
  });

  test('keeps the source text of keys', () => {
    const { tree } = read('1.30: a\ntrue: b\n"x y": c\n');
    expect(tree && toPlainValue(tree)).toEqual({ '1.30': 'a', true: 'b', 'x y': 'c' });
  });

  test('treats __proto__ as an ordinary key', () => {
    const { tree } = read('__proto__: { polluted: 1 }\n');
    expect(JSON.stringify(tree && toPlainValue(tree))).toBe('{"__proto__":{"polluted":1}}');
  });

  test.each(['', '# nothing\n', '---\n', '~\n'])('parses %j as an empty map', (text) => {
    expect(read(text)).toMatchObject({ tree: { kind: 'map' }, problems: [] });
  });
});

describe('origins', () => {
  const { tree } = read('a:\n  b:\n    - x\n    - y: 1\n  c: {d: 2}\n');
  const at = (...path: (string | number)[]) => (tree === undefined ? '' : formatOrigin(originAt(tree, path)));

  test('records the origin of every key and list item', () => {
    expect(at('a')).toBe('v.yaml:1:1');
    expect(at('a', 'b', 0)).toBe('v.yaml:3:7');
    expect(at('a', 'b', 1, 'y')).toBe('v.yaml:4:7');
    expect(at('a', 'c', 'd')).toBe('v.yaml:5:7');
  });

  test('falls back to the nearest ancestor for an unset path', () => {
    expect(at('a', 'c', 'e')).toBe('v.yaml:5:3');
    expect(at('z', 'y')).toBe('v.yaml:1:1');
    expect(at('a', 'b', 9)).toBe('v.yaml:2:3');
    expect(at('a', 'c', 'd', 'e')).toBe('v.yaml:5:7');
  });
});

describe('anchors', () => {
  test('resolves aliases and merge keys, keeping their origins', () => {
    const { tree, problems } = read('x: &x { p: 1, q: 1 }\ny: &y { q: 2, r: 2 }\na: *x\nb:\n  <<: [*x, *y]\n  p: 3\n');
    expect(problems).toEqual([]);
    expect(tree && toPlainValue(tree)).toMatchObject({ a: { p: 1, q: 1 }, b: { p: 3, q: 1, r: 2 } });
    expect(tree && formatOrigin(originAt(tree, ['b', 'r']))).toBe('v.yaml:2:15');
    expect(tree && formatOrigin(originAt(tree, ['a']))).toBe('v.yaml:3:1');
  });

  test.each([
    ['a: *x\n', 'v.yaml:1:1', 'the anchor &x is not defined', 'replace the alias with its value'],
    ['a: &a { b: *a }\n', 'v.yaml:1:9', 'the anchor &a contains itself', 'replace the alias with its value'],
    ['a: { <<: 3 }\n', 'v.yaml:1:6', '<< takes a map', 'write <<: *name, where &name is the anchor of a map'],
    ['a: { <<: [[]] }\n', 'v.yaml:1:6', '<< takes a map', 'write <<: *name, where &name is the anchor of a map'],
  ])('rejects %j', (text, location, message, fix) => {
    expect(listProblems(text)).toEqual([[location, expect.anything(), message, fix]]);
  });
});

describe('invalid input', () => {
  test.each([
    ['a:\n\t- b\n', 'v.yaml:2:1', 'indent with spaces; YAML does not allow tabs'],
    ['a: b: c\n', 'v.yaml:1:4', 'quote a value that contains ": ", or start a new line'],
    ['a: "x\n', 'v.yaml:2:1', 'close the quote or bracket, or add the missing colon'],
    ['a: [1,\n', 'v.yaml:2:1', 'align it with its siblings, and close every bracket'],
    ['a: 1\n---\nb: 2\n', 'v.yaml:2:1', 'remove the second ---; a vars file holds one document'],
    ['a: @x\n', 'v.yaml:1:4', 'quote a value that starts with @ or `'],
    ['a: !secret x\n', 'v.yaml:1:4', 'use only the tags !env NAME, !file PATH, !age and !unsafe'],
  ])('locates the syntax error in %j and suggests a fix', (text, location, fix) => {
    const [first] = listProblems(text);
    expect(first?.[0]).toBe(location);
    expect(first?.[3]).toBe(fix);
  });

  test('returns no tree after a syntax error', () => {
    expect(read('a: [1,\nb: 2\nb: 3\n').tree).toBeUndefined();
  });

  test('reports duplicate keys at any depth', () => {
    expect(listProblems('a:\n  b: 1\n  b: 2\n  b: 3\n').map(([location, path]) => [location, path])).toEqual([
      ['v.yaml:3:3', 'a.b'],
      ['v.yaml:4:3', 'a.b'],
    ]);
    expect(listProblems('a: 1\na: 2\n')[0]?.[2]).toContain('first at v.yaml:1:1');
  });

  test.each(['- a\n', 'text\n'])('rejects %j, which is not a map', (text) => {
    expect(listProblems(text)).toEqual([['v.yaml:1:1', '', 'must be a map of vars', 'write each var as name: value']]);
  });

  test('rejects a list or null as a key', () => {
    expect(listProblems('? [a]\n: 1\n? ~\n: 2\n').map(([location, , message]) => [location, message])).toEqual([
      ['v.yaml:1:3', 'a key must be a string'],
      ['v.yaml:3:3', 'a key must be a string'],
    ]);
  });
});

describe('!env', () => {
  test('reads the environment variable and records its name', () => {
    const { tree, problems } = read('a: !env PASS\n', { PASS: '12345' });
    expect(problems).toEqual([]);
    expect(tree && treeAt(tree, ['a'])).toMatchObject({ value: '12345', env: 'PASS' });
  });

  test('reports an unset or empty variable', () => {
    const fix = 'export PASS=… before the run, or remove the line';
    expect(listProblems('a: !env PASS\n')).toEqual([
      ['v.yaml:1:1', 'a', 'the environment variable PASS is not set', fix],
    ]);
    expect(listProblems('- !env PASS\n', { PASS: '' })[0]?.[2]).toBe('the environment variable PASS is empty');
  });
});
