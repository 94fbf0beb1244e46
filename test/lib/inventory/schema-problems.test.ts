import { describe, expect, test } from 'vitest';
import { z } from 'zod';
import { descriptionAt, findKeyPaths, keysAt } from '../../../lib/inventory/schema-paths.ts';
import { schemaProblems } from '../../../lib/inventory/schema-problems.ts';
import { toPlainValue } from '../../../lib/inventory/tree.ts';
import { parseVarsYaml } from '../../../lib/inventory/yaml-tree.ts';
import { network, version } from '../../../lib/schema/fields.ts';

const inner = z.strictObject({ deep: z.boolean(), other: z.string().optional() });
const schema = z.strictObject({
  text: z.string().describe('a text').optional(),
  count: z.int().optional(),
  url: z.url().optional(),
  mode: z.enum(['fast', 'slow']).optional(),
  either: z.union([z.string(), z.array(z.string())]).optional(),
  wrapped: inner.prefault({ deep: true }).readonly(),
  nullable: inner.nullable().default(null),
  piped: inner.transform((value) => value.deep).optional(),
  list: z.array(inner).optional(),
  record: z.record(z.string(), inner).optional(),
  choice: z.union([z.literal('x'), inner]).optional(),
  release: version('1.2.3').optional(),
  subnet: network.optional(),
});

function describeProblems(text: string, env = {}): readonly string[] {
  const { tree } = parseVarsYaml(text, 'v', env);
  if (tree === undefined) throw new Error('no tree');
  const issues = schema.safeParse(toPlainValue(tree)).error?.issues ?? [];
  return schemaProblems(issues, tree, schema, 'h').map(({ path, message, fix }) =>
    [`${path.join('.')}: ${message}`, fix].filter((part) => part !== undefined).join(' → '),
  );
}

describe('schemaProblems', () => {
  test.each([
    ['text: 1.30', "text: expected a string, got a number → quote it: '1.30'"],
    ['text: true', "text: expected a string, got a boolean → quote it: 'true'"],
    ['text:', 'text: has no value → set a value, or remove the line'],
    ['text: [a]', 'text: expected a string, got a list → set it to a string (a text)'],
    ['text: { a: 1 }', 'text: expected a string, got a map → set it to a string (a text)'],
    ["count: '3'", 'count: expected a number, got a string → remove the quotes: 3'],
    ['count: three', 'count: expected a number, got a string → set it to an integer'],
    ['count: 1.5', 'count: expected an integer, got a number → set it to an integer'],
    ['url: nowhere', "url: 'nowhere': invalid URL → set it to a URL such as https://example.com/file"],
    ['mode: fas', "mode: 'fas' is not one of fast, slow → did you mean 'fast'?"],
    ['mode: [fast]', 'mode: the value is not one of fast, slow → set it to fast or slow'],
    ['either: 3', "either: expected a string, got a number; or expected a list, got a number → quote it: '3'"],
    ['wrapped: { deep: no }', 'wrapped.deep: expected a boolean, got a string → set it to false'],
    ['wrapped: { deep: maybe }', 'wrapped.deep: expected a boolean, got a string → set it to true or false'],
    ['wrapped: { deap: true }', "wrapped.deap: no such var → did you mean 'deep'?"],
    ['nullable: { zzz: 1, deep: true }', 'nullable.zzz: no such var → use one of deep, other'],
    ['piped: { depe: true, deep: true }', "piped.depe: no such var → did you mean 'deep'?"],
    ['list: [{ depp: true, deep: true }]', "list.0.depp: no such var → did you mean 'deep'?"],
    ['record: { k: { depp: true, deep: true } }', "record.k.depp: no such var → did you mean 'deep'?"],
    ['choice: { depp: true, deep: true }', "choice.depp: no such var → did you mean 'deep'?"],
    ['choice: { deep: 1 }', 'choice.deep: expected a boolean, got a number → set it to true or false'],
    ['choice: y', "choice: 'y' is not one of x; or expected a map, got a string → did you mean 'x'?"],
    ['nullable: { deep: true, count: many }', 'nullable.count: no such var → use one of deep, other'],
    ['nullable: { deep: true, count: 3 }', 'nullable.count: no such var → move it to count'],
    ['deep: true', 'deep: no such var → move it to wrapped.deep or nullable.deep or piped.deep'],
  ])('describes %s', (text, expected) => {
    expect(describeProblems(`${text}\n`)).toEqual([expected]);
  });

  test('does not quote values from the environment', () => {
    const env = { V: 'hunter2' };
    expect(describeProblems('mode: !env V\n', env)).toEqual([
      'mode: the value of V is not one of fast, slow → set it to fast or slow',
    ]);
    expect(describeProblems('url: !env V\n', env)).toEqual([
      'url: the value of V: invalid URL → set it to a URL such as https://example.com/file',
    ]);
    expect(describeProblems('release: !env V\nsubnet: !env N\n', { V: 'v9.8.7', N: '10.96.0.0/8' })).toEqual([
      "release: the value of V must not start with v → set it to a string such as '1.2.3'",
      'subnet: the value of N has host bits set → set it to a string such as 10.244.0.0/16',
    ]);
    expect(describeProblems('count: !env V\n', env)).toEqual([
      'count: expected a number, got a string → set it to an integer',
    ]);
  });

  test('does not repeat a problem that the parser reported', () => {
    expect(describeProblems('wrapped: { deep: !env V }\n')).toEqual([]);
  });
});

describe('schema paths', () => {
  test('finds keys, descriptions and the paths of a key', () => {
    expect(keysAt(schema, ['list', 3])).toEqual(['deep', 'other']);
    expect(keysAt(schema, ['text', 'x'])).toBeUndefined();
    expect(keysAt(schema, ['nothing', 'x'])).toBeUndefined();
    expect(descriptionAt(schema, ['text'])).toBe('a text');
    expect(descriptionAt(schema, ['count'])).toBeUndefined();
    expect(findKeyPaths(schema, 'other')[0]).toEqual(['wrapped', 'other']);
  });
});
