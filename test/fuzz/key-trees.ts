// Data and edits for the tests of jsonKeys, yamlKeys and tomlKeys.

import * as fc from 'fast-check';

export type Tree = Readonly<Record<string, unknown>>;
type Wrap = (value: fc.Arbitrary<unknown>) => fc.Arbitrary<unknown>;

export const isMap = (value: unknown): value is Tree =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
const leafKey = fc.constantFrom('a', 'b', 'x.y', 'no', '80', '3.1', '3.10', 'é #', '');
const mapKey = fc.constantFrom('m', 'n-1', 'o p');
const scalar = fc.oneof(
  fc.constantFrom(
    'yes',
    '30s',
    '0x1F',
    '1.2.3',
    '10.0.0.1:80',
    'a:b',
    "it's",
    'one\n two',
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
const flatMap = fc.dictionary(leafKey, scalar, small);
/** Items repeat, so that an old list and a new one have some in common. */
const item = fc.oneof(fc.constantFrom({ a: 1 }, { m: { b: 'x' } }, { b: [{ a: 2 }] }), flatMap);
const leaf = fc.oneof(scalar, fc.array(fc.oneof(scalar, flatMap), { maxLength: 2 }), fc.array(item, { maxLength: 3 }));

/** A key always has a map or never, so that no case is refused. */
export const tree = (depth: number, wrap: Wrap = (value) => value): fc.Arbitrary<Tree> =>
  fc
    .tuple(
      fc.dictionary(leafKey, wrap(leaf), small),
      depth === 0 ? fc.constant({}) : fc.dictionary(mapKey, wrap(tree(depth - 1, wrap)), small),
    )
    .map(([leaves, maps]) => ({ ...leaves, ...maps }));

export function merged(base: unknown, patch: Tree): Tree {
  const result = isMap(base) ? { ...base } : {};
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) delete result[key];
    else result[key] = isMap(value) ? merged(result[key], value) : value;
  }
  return result;
}

/** Whether an empty map exists is pinned by the examples in keys.test.ts. */
export const pruned = (value: unknown): unknown =>
  isMap(value)
    ? Object.fromEntries(
        Object.entries(value)
          .map(([key, child]) => [key, pruned(child)] as const)
          .filter(([, child]) => !isMap(child) || Object.keys(child).length > 0),
      )
    : JSON.parse(JSON.stringify(value));

export const patches = tree(2, (value) => fc.option(value, { freq: 3 }));
