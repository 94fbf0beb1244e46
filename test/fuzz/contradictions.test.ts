import * as fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { block, ini, jsonKeys, line, yamlKeys } from '../../lib/index.ts';
import { claimsOf } from '../../lib/resources/files/claims.ts';
import { compareClaims } from '../../lib/resources/files/contradictions.ts';
import { assertProperty } from './property.ts';

const ansible = '# {mark} ANSIBLE MANAGED BLOCK';

const textEdits = (path) => [
  ...['a = 1', 'a = 2', 'b = 1', '[s]', '#a = 1', 'Match User a', '  a = 1', 'x {'].flatMap((text) =>
    [{}, { match: /^#?a / }, { match: /1$/ }, { after: /^\[s/ }, { before: /^c/ }].map((options) =>
      line(path, { line: text, ...options }),
    ),
  ),
  ...['a', 'A', 'b', 'max-size', 'max_size'].flatMap((key) =>
    ['1', '2', null].flatMap((value) =>
      ['s', undefined].map((section) => ini(path, { section, values: { [key]: value } })),
    ),
  ),
  ...['one', 'two'].flatMap((name) =>
    ['a = 1', 'b = 2'].flatMap((content) =>
      [undefined, ansible].map((marker) => block(path, { name, content, marker })),
    ),
  ),
];

const keyEdits = (resource, path) =>
  [{ a: 1 }, { a: 2 }, { a: { b: 1 } }, { a: { c: 1 } }, { a: { b: null } }, { a: null }, { b: 1 }, { a: {} }].map(
    (values) => resource(path, { values }),
  );

const files = [
  ...['/etc/app.conf', '/etc/mysql/my.cnf', '/etc/ssh/sshd_config'].map(textEdits),
  keyEdits(jsonKeys, '/etc/app.json'),
  keyEdits(yamlKeys, '/etc/app.yaml'),
];

const withClaim = (resource, change) =>
  new Map([...claimsOf(resource)].map(([path, claim]) => [path, { ...claim, ...change(claim) }]));

test('the quick test of two edits never changes the result of their comparison', () => {
  const pair = fc
    .constantFrom(...files)
    .chain((edits) => fc.tuple(fc.constantFrom(...edits), fc.constantFrom(...edits)));
  return assertProperty(
    [pair],
    ([a, b]) => {
      const [slowA, slowB] = [a, b].map((resource) => withClaim(resource, () => ({ concerns: undefined })));
      expect(compareClaims(claimsOf(a), claimsOf(b)), `${a.id} | ${b.id}`).toBe(compareClaims(slowA, slowB));
    },
    1 / 30,
  );
});

test.each([
  ['line', (name) => line('/etc/app', { line: `${name} = 1`, match: new RegExp(`^${name} `) })],
  ['block', (name) => block('/etc/app', { name, content: 'text' })],
  ['ini', (name) => ini('/etc/app', { values: { [name]: 1 } })],
  ['jsonKeys', (name) => jsonKeys('/etc/app', { values: { [name]: 1 } })],
])('comparing each pair of many %s resources runs each edit once', (_, declare) => {
  const claims = Array.from({ length: 20 }, (__, i) =>
    withClaim(declare(`key${i + 10}`), ({ edit }) => ({ edit: vi.fn<(text: string) => string>(edit) })),
  );
  for (const [i, a] of claims.entries())
    for (const b of claims.toSpliced(i, 1)) expect(compareClaims(a, b)).toBe('shared');
  for (const each of claims) expect(each.get('/etc/app').edit).toHaveBeenCalledOnce();
});
