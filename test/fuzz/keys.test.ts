import * as fc from 'fast-check';
import { load } from 'js-yaml';
import { parse as parseToml, stringify as toToml } from 'smol-toml';
import { expect, test } from 'vitest';
import { parse as parseYaml, stringify as toYaml } from 'yaml';
import { type Format, toData } from '../../lib/resources/files/keys/data.ts';
import { json } from '../../lib/resources/files/keys/json.ts';
import { listKeys, withKeys } from '../../lib/resources/files/keys/merge.ts';
import { toml } from '../../lib/resources/files/keys/toml.ts';
import { yaml } from '../../lib/resources/files/keys/yaml.ts';
import { assertProperty } from './property.ts';

// Documents are written by other programs' serializers, and the results are read by other parsers where there is one.

type Tree = Readonly<Record<string, unknown>>;
type Wrap = (value: fc.Arbitrary<unknown>) => fc.Arbitrary<unknown>;

const isMap = (value: unknown): value is Tree => typeof value === 'object' && value !== null && !Array.isArray(value);
const leafKey = fc.constantFrom('a', 'b', 'x.y', 'no', '80', 'é #', '');
const mapKey = fc.constantFrom('m', 'n-1', 'o p');
const scalar = fc.oneof(
  fc.constantFrom(
    'yes',
    '~',
    '010',
    '1e3',
    'a: b',
    '# c',
    '},',
    'one\ntwo\n',
    'x\n\n',
    '\u0085\u007f\t',
    '2024-01-01',
    0.5,
    -1e-9,
  ),
  fc.string({ unit: 'grapheme', maxLength: 4 }),
  fc.integer(),
  fc.boolean(),
);
const small = { maxKeys: 3, noNullPrototype: true };
const leaf = fc.oneof(scalar, fc.array(fc.oneof(scalar, fc.dictionary(leafKey, scalar, small)), { maxLength: 2 }));

/** A key always has a map or never, so that no case is refused. */
const tree = (depth: number, wrap: Wrap = (value) => value): fc.Arbitrary<Tree> =>
  fc
    .tuple(
      fc.dictionary(leafKey, wrap(leaf), small),
      depth === 0 ? fc.constant({}) : fc.dictionary(mapKey, wrap(tree(depth - 1, wrap)), small),
    )
    .map(([leaves, maps]) => ({ ...leaves, ...maps }));

function merged(base: unknown, patch: Tree): Tree {
  const result = isMap(base) ? { ...base } : {};
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) delete result[key];
    else result[key] = isMap(value) ? merged(result[key], value) : value;
  }
  return result;
}

/** Whether an empty map exists is pinned by the examples in keys.test.ts. */
const pruned = (value: unknown): unknown =>
  isMap(value)
    ? Object.fromEntries(
        Object.entries(value)
          .map(([key, child]) => [key, pruned(child)] as const)
          .filter(([, child]) => !isMap(child) || Object.keys(child).length > 0),
      )
    : JSON.parse(JSON.stringify(value));

const readJson = (text: string) => JSON.parse(text.replaceAll(/^\s*\/\/ .*/gm, ''));
const quoted = { compat: 'yaml-1.1', defaultKeyType: 'PLAIN', lineWidth: 0 } as const;
const inline = (value: unknown): string =>
  Array.isArray(value)
    ? `[${value.map(inline).join(',')}]`
    : isMap(value)
      ? `{${Object.entries(value)
          .map(([key, child]) => `${JSON.stringify(key)}=${inline(child)}`)
          .join(',')}}`
      : toToml({ v: value }).slice(4).trim();
const dotted = (value: Tree, above = ''): string[] =>
  Object.entries(value).flatMap(([key, child]) =>
    isMap(child) ? dotted(child, `${above}"${key}".`) : `${above}"${key}" = ${inline(child)} # note\n`,
  );

test.each<[string, Format, string, (data: Tree) => string, (text: string) => unknown]>([
  ['compact JSON', json, '//', (data) => JSON.stringify(data), readJson],
  ['indented JSON', json, '//', (data) => JSON.stringify(data, null, '\t'), readJson],
  ['block YAML', yaml, '#', (data) => toYaml(data, { ...quoted, indentSeq: false }), (text) => load(text)],
  [
    'block YAML, read as 1.1',
    yaml,
    '#',
    (data) => toYaml(data, { ...quoted, indent: 4 }),
    (text) => parseYaml(text, { version: '1.1' }),
  ],
  ['flow YAML', yaml, '#', (data) => JSON.stringify(data, null, 2), (text) => parseYaml(text)],
  ['TOML tables', toml, '#', toToml, parseToml],
  ['dotted TOML', toml, '#', (data) => dotted(data).join(''), parseToml],
  [
    'inline TOML',
    toml,
    '#',
    (data) =>
      Object.entries(data)
        .map(([key, value]) => `"${key}" = ${inline(value)}\n`)
        .join(''),
    parseToml,
  ],
])('%s gets the merged values, keeps its comments, and is stable', (_, format, mark, write, read) => {
  const patches = tree(2, (value) => fc.option(value, { freq: 3 }));
  return assertProperty(
    [tree(2), patches, fc.constantFrom('\n', '\r\n')],
    (data, patch, eol) => {
      const body = write({ ...data, kept: 1 }).replaceAll(/[\u007f\u0085]/g, '?');
      const before = `${mark} first\n${body}\n${mark} last\n`.replaceAll('\n', eol);
      const keys = listKeys(new Map(Object.entries(patch).map(([key, value]) => [key, toData(value)])));
      const after = withKeys(format, before, keys);
      expect(pruned(read(after))).toEqual(pruned(merged(read(before), patch)));
      expect(after.match(/ (first|last)\r?\n/g)).toHaveLength(2);
      expect(after.replaceAll(eol, '')).not.toMatch(/[\r\n]/);
      expect(withKeys(format, after, keys)).toBe(after);
    },
    2,
  );
});
