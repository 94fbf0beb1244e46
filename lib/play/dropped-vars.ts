// Finds the vars that a role's schema drops. The compiler misses them in a callback's result and in a spread.

import { z } from 'zod';
import { fault, reportFault } from '../core/faults.ts';
import { isObject } from '../core/objects.ts';
import { didYouMean } from '../core/suggest.ts';

interface DroppedKey {
  readonly path: readonly string[];
  readonly validKeys: readonly string[];
}

/**
 * Reports each key of a valid `input` that a `z.object` in `schema` does not declare. A role that is given all `hostVars`,
 * as one that is ported from Ansible, takes only those that it needs.
 */
export function reportDroppedVars(role: string, schema: z.ZodType, input: unknown, hostVars: unknown): void {
  if (input === hostVars) return;
  const isHostVar = (key = ''): boolean =>
    isObject(hostVars) && isObject(input) && key in hostVars && Reflect.get(input, key) === Reflect.get(hostVars, key);
  for (const { path, validKeys } of findDroppedKeys(schema, input, []).filter((key) => !isHostVar(key.path[0])))
    reportFault(
      fault('unknown-role-var', {
        message: `role ${role} has no var ${path.join('.')}, so its value is ignored`,
        fix: didYouMean(path.at(-1) ?? '', validKeys) ?? 'remove it, or allow other keys with z.looseObject',
      }),
    );
}

function findDroppedKeys(schema: unknown, value: unknown, path: readonly string[]): readonly DroppedKey[] {
  if (schema === undefined || typeof value !== 'object' || value === null) return [];
  const findWith = (inner: unknown): readonly DroppedKey[] => findDroppedKeys(inner, value, path);
  const findInItems = (schemaOf: (key: string) => unknown): readonly DroppedKey[] =>
    Object.entries(value).flatMap(([key, item]) => findDroppedKeys(schemaOf(key), item, [...path, key]));
  if (schema instanceof z.ZodObject) {
    const { shape, catchall } = schema.def;
    const dropped = Object.entries(catchall === undefined ? value : {})
      .filter(([key, item]) => item !== undefined && !Object.hasOwn(shape, key))
      .map(([key]) => ({ path: [...path, key], validKeys: Object.keys(shape) }));
    return [...dropped, ...findInItems((key) => shape[key] ?? catchall)];
  }
  if (schema instanceof z.ZodArray) return findInItems(() => schema.element);
  if (schema instanceof z.ZodRecord) return findInItems(() => schema.valueType);
  if (schema instanceof z.ZodTuple) return findInItems((i) => schema.def.items[Number(i)] ?? schema.def.rest);
  if (schema instanceof z.ZodIntersection) return dropByBoth(findWith(schema.def.left), findWith(schema.def.right));
  return findWith(unwrap(schema, value));
}

/** Returns the schema that receives `value` from a union or from a wrapper, such as a default. */
function unwrap(schema: unknown, value: unknown): unknown {
  if (schema instanceof z.ZodUnion) return schema.options.find((option) => z.safeParse(option, value).success);
  if (schema instanceof z.ZodPipe) return schema.in;
  if (schema instanceof z.ZodLazy) return schema.unwrap();
  return schema instanceof z.ZodType && 'innerType' in schema.def ? schema.def.innerType : undefined;
}

/** An intersection drops a key if one side does, and the other side drops it or one of its parents. */
function dropByBoth(left: readonly DroppedKey[], right: readonly DroppedKey[]): readonly DroppedKey[] {
  const isDroppedBy = (others: readonly DroppedKey[], { path }: DroppedKey): boolean =>
    others.some((other) => other.path.every((key, i) => key === path[i]));
  const fromLeft = left.filter((key) => isDroppedBy(right, key));
  return [...fromLeft, ...right.filter((key) => isDroppedBy(left, key) && !isDroppedBy(fromLeft, key))];
}
