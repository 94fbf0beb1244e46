import { findTypeMismatch } from '../../compat/foreign-ansible-vars.ts';
import { formatUntranslated, formatValue, type Translation, translateVars } from '../../kube/kubespray/translate.ts';
import { isObject } from '../core/objects.ts';
import { abbreviateNames, type LocatedNote } from '../inventory/problems.ts';
import { keysAt } from '../inventory/schema-paths.ts';
import { formatOrigin, type Origin } from '../inventory/tree.ts';
import type { LoadedVars } from '../inventory/types.ts';
import { connectionVarNames } from './connection-vars.ts';
import { resolveValue } from './jinja.ts';
import type { Vars } from './parsed-inventory.ts';
import type { AnsibleInventory } from './read-inventory.ts';

/** Lists vars that have the name of a konverge var but are meant for another tool. */
const ignoreVar = 'konverge_ignore';

export const ignoreHint = (name: string): string =>
  `if '${name}' is meant for another tool, add ${ignoreVar}=${name} to [all:vars]`;

const isReserved = (name: string): boolean =>
  connectionVarNames.has(name) || name.startsWith('ansible_') || name === ignoreVar;

/** Returns the vars whose names are in the schema and not in `konverge_ignore`. */
function selectByName(vars: Vars, schema: unknown) {
  const schemaKeys = keysAt(schema, []);
  const setting = vars.has(ignoreVar) ? [resolveValue(vars.get(ignoreVar), vars)].flat() : [];
  const ignored = setting.flatMap((names) => String(names).split(/[\s,]+/));
  return [...vars].filter(
    ([name]) => !isReserved(name) && !ignored.includes(name) && schemaKeys?.includes(name) !== false,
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

/** Returns the names that konverge does not know, except for Ansible's own. */
export const listUnknownVars = ({ unknown }: Translation): readonly string[] =>
  unknown.filter((name) => !isReserved(name));

/**
 * Returns notes on every var that has no effect: Ansible's own vars, vars of other tools, Kubespray settings that differ
 * from their konverge equivalent, Kubespray settings without an equivalent, and unknown vars.
 */
export function describeIgnoredVars(
  inventory: AnsibleInventory,
  schema: unknown,
  { folder, valueAt }: LoadedVars,
): readonly LocatedNote[] {
  if (keysAt(schema, []) === undefined) return [];
  const ansibleVars = new Map<string, Map<string, Origin>>();
  const notes: LocatedNote[] = [];
  const differing = new Set<string>();
  const untranslated = new Set<string>();
  const unknown = new Set<string>();
  for (const host of Object.keys(inventory.hosts)) {
    const vars = inventory.vars.forHost(host, folder);
    for (const [name, { origin }] of vars) {
      if (!name.startsWith('ansible_') || connectionVarNames.has(name)) continue;
      ansibleVars.set(name, (ansibleVars.get(name) ?? new Map<string, Origin>()).set(formatOrigin(origin), origin));
    }
    notes.push(...findForeignVars(vars, schema));
    const translation = translateVars(vars, schema);
    for (const { name, text, path, value } of translation.translated) {
      const current = valueAt(host, path);
      if (includesValue(current, value)) continue;
      differing.add(
        `${name}: ${text} → ${path.join('.')} (currently ${current === undefined ? 'not set' : formatValue(current)})`,
      );
    }
    for (const variable of translation.untranslated) untranslated.add(formatUntranslated(variable));
    for (const name of listUnknownVars(translation)) unknown.add(name);
  }
  const summarize = (title: string, lines: Iterable<string> = []): LocatedNote => {
    return { origin: { file: inventory.file }, path: [], message: [title, ...lines].join('\n      ') };
  };
  if (differing.size > 0) {
    const fix = 'set the konverge vars, or convert the inventory with npx konverge import-kubespray';
    notes.push({
      ...summarize('ignored Kubespray settings that differ from their konverge equivalent:', differing),
      fix,
    });
  }
  if (untranslated.size > 0)
    notes.push(summarize('ignored Kubespray settings that cannot be converted:', untranslated));
  if (unknown.size > 0) notes.push(summarize(`ignored unknown vars: ${abbreviateNames([...unknown].toSorted())}`));
  return [...[...ansibleVars].map(describeAnsibleVar), ...notes];
}

/** Tests whether `current` equals `expected`. For maps, only the keys of `expected` are compared. */
function includesValue(current: unknown, expected: unknown): boolean {
  if (!isObject(current) || !isObject(expected) || Array.isArray(current))
    return JSON.stringify(current) === JSON.stringify(expected);
  return Object.entries(expected).every(([key, value]) => includesValue(Reflect.get(current, key), value));
}

function describeAnsibleVar([name, origins]: readonly [string, ReadonlyMap<string, Origin>]): LocatedNote {
  const [origin = { file: '' }] = origins.values();
  const others = origins.size > 1 ? ` (here and in ${origins.size - 1} more places)` : '';
  return { origin, path: [name], message: `is not used by konverge and is ignored${others}` };
}
