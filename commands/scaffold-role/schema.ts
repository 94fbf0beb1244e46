// Writes the schema of a port from the role's defaults, and from the vars that its templates read.

import type { RoleOutline } from '../../lib/ansible/steps/events.ts';
import { groupBy, isPlainMap } from '../../lib/core/objects.ts';
import { toComment, toKey, toLiteral } from './source-text.ts';

type Path = readonly string[];

/** Ansible, or the task that renders a template, sets these. */
const builtIn =
  /^(?:ansible_\w+|inventory_(?:hostname|hostname_short|dir|file)|template_(?:host|uid|path|fullpath|destpath|run_date)|role_(?:name|path|names)|groups|group_names|hostvars|vars|play_hosts|playbook_dir|omit|item)$/;

/** Returns the lines between the braces of `z.object`. */
export function listSchemaLines({ defaults, templates, ownVars }: RoleOutline): readonly string[] {
  const known = new Set([...ownVars, ...defaults.map(({ name }) => name)]);
  const reads = templates.flatMap(({ path: template, reads: paths }) => paths.map((path) => ({ template, path })));
  const undeclared = [...groupBy(reads, ({ path: [name = ''] }) => name)].filter(
    ([name]) => !known.has(name) && !builtIn.test(name),
  );
  return [
    ...defaults.flatMap(formatDefault),
    ...undeclared.flatMap(([name, uses]) => [
      ...toComment(`No default. Read by ${[...new Set(uses.map(({ template }) => template))].join(', ')}`),
      `${toKey(name)}: ${schemaOfReads(uses.map(({ path }) => path.slice(1)))},`,
    ]),
    ...templates.flatMap(({ path, problem }) =>
      problem === undefined ? [] : toComment(`TODO: declare the vars of ${path}, which was not parsed: ${problem}`),
    ),
  ];
}

function formatDefault({ name, value, isEncrypted }: RoleOutline['defaults'][number]): readonly string[] {
  const key = toKey(name);
  if (isEncrypted)
    return ['// TODO: the default is encrypted. Move it to the inventory.', `${key}: secretString().optional(),`];
  if (!hasJinja(value)) return [`${key}: ${schemaOfValue(value)}.default(${toLiteral(value)}),`];
  // An expression can have any type.
  const schema = typeof value === 'string' && /^\{\{[^}]*\}\}$/.test(value) ? 'z.unknown()' : schemaOfValue(value);
  return [...toComment(`TODO: compute this default in \`run\`: ${toLiteral(value)}`), `${key}: ${schema}.optional(),`];
}

function hasJinja(value: unknown): boolean {
  if (typeof value === 'string') return /\{[{%]/.test(value);
  return Array.isArray(value) ? value.some(hasJinja) : isPlainMap(value) && Object.entries(value).some(hasJinja);
}

/** As in Ansible, a map in the inventory replaces the default, and may have other keys. */
function schemaOfValue(value: unknown): string {
  if (isPlainMap(value)) return 'z.record(z.string(), z.unknown())';
  if (!Array.isArray(value)) return value === null ? 'z.unknown()' : `z.${typeof value}()`;
  const [first = 'z.unknown()', ...others] = new Set(value.map(schemaOfValue));
  return `z.array(${others.length === 0 ? first : 'z.unknown()'})`;
}

/** Each path holds the keys that a template reads below the var. */
function schemaOfReads(paths: readonly Path[]): string {
  const nested = paths.filter((path) => path.length > 0);
  const fields = [...groupBy(nested, ([key = '']) => key)].map(
    ([key, below]) => `${toKey(key)}: ${schemaOfReads(below.map((path) => path.slice(1)))}`,
  );
  return `${fields.length === 0 ? 'z.unknown()' : `z.looseObject({ ${fields.join(', ')} })`}.optional()`;
}
