import { expect, it } from 'vitest';
import { z } from 'zod';
import { secretString } from '../../lib/index.ts';
import { formatVarRows, mergeRepeatedRows, varRows } from '../../scripts/vars-table.ts';

const varsTable = (schema: z.ZodType): string => formatVarRows(varRows(schema));

const rows = (schema: z.ZodType): readonly (readonly string[])[] =>
  varsTable(schema)
    .split('\n')
    .slice(2)
    .map((line) =>
      line
        .split(/(?<!\\)\|/)
        .slice(1, -1)
        .map((cell) => cell.trim()),
    );

it('the table has aligned columns for name, type, default and description', () => {
  const schema = z.strictObject({
    servers: z.array(z.string()).min(1).describe('tried in order'),
    port: z.int().min(1).max(65_535).default(123),
  });
  expect(varsTable(schema)).toBe(
    [
      '| Var       | Type               | Default  | Description    |',
      '| --------- | ------------------ | -------- | -------------- |',
      '| `servers` | list of string     | required | tried in order |',
      '| `port`    | integer 1 to 65535 | `123`    |                |',
    ].join('\n'),
  );
  expect(varsTable(z.strictObject({}))).toBe('None.');
});

it.each([
  [z.string(), 'string'],
  [secretString(), 'string'],
  [z.ipv4(), 'IPv4 address'],
  [z.cidrv4(), 'IPv4 network'],
  [z.url(), 'URL'],
  [z.boolean(), 'boolean'],
  [z.number(), 'number'],
  [z.int(), 'integer'],
  [z.int().min(0), 'integer ≥ 0'],
  [z.int().max(0), 'integer ≤ 0'],
  [z.enum(['a', 'b']), '`a` \\| `b`'],
  [z.literal('a'), '`"a"`'],
  [z.union([z.string(), z.array(z.string())]), 'string or list of string'],
  [z.record(z.string(), z.union([z.string(), z.number()])), 'map of string or number'],
  [z.record(z.string(), z.unknown()), 'map'],
  [z.array(z.unknown()), 'list of any'],
])('type %# is described', (schema, type) => {
  expect(rows(z.strictObject({ x: schema }))).toEqual([['`x`', type, 'required', '']]);
});

it('an optional var has no default, and a string default keeps its quotes', () => {
  expect(rows(z.strictObject({ a: z.string().optional(), b: z.string().default('x|y\n') }))).toEqual([
    ['`a`', 'string', '', ''],
    ['`b`', 'string', '`"x\\|y\\n"`', ''],
  ]);
});

it('nested vars of maps, list items and records get their own rows', () => {
  const part = z.strictObject({ name: z.string().optional() });
  expect(
    rows(
      z.strictObject({
        group: part.prefault({}),
        described: part.describe('x'),
        many: z.array(part),
        by: z.record(z.string(), part),
      }),
    ),
  ).toEqual([
    ['`group.name`', 'string', '', ''],
    ['`described`', 'same as `group`', 'required', 'x'],
    ['`many[].name`', 'string', '', ''],
    ['`by.*.name`', 'string', '', ''],
  ]);
});

it('maps with identical schemas share their rows', () => {
  const source = z.strictObject({ sha256: z.string() });
  const both = z.strictObject({ amd64: source.optional(), arm64: source.optional(), of: z.string() });
  expect(rows(both)).toEqual([
    ['`{amd64,arm64}.sha256`', 'string', 'required', ''],
    ['`of`', 'string', 'required', ''],
  ]);
});

it('rows that differ only in their name are merged', () => {
  const text = z.string().optional();
  const schema = z.strictObject({
    a: z.strictObject({ same: text.describe('x'), first: text, second: text }),
    b: z.strictObject({ same: text.describe('x'), other: z.int().optional().describe('x'), third: text }),
  });
  expect(mergeRepeatedRows(varRows(schema)).map(({ names }) => names)).toEqual([
    ['a.same', 'b.same'],
    ['a.first', 'a.second'],
    ['b.other'],
    ['b.third'],
  ]);
});
