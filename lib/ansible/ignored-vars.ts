import { abbreviateNames, type LocatedNote } from '../inventory/problems.ts';
import { keysAt } from '../inventory/schema-paths.ts';
import { formatOrigin, type Origin, type VarTree } from '../inventory/tree.ts';
import type { LoadedVars } from '../inventory/types.ts';
import { connectionVarNames } from './connection-vars.ts';
import type { InventoryConventions } from './conventions.ts';
import { findTypeMismatch } from './foreign-vars.ts';
import { resolveValue } from './jinja.ts';
import type { Vars } from './parsed-inventory.ts';
import type { AnsibleInventory } from './read-inventory.ts';

/** Lists vars that have the name of a konverge var but are meant for another tool. */
const ignoreVar = 'konverge_ignore';

export const ignoreHint = (name: string): string =>
  `if '${name}' is meant for another tool, add ${ignoreVar}=${name} to [all:vars]`;

/** Whether a var is one of Ansible's own, or `konverge_ignore`. */
export const isReserved = (name: string): boolean =>
  connectionVarNames.has(name) || name.startsWith('ansible_') || name === ignoreVar;

/** Returns the vars whose names are in the schema, and are neither excluded nor in `konverge_ignore`. */
export function selectByName(
  vars: Vars,
  schema: unknown,
  isExcluded: (name: string) => boolean = isReserved,
): readonly (readonly [string, VarTree])[] {
  const schemaKeys = keysAt(schema, []);
  const setting = vars.has(ignoreVar) ? [resolveValue(vars.get(ignoreVar), vars)].flat() : [];
  const ignored = setting.flatMap((names) => String(names).split(/[\s,]+/));
  return [...vars].filter(
    ([name]) => !isExcluded(name) && !ignored.includes(name) && schemaKeys?.includes(name) !== false,
  );
}

/** Returns the vars that are meant for konverge. */
export const selectKonvergeVars = (vars: Vars, schema: unknown): Vars =>
  new Map(selectByName(vars, schema).filter(([name, tree]) => findTypeMismatch(name, tree, schema) === undefined));

/** Returns a note for each var that has the name of a konverge var but another type. */
export function findForeignVars(vars: Vars, schema: unknown): readonly LocatedNote[] {
  return selectByName(vars, schema).flatMap(([name, tree]) => {
    const mismatch = findTypeMismatch(name, tree, schema);
    if (mismatch === undefined) return [];
    const fix = `correct its type if it is meant for konverge; ${ignoreHint(name)}`;
    return [{ origin: tree.origin, path: [name], message: `ignored as another tool's var: ${mismatch}`, fix }];
  });
}

/** Returns notes on every var that has no effect: Ansible's own vars, vars and settings of other tools, and unknown vars. */
export function describeIgnoredVars(
  inventory: AnsibleInventory,
  schema: unknown,
  loaded: LoadedVars,
  { isSetting, describeSettings }: InventoryConventions,
): readonly LocatedNote[] {
  const schemaKeys = keysAt(schema, []);
  if (schemaKeys === undefined) return [];
  const ansibleVars = new Map<string, Map<string, Origin>>();
  const notes: LocatedNote[] = [];
  const unknown = new Set<string>();
  for (const host of Object.keys(inventory.hosts)) {
    const vars = inventory.vars.forHost(host, loaded.folder);
    for (const [name, { origin }] of vars) {
      if (!isReserved(name) && !isSetting(name) && !schemaKeys.includes(name)) unknown.add(name);
      if (!name.startsWith('ansible_') || connectionVarNames.has(name)) continue;
      ansibleVars.set(name, (ansibleVars.get(name) ?? new Map<string, Origin>()).set(formatOrigin(origin), origin));
    }
    notes.push(...findForeignVars(vars, schema));
  }
  notes.push(...describeSettings(inventory, schema, loaded));
  if (unknown.size > 0) {
    const message = `ignored unknown vars: ${abbreviateNames([...unknown].toSorted())}`;
    notes.push({ origin: { file: inventory.file }, path: [], message });
  }
  return [...[...ansibleVars].map(describeAnsibleVar), ...notes];
}

function describeAnsibleVar([name, origins]: readonly [string, ReadonlyMap<string, Origin>]): LocatedNote {
  const [origin = { file: '' }] = origins.values();
  const others = origins.size > 1 ? ` (here and in ${origins.size - 1} more places)` : '';
  return { origin, path: [name], message: `is not used by konverge and is ignored${others}` };
}
