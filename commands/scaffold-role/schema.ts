// Writes the schema of a port from the role's defaults, the vars that it reads, and their values in the inventory.

import { z } from 'zod';
import type { RoleOutline } from '../../lib/ansible/steps/events.ts';
import { getOwn, groupBy, isPlainMap } from '../../lib/core/objects.ts';
import { isSecret } from '../../lib/core/secret.ts';
import type { LoadedInventory } from '../../lib/inventory/index.ts';
import { abbreviateNames } from '../../lib/inventory/problems.ts';
import { toPlainValue } from '../../lib/inventory/tree.ts';
import { toComment, toKey, toLiteral } from './source-text.ts';

type Path = readonly string[];

/** Ansible, or the task that renders a template, sets these. */
const builtIn =
  /^(?:ansible_\w+|inventory_(?:hostname|hostname_short|dir|file)|template_(?:host|uid|path|fullpath|destpath|run_date)|role_(?:name|path|names)|groups|group_names|hostvars|vars|play_hosts|playbook_dir|omit|item)$/;

/** Returns the values that a var has on the role's hosts. Undefined in them stands for a part that is not known yet. */
type ListValues = (name: string) => readonly unknown[];

/** Runs no lookup. A role that no play names may run on any host. */
function openValues(
  { defaults, samples, uses }: RoleOutline,
  { source, overrides, hosts }: LoadedInventory,
): ListValues {
  const literal = defaults.filter(({ value }) => value !== undefined && !hasJinja(value));
  const schema = z.object({
    ...Object.fromEntries(Object.keys(samples).map((name) => [name, z.unknown()])),
    ...Object.fromEntries(literal.map(({ name, value }) => [name, z.unknown().default(value)])),
  });
  const used = new Set(uses.flatMap((use) => use.hosts));
  const trees = hosts
    .filter(({ name }) => used.size === 0 || used.has(name))
    .flatMap(({ name }) => source?.readRoleVars?.(name, schema, overrides) ?? []);
  return (name) => [
    ...trees.flatMap(({ entries }) => entries.get(name) ?? []).map(toPlainValue),
    ...(getOwn(samples, name) ?? []),
  ];
}

/** Returns the lines between the braces of `z.object`. */
export function listSchemaLines(role: RoleOutline, inventory: LoadedInventory): readonly string[] {
  const { defaults, templates, ownVars, otherSources } = role;
  const listValues = openValues(role, inventory);
  const withDefault = new Set(defaults.map(({ name }) => name));
  const isInput = (name: string): boolean => withDefault.has(name) || !(ownVars.includes(name) || builtIn.test(name));
  const reads = templates.flatMap(({ path: template, reads: paths }) => paths.map((path) => ({ template, path })));
  const undeclared = [...groupBy(reads, ({ path: [name = ''] }) => name)].filter(
    ([name]) => !withDefault.has(name) && isInput(name),
  );
  return [
    ...defaults.flatMap((entry) => [
      ...(entry.role === undefined
        ? []
        : toComment(`TODO: check this default, which is a copy from the role ${entry.role}.`)),
      ...formatDefault(entry, listValues(entry.name)),
    ]),
    ...undeclared.flatMap(([name, uses]) => [
      ...toComment(`No default. Read by ${abbreviateNames([...new Set(uses.map(({ template }) => template))])}`),
      `${toKey(name)}: ${schemaOfReads(
        uses.map(({ path }) => path.slice(1)),
        listValues(name),
      )},`,
    ]),
    ...[
      ...groupBy(
        otherSources.filter(({ name }) => isInput(name)),
        ({ name }) => name,
      ),
    ].flatMap(([name, sources]) =>
      toComment(
        `TODO: ${name} may differ from Ansible's value: ${abbreviateNames([...new Set(sources.map(({ place }) => place))])}`,
      ),
    ),
    ...templates.flatMap(({ path, problem }) =>
      problem === undefined ? [] : toComment(`TODO: declare the vars of ${path}, which was not parsed: ${problem}`),
    ),
  ];
}

function formatDefault(
  { name, value, isEncrypted }: RoleOutline['defaults'][number],
  values: readonly unknown[],
): readonly string[] {
  const key = toKey(name);
  if (isEncrypted) {
    const schema = values.every((other) => typeof other === 'string' || isSecret(other))
      ? 'secretString()'
      : 'z.unknown()';
    return ['// TODO: the default is encrypted. Move it to the inventory.', `${key}: ${schema}.optional(),`];
  }
  // An expression can have any type, and an empty default says nothing about it.
  const isOpen = value === null || (typeof value === 'string' && /^\{\{[^}]*\}\}$/.test(value));
  const schema = schemaOfValues(isOpen ? [] : [value, ...values]);
  if (!hasJinja(value)) return [`${key}: ${schema}.default(${toLiteral(value)}),`];
  return [...toComment(`TODO: compute this default in \`run\`: ${toLiteral(value)}`), `${key}: ${schema}.optional(),`];
}

function hasJinja(value: unknown): boolean {
  if (typeof value === 'string') return /\{[{%]/.test(value);
  return Array.isArray(value) ? value.some(hasJinja) : isPlainMap(value) && Object.entries(value).some(hasJinja);
}

function schemaOfValues(values: readonly unknown[]): string {
  if (values.length === 0 || values.includes(undefined)) return 'z.unknown()';
  const lists = values.filter((value): value is readonly unknown[] => Array.isArray(value));
  const listSchema = `z.array(${schemaOfValues(lists.flat())})`;
  const schemaOf = (value: unknown): string => {
    if (isSecret(value)) return 'secretString()';
    // As in Ansible, a map in the inventory replaces the default, and may have other keys.
    if (isPlainMap(value)) return 'z.record(z.string(), z.unknown())';
    if (Array.isArray(value)) return listSchema;
    return value === null ? 'z.null()' : `z.${typeof value}()`;
  };
  const options = [...new Set(values.map(schemaOf))];
  return options.length === 1 ? options.join() : `z.union([${options.join(', ')}])`;
}

/** Each path holds the keys that the role reads below the var. */
function schemaOfReads(paths: readonly Path[], values: readonly unknown[]): string {
  const nested = paths.filter((path) => path.length > 0);
  if (nested.length === 0 || !values.every(isPlainMap)) return 'z.unknown().optional()';
  const fields = [...groupBy(nested, ([key = '']) => key)].map(([key, below]) => {
    const children = values.filter((map) => Object.hasOwn(map, key)).map((map) => map[key]);
    return `${toKey(key)}: ${schemaOfReads(
      below.map((path) => path.slice(1)),
      children,
    )}`;
  });
  return `z.looseObject({ ${fields.join(', ')} }).optional()`;
}
