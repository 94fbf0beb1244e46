// An Ansible inventory also holds vars for other tools. When konverge adds a group var with the same name as one of
// them, the inventory must keep loading. A value of another type is therefore ignored with a note. A value of the right
// type is validated as usual, so a map with a misspelled key is still rejected.

import { z } from 'zod';
import { getOwn } from '../core/objects.ts';
import { isValidAt, keysAt, schemasAt } from '../inventory/schema-paths.ts';
import type { VarPath, VarTree } from '../inventory/tree.ts';

/** A number or string for another scalar (`1.30` for a version, `yes` for a boolean) is a mistake in a konverge var. */
const kindByZodType: Readonly<Record<string, VarTree['kind']>> = {
  object: 'map',
  record: 'map',
  array: 'list',
  string: 'leaf',
  number: 'leaf',
  boolean: 'leaf',
  enum: 'leaf',
  literal: 'leaf',
};

const kindNames = { map: 'map', list: 'list', leaf: 'scalar' } as const;

/** Describes how the value's type differs from that of the konverge var, or returns undefined if it may be konverge's. */
export function findTypeMismatch(name: string, tree: VarTree, schema: unknown): string | undefined {
  const expected = findExpectedKinds(tree, schema, [name]);
  if (expected !== undefined) return `expected a ${expected.join(' or a ')}, got a ${kindNames[tree.kind]}`;
  if (tree.kind === 'leaf' && typeof tree.value === 'boolean' && keysAt(schema, []) !== undefined)
    return isValidAt(schema, [name], true) || isValidAt(schema, [name], false) ? undefined : 'did not expect a boolean';
  if (tree.kind !== 'list' || tree.items[0] === undefined) return undefined;
  const perItem = tree.items.map((item, index) => findExpectedKinds(item, schema, [name, index]));
  if (perItem.includes(undefined)) return undefined;
  return `expected a list of ${perItem[0]?.join('s or ')}s, got a list of ${kindNames[tree.items[0].kind]}s`;
}

/** Returns the kinds that the schema accepts at `path`, but only if it certainly rejects the value's kind. */
function findExpectedKinds(tree: VarTree, schema: unknown, path: VarPath): readonly string[] | undefined {
  // Only konverge understands `!env`.
  if (tree.kind === 'leaf' && tree.env !== undefined) return undefined;
  const kinds = new Set<string>();
  for (const option of schemasAt(schema, path)) {
    const kind = option instanceof z.ZodType ? getOwn(kindByZodType, option.def.type) : undefined;
    if (kind === undefined || kind === tree.kind) return undefined;
    kinds.add(kindNames[kind]);
  }
  return kinds.size === 0 ? undefined : [...kinds];
}
