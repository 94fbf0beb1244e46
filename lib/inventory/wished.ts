import { z } from 'zod';
import { descriptionAt, schemasAt } from './schema-paths.ts';

/** What the schema asks for at `path`, as a request: `write a whole number from 1 to 255 (unique in the network segment)`. */
export function requestAt(schema: unknown, path: readonly PropertyKey[]): string {
  const wishes = [...new Set(schemasAt(schema, path).map(wished))];
  const description = descriptionAt(schema, path);
  return `write ${wishes.join(' or ') || 'another value'}${description === undefined ? '' : ` (${description})`}`;
}

/** JSON Schema says what a rule allows in a few plain words, whoever wrote it and however it is wrapped. */
function wished(schema: unknown): string {
  if (!(schema instanceof z.ZodType)) return 'another value';
  if (schema instanceof z.ZodObject || schema instanceof z.ZodRecord) return 'a map';
  const rule = z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' });
  if (rule.enum !== undefined) return rule.enum.join(' or ');
  if (rule.const !== undefined) return String(rule.const);
  if (rule.type === 'integer') return `a whole number${rangeOf(rule)}`;
  if (rule.type === 'number') return `a number${rangeOf(rule)}`;
  if (rule.type === 'boolean') return 'true or false';
  if (rule.type === 'array') return `a list${rule.minItems === undefined ? '' : ` of ${rule.minItems} or more`}`;
  if (rule.format === 'uri') return 'a URL such as https://example.com/file';
  const [example] = rule.examples ?? [];
  if (typeof example === 'string') return `text such as ${example}`;
  return rule.pattern === undefined ? 'text' : `text that fits ${rule.pattern}`;
}

type Range = Pick<z.core.JSONSchema.BaseSchema, 'minimum' | 'exclusiveMinimum' | 'maximum'>;

/** Limits that only say how large a number can be at all are no limits. */
function rangeOf({ minimum = -Infinity, exclusiveMinimum, maximum = Infinity }: Range): string {
  const hasLow = minimum > Number.MIN_SAFE_INTEGER;
  const hasHigh = maximum < Number.MAX_SAFE_INTEGER;
  if (typeof exclusiveMinimum === 'number') return ` above ${exclusiveMinimum}`;
  if (hasLow && hasHigh) return ` from ${minimum} to ${maximum}`;
  if (hasHigh) return ` of ${maximum} or less`;
  return hasLow ? ` of ${minimum} or more` : '';
}
