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
import { isMap, merged, patches, pruned, type Tree, tree } from './key-trees.ts';
import { assertProperty } from './property.ts';

// Documents are written by other programs' serializers, and the results are read by other parsers where there is one.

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
