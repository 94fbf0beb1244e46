import { z } from 'zod';

/** Returns the keys that the schema allows at `path`, or undefined if it has no fixed keys there. */
export function keysAt(schema: unknown, path: readonly PropertyKey[]): readonly string[] | undefined {
  const object = schemasAt(schema, path).find((candidate) => candidate instanceof z.ZodObject);
  return object && Object.keys(object.shape);
}

/** Returns the `.describe()` text of the var at `path`. */
export function descriptionAt(schema: unknown, path: readonly PropertyKey[]): string | undefined {
  const outer = wrappedSchemasAt(schema, path);
  for (const candidate of [...outer, ...outer.flatMap(unwrap)]) {
    if (candidate instanceof z.ZodType && candidate.description !== undefined) return candidate.description;
  }
  return undefined;
}

/** Tests whether the var at `path` accepts a value. Pass undefined to test whether it is optional. */
export function isValidAt(schema: unknown, path: readonly PropertyKey[], value: unknown): boolean {
  return wrappedSchemasAt(schema, path).some(
    (candidate) => candidate instanceof z.ZodType && candidate.safeParse(value).success,
  );
}

export function acceptsStringOrNumber(schema: unknown, path: readonly PropertyKey[]): boolean {
  const options = schemasAt(schema, path);
  return [z.ZodString, z.ZodNumber].every((type) => options.some((option) => option instanceof type));
}

/** Returns every path in `schema` that ends in `key`, to suggest where a misplaced var belongs. */
export function findKeyPaths(
  schema: unknown,
  key: string,
  prefix: readonly string[] = [],
): readonly (readonly string[])[] {
  return unwrap(schema).flatMap((candidate) => {
    if (!(candidate instanceof z.ZodObject)) return [];
    return Object.entries(candidate.shape).flatMap(([name, child]) => {
      const path = [...prefix, name];
      return [...(name === key ? [path] : []), ...findKeyPaths(child, key, path)];
    });
  });
}

/** Returns the unwrapped schema at `path`, or all options if it is a union. */
export function schemasAt(schema: unknown, path: readonly PropertyKey[]): readonly unknown[] {
  return wrappedSchemasAt(schema, path).flatMap(unwrap);
}

function wrappedSchemasAt(schema: unknown, path: readonly PropertyKey[]): readonly unknown[] {
  let current: readonly unknown[] = [schema];
  for (const key of path) current = current.flatMap(unwrap).flatMap((candidate) => childSchemas(candidate, key));
  return current;
}

/** A path segment that selects a record's key schema instead of its value schema. */
export const recordKey = Symbol('recordKey');

function childSchemas(schema: unknown, key: PropertyKey): readonly unknown[] {
  if (schema instanceof z.ZodObject) return Object.hasOwn(schema.shape, key) ? [schema.shape[String(key)]] : [];
  if (schema instanceof z.ZodRecord) return [key === recordKey ? schema.keyType : schema.valueType];
  return schema instanceof z.ZodArray ? [schema.element] : [];
}

// Strips wrappers such as defaults, optionals and transforms.
function unwrap(schema: unknown): readonly unknown[] {
  if (
    schema instanceof z.ZodOptional ||
    schema instanceof z.ZodNullable ||
    schema instanceof z.ZodDefault ||
    schema instanceof z.ZodPrefault ||
    schema instanceof z.ZodReadonly
  ) {
    return unwrap(schema.unwrap());
  }
  if (schema instanceof z.ZodPipe) return unwrap(schema.in);
  return schema instanceof z.ZodUnion ? schema.options.flatMap(unwrap) : [schema];
}
