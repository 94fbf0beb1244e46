// Vars whose structure another program defines, such as the values of a chart. Any string in them may be a secret.

import { type ZodType, z } from 'zod';
import type { Diagnostic } from '../core/errors.ts';
import { isObject } from '../core/objects.ts';
import { secret } from '../core/secret.ts';
import { describeGoValue } from './go-yaml.ts';
import type { LocatedNote } from './problems.ts';
import { schemasAt } from './schema-paths.ts';
import {
  isCommandLine,
  isSensitive,
  type LeafTree,
  listChildren,
  mapChildren,
  type VarPath,
  type VarTree,
} from './tree.ts';

const anyValue = z.unknown();

/** A map of any data. The loader wraps each string in it that was encrypted or came from the environment in a Secret. */
export const freeFormValues: ZodType<Readonly<Record<string, unknown>>, Readonly<Record<string, unknown>>> = z.record(
  z.string(),
  anyValue,
);

const maskedSchemas = new WeakSet<object>();

/** Marks the schema of a plain string whose value is masked in all output if it comes from `!env`. */
export function maskedIfFromEnv<S extends ZodType<string>>(schema: S): S {
  maskedSchemas.add(schema);
  return schema;
}

const isMaskedIfFromEnv = (schema: unknown, path: VarPath): boolean =>
  schemasAt(schema, path).some((candidate) => isObject(candidate) && maskedSchemas.has(candidate));

/** Tests whether the var at `path` is a `freeFormValues`. */
export const isFreeForm = (schema: unknown, path: VarPath): boolean =>
  schemasAt(schema, [...path, '']).includes(anyValue);

/** Finds the keys and values below every `freeFormValues` that Helm and kubectl would read differently. */
export function findAmbiguousValues(tree: VarTree, schema: unknown): readonly LocatedNote[] {
  const walk = (node: VarTree, path: VarPath): readonly LocatedNote[] => {
    const found = node.goKeyProblem ?? (node.kind === 'leaf' ? checkValue(node) : undefined);
    if (found !== undefined && path.some((_, depth) => isFreeForm(schema, path.slice(0, depth)))) {
      const hint = isCommandLine(node.origin) ? `; keep quotes from the shell, as in -e 'name="text"'` : '';
      return [{ origin: node.origin, path, message: found.message, fix: `${found.fix}${hint}` }];
    }
    return listChildren(node).flatMap(([key, child]) => walk(child, [...path, key]));
  };
  return walk(tree, []);
}

function checkValue({ value, source, goValue }: LeafTree): Diagnostic | undefined {
  if (goValue !== undefined) return describeGoValue(value, goValue);
  // Such as .inf, !!binary and !!timestamp.
  const isJson = typeof value === 'number' ? Number.isFinite(value) : !isObject(value);
  return isJson || source === undefined
    ? undefined
    : { message: 'has a YAML type that JSON lacks', fix: 'write it as a quoted string without a tag' };
}

/** Wraps the sensitive strings below every `freeFormValues` of the schema, and registers those of `maskedIfFromEnv`. */
export function wrapFreeFormSecrets(tree: VarTree, schema: unknown): VarTree {
  const walk = (node: VarTree, path: VarPath, isInside: boolean): VarTree => {
    if (!isSensitive(node)) return node;
    if (node.kind === 'leaf') {
      if (typeof node.value !== 'string') return node;
      if (isInside) return { ...node, value: secret(node.value) };
      if (node.env !== undefined && isMaskedIfFromEnv(schema, path)) secret(node.value);
      return node;
    }
    const inside = isInside || isFreeForm(schema, path);
    return mapChildren(node, (child, key) => walk(child, [...path, key], inside));
  };
  return walk(tree, [], false);
}
