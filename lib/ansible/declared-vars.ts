// What the schemas of a project declare for the hosts of some groups.

import { z } from 'zod';
import { memoize } from '../core/memoize.ts';
import { getAtPath } from '../core/objects.ts';
import { schemaOfAnyHost, schemaOfHost, withDefaultMaps } from '../inventory/group-schemas.ts';
import { keysAt, schemasAt } from '../inventory/schema-paths.ts';
import { mapLeaves, toVarTree, type VarTree } from '../inventory/tree.ts';
import type { VarsSource } from '../inventory/types.ts';

export interface DeclaredVars {
  /** Has the vars of every group. */
  readonly schema: unknown;
  /** Returns undefined if the schema accepts any name. */
  readonly listNames: (groups: readonly string[]) => readonly string[] | undefined;
  readonly listDefaults: (groups: readonly string[]) => ReadonlyMap<string, VarTree>;
}

export function readDeclaredVars(vars: VarsSource<unknown>): DeclaredVars {
  const toKey = (groups: readonly string[]): string =>
    JSON.stringify(groups.filter((group) => Object.hasOwn(vars.groupSchemas ?? {}, group)));
  const getSchema = memoize((groups: readonly string[]) => schemaOfHost(vars, groups).combined, toKey);
  return {
    schema: schemaOfAnyHost(vars),
    listNames: (groups) => keysAt(getSchema(groups), []),
    listDefaults: memoize((groups: readonly string[]) => findDefaults(getSchema(groups)), toKey),
  };
}

export function findDefaults(schema: unknown): ReadonlyMap<string, VarTree> {
  const shape = schemasAt(schema, []).find((candidate) => candidate instanceof z.ZodObject)?.shape ?? {};
  const emptyMaps = withDefaultMaps({}, schema);
  return new Map(
    Object.entries<z.ZodType>(shape).flatMap(([name, field]) => {
      const { data } = field.safeParse(getAtPath(emptyMaps, [name]));
      if (data === undefined) return [];
      const tree = toVarTree(data, { file: `the default of ${name}` });
      return [[name, mapLeaves(tree, (leaf) => ({ ...leaf, unsafe: true }))] as const];
    }),
  );
}
