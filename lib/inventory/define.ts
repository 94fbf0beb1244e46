import { type output, type ZodObject, type ZodType, z } from 'zod';
import { badInput } from '../core/errors.ts';
import { isPlainMap } from '../core/objects.ts';
import type { Secret } from '../core/secret.ts';
import { schemaProblems } from './schema-problems.ts';
import { toMapTree } from './tree.ts';
import type { HostEntry, HostView, InventoryDefinition, Problem, VarsSource } from './types.ts';

/** A partial set of vars, as a host sets them in hosts.ts. Maps are merged; other values replace. */
export type VarsPatch<T> =
  T extends Secret<infer S>
    ? S | Secret<S>
    : T extends readonly unknown[]
      ? T
      : T extends object
        ? { readonly [K in keyof T]?: VarsPatch<T[K]> }
        : T;

/** A host entry whose vars are type-checked. */
export interface TypedHostEntry<V> extends HostEntry {
  readonly vars?: VarsPatch<V> & Readonly<Record<string, unknown>>;
}

/** The intersection of the vars that the schemas in `M` declare for the groups `Names`. */
type VarsOfEach<M, Names> = { [N in keyof M & Names]: (vars: M[N]) => void }[keyof M & Names] extends (
  vars: infer Vars,
) => void
  ? Vars
  : unknown;

/** The groups that list one of `Names`. A list that is computed at run time has no known members. */
type Parents<Members, Names> = {
  [P in keyof Members]: Members[P] extends readonly (infer Member)[]
    ? string extends Member
      ? never
      : [Member & Names] extends [never]
        ? never
        : P
    : never;
}[keyof Members];

type WithAncestors<Members, Names> = [Parents<Members, Names>] extends [Names]
  ? Names
  : WithAncestors<Members, Names | Parents<Members, Names>>;

/** Gives each group the vars of the groups that contain it. */
type Inherited<M, Members> = unknown extends M
  ? unknown
  : { readonly [G in keyof Members]: VarsOfEach<M, WithAncestors<Members, G>> };

/**
 * Defines hosts, groups and the source of their vars, without reading files or contacting hosts. A group lists hosts and
 * other groups. An unknown member and a host var of the wrong type are compile errors.
 * @example
 * ```ts
 * export const inventory = defineInventory({
 *   vars: groupVars('group_vars', z.strictObject({ timezone: z.string() })),
 *   hosts: {
 *     web1: { address: '192.0.2.31' },
 *     db1: { address: '192.0.2.41', ssh: { user: 'admin' } },
 *   },
 *   groups: { web: ['web1'], db: ['db1'] },
 * });
 * ```
 */
export function defineInventory<
  V,
  const Name extends string,
  const Group extends string,
  M = unknown,
  const Members = unknown,
>(definition: {
  readonly vars: VarsSource<V, M>;
  readonly hosts: { readonly [N in Name]: TypedHostEntry<NoInfer<V & VarsOfEach<M, keyof M>>> };
  readonly groups: { readonly [N in Group]: readonly NoInfer<Name | Group>[] } & Members;
}): InventoryDefinition<Group, V, Inherited<M, Members>>;
export function defineInventory(definition: InventoryDefinition): InventoryDefinition {
  return definition;
}

type Check<V> = (hosts: readonly HostView<V>[]) => readonly Problem[];

/**
 * Declares that vars come from `FOLDER/all.yaml` and `FOLDER/GROUP.yaml` (kebab-case), with `folder` relative to the
 * inventory file. With `{ all: base, web: webVars }`, the hosts of `web` have the vars of both schemas. `check` receives
 * all hosts after each has passed its schemas. Files are read when the inventory loads.
 */
export function groupVars<V, Schemas extends Readonly<Record<string, ZodObject>>>(
  folder: string,
  schemas: Schemas & { readonly all: ZodType<V> },
  check?: Check<NoInfer<V>>,
): VarsSource<V, { readonly [G in Exclude<keyof Schemas, 'all'>]: output<Schemas[G]> }>;
export function groupVars<V>(folder: string, schema: ZodType<V>, check?: Check<NoInfer<V>>): VarsSource<V>;
export function groupVars(
  folder: string,
  schemas: ZodType | Readonly<Record<string, ZodObject>>,
  check: Check<unknown> = () => [],
): VarsSource<unknown> {
  if (isSchema(schemas)) return { folder, schema: schemas, check };
  const { all, ...groupSchemas } = schemas;
  const [invalid] = Object.entries({ all, ...groupSchemas }).find(([, value]) => !(value instanceof z.ZodObject)) ?? [];
  if (all !== undefined && invalid === undefined) return { folder, schema: all, groupSchemas, check };
  throw badInput(`groupVars: the schema of the group ${invalid} is not an object schema`, {
    fix: 'pass one schema, or { all: z.strictObject({ … }), GROUP: z.strictObject({ … }) }',
  });
}

const isSchema = (value: object): value is ZodType => 'safeParse' in value;

/**
 * Returns the vars that `schema` names, with their types, from any host. A role uses it on the hosts of `inventory`,
 * whose vars it cannot know. The values are parsed again, so the schema must accept its own output.
 * @throws BadInput if the host has no such vars
 */
export function hostVars<S extends ZodObject>(host: Pick<HostView, 'name' | 'vars'>, schema: S): output<S> {
  const all = isPlainMap(host.vars) ? host.vars : {};
  // Reading a var that needs facts may throw, so the others are left alone.
  const names = Object.keys(all).filter((name) => Object.hasOwn(schema.shape, name));
  const vars = Object.fromEntries(names.map((name) => [name, all[name]]));
  const parsed = schema.safeParse(vars);
  if (parsed.success) return parsed.data;
  const problems = schemaProblems(parsed.error.issues, toMapTree(vars, { file: host.name }), schema, host.name);
  const messages = problems.map(({ path, message }) => `${path.join('.')}: ${message}`);
  throw badInput(`vars of host ${host.name}: ${messages.join('; ')}`, {
    fix: 'read these vars only from hosts whose group has them in its schema',
  });
}
