// What the option `roleVars` of `fromAnsible` declares for a host.

import type { ZodObject } from 'zod';
import { memoizeWeakly } from '../core/memoize.ts';
import { groupBy } from '../core/objects.ts';
import { toVarTree } from '../inventory/tree.ts';
import type { RoleVarsEntry } from '../inventory/types.ts';
import { findDefaults } from './declared-vars.ts';
import { hasSameValue } from './evaluate-vars.ts';
import type { EvaluationSources } from './jinja-vars.ts';
import { selectPlayHosts } from './play-vars.ts';
import type { Layer } from './vars-files.ts';

export const defaultsOf = memoizeWeakly((schema: ZodObject) => findDefaults(schema));

export function openRoleSchemas(
  entries: readonly RoleVarsEntry[],
  sources: Pick<EvaluationSources, 'inventory' | 'membership'>,
): (host: string) => readonly ZodObject[] {
  const selected = entries.map(({ schema, hosts }) => ({
    schema,
    hosts: selectPlayHosts(toVarTree(hosts, { file: 'roleVars' }), sources),
  }));
  return (host) => selected.filter(({ hosts }) => hosts.has(host)).map(({ schema }) => schema);
}

/** Returns the defaults on which the roles agree. They apply where an expression is evaluated once for all of them. */
export function listSharedDefaults(schemas: readonly ZodObject[]): Layer {
  const byName = groupBy(
    schemas.flatMap((schema) => [...defaultsOf(schema)]),
    ([name]) => name,
  );
  return [...byName.values()].flatMap(([first, ...others]) =>
    others.every(([, tree]) => hasSameValue(tree, first[1])) ? [first] : [],
  );
}
