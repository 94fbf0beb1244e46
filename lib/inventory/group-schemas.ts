// Combines the schema of all hosts with the schemas of a host's groups. Each top-level var belongs to one of them.

import { type core, type ZodType, z } from 'zod';
import type { Diagnostic } from '../core/errors.ts';
import { getOwn, groupBy, isPlainMap } from '../core/objects.ts';
import { schemasAt } from './schema-paths.ts';
import type { VarsSource } from './types.ts';

type Schemas<V> = Pick<VarsSource<V>, 'schema' | 'groupSchemas'>;

/** How the vars of the hosts in some groups are parsed. */
export interface HostSchema<V> {
  /** Describes every var of such a host, for messages. */
  readonly combined: ZodType;
  /** The vars that only other groups have, each with the names of those groups. */
  readonly foreign: ReadonlyMap<string, readonly string[]>;
  readonly conflicts: readonly (Diagnostic & { readonly name: string })[];
  parse(vars: unknown): { readonly vars: V } | { readonly issues: readonly core.$ZodIssue[] };
}

interface Field {
  readonly group: string;
  readonly name: string;
  readonly schema: ZodType;
}

function listFields(group: string, schema: ZodType): readonly Field[] {
  const shape = schemasAt(schema, []).find((candidate) => candidate instanceof z.ZodObject)?.shape ?? {};
  return Object.entries<ZodType>(shape).map(([name, field]) => ({ group, name, schema: field }));
}

const groupFields = ({
  schema,
  groupSchemas = {},
}: Schemas<unknown>): ReadonlyMap<string, readonly [Field, ...Field[]]> =>
  groupBy(
    Object.entries({ all: schema, ...groupSchemas }).flatMap(([group, object]) => listFields(group, object)),
    ({ name }) => name,
  );

/** Returns a schema with the vars of every group, to tell konverge's vars from those of other tools. */
export function schemaOfAnyHost(schemas: Schemas<unknown>): ZodType {
  if (schemas.groupSchemas === undefined) return schemas.schema;
  const fields = [...groupFields(schemas)].map(
    ([name, all]) => [name, z.union(all.map(({ schema }) => schema))] as const,
  );
  return z.strictObject(Object.fromEntries(fields));
}

/** Returns the schemas without some vars, and without the refinements that may read them. Undefined if there is none. */
export function omitVars<V>(schemas: Schemas<V>, names: readonly string[]): Schemas<V> | undefined {
  const omit = <S extends z.ZodObject>(object: S): S => {
    const shape = Object.fromEntries(Object.entries(object.shape).filter(([name]) => !names.includes(name)));
    return names.some((name) => name in object.shape) ? object.clone({ ...object.def, shape, checks: [] }) : object;
  };
  const { schema, groupSchemas = {} } = schemas;
  const isObject = <S extends ZodType>(candidate: S): candidate is S & z.ZodObject => candidate instanceof z.ZodObject;
  if (schema.def.type !== 'object' && schema.def.type !== 'record') return undefined;
  return {
    schema: isObject(schema) ? omit(schema) : schema,
    groupSchemas: Object.fromEntries(Object.entries(groupSchemas).map(([group, object]) => [group, omit(object)])),
  };
}

export function schemaOfHost<V>(schemas: Schemas<V>, groups: readonly string[]): HostSchema<V> {
  const { schema, groupSchemas = {} } = schemas;
  const own = new Map<string, Field>();
  const foreign = new Map<string, readonly string[]>();
  const conflicts: HostSchema<V>['conflicts'][number][] = [];
  for (const [name, fields] of groupFields(schemas)) {
    const [first, ...others] = fields.filter(({ group }) => group === 'all' || groups.includes(group));
    const rival = others.find((field) => field.schema !== first?.schema);
    if (first === undefined)
      foreign.set(
        name,
        fields.map(({ group }) => group),
      );
    else own.set(name, first);
    if (first === undefined || rival === undefined) continue;
    const message = `has different schemas in the groups ${first.group} and ${rival.group}`;
    conflicts.push({ name, message, fix: 'use the same schema object in both, or rename one of the vars' });
  }
  const extra = groups.flatMap((group) => getOwn(groupSchemas, group) ?? []);
  const shape = Object.fromEntries([...own].map(([name, field]) => [name, field.schema]));
  return {
    combined: extra.length === 0 ? schema : z.strictObject(shape),
    foreign,
    conflicts,
    parse(vars) {
      // Unknown vars go to the schema of all hosts, which decides whether they are allowed.
      const base = parsePart(schema, vars, (name) => (own.get(name)?.group ?? 'all') === 'all');
      const parts = extra.map((part) => parsePart(part, vars, (name) => Object.hasOwn(part.shape, name)));
      const issues = [base, ...parts].flatMap(({ error }) => error?.issues ?? []);
      if (!base.success || issues.length > 0) return { issues };
      return { vars: parts.reduce<V>((merged, { data }) => ({ ...merged, ...data }), base.data) };
    },
  };
}

function parsePart<T>(schema: ZodType<T>, vars: unknown, isOwn: (name: string) => boolean): z.ZodSafeParseResult<T> {
  const part = isPlainMap(vars) ? Object.fromEntries(Object.entries(vars).filter(([name]) => isOwn(name))) : vars;
  return schema.safeParse(withDefaultMaps(part, schema));
}

/** Adds `{}` for each required map that is missing but valid when empty, so that its schema needs no `.prefault({})`. */
export function withDefaultMaps(value: unknown, wrapped: unknown): unknown {
  if (!Array.isArray(value) && !isPlainMap(value)) return value;
  const [schema, ...alternatives] = schemasAt(wrapped, []);
  if (alternatives.length > 0) return value;
  if (Array.isArray(value))
    return schema instanceof z.ZodArray ? value.map((item) => withDefaultMaps(item, schema.element)) : value;
  if (schema instanceof z.ZodRecord) return mapValues(value, () => schema.valueType);
  if (!(schema instanceof z.ZodObject)) return value;
  const missing = Object.entries(schema.shape).flatMap(([key, field]: [string, unknown]) => {
    if (Object.hasOwn(value, key) || !isRequiredMap(field)) return [];
    const empty = withDefaultMaps({}, field);
    return field.safeParse(empty).success ? [[key, empty] as const] : [];
  });
  return { ...mapValues(value, (key) => getOwn<unknown>(schema.shape, key)), ...Object.fromEntries(missing) };
}

const mapValues = (map: Readonly<Record<string, unknown>>, schemaOf: (key: string) => unknown): object =>
  Object.fromEntries(Object.entries(map).map(([key, child]) => [key, withDefaultMaps(child, schemaOf(key))]));

function isRequiredMap(schema: unknown): schema is z.ZodType {
  if (schema instanceof z.ZodReadonly) return isRequiredMap(schema.unwrap());
  return schema instanceof z.ZodPipe ? isRequiredMap(schema.in) : schema instanceof z.ZodObject;
}
