import { type ZodType, z } from 'zod';
import type { Diagnostic } from '../core/errors.ts';
import { isSecret, isUnavailableSecret, reveal, type Secret, secret } from '../core/secret.ts';

/** Length limits, in characters. */
export interface SecretLimits {
  readonly min?: number;
  readonly max?: number;
}

/**
 * A schema that wraps a string in a `Secret`. An existing `Secret` passes through, so group vars and roles can share
 * the schema. Its error messages never contain the value.
 */
export function secretString(limits: SecretLimits = {}): ZodType<Secret<string>, string | Secret<string>> {
  return z
    .custom<string | Secret<string>>()
    .transform((input, context) => {
      if (isUnavailableSecret(input)) return input;
      const text = isSecret(input) ? reveal(input) : input;
      const problem = checkSecret(text, limits);
      if (typeof text === 'string' && problem === undefined) return isSecret<string>(input) ? input : secret(text);
      context.addIssue({ code: 'custom', message: problem?.message ?? '', params: { fix: problem?.fix ?? '' } });
      // oxlint-disable-next-line typescript/no-unsafe-never -- zod's result for a transform that has added an issue
      return z.NEVER;
    })
    .meta({ type: 'string' });
}

function checkSecret(text: unknown, { min = 1, max = Infinity }: SecretLimits): Diagnostic | undefined {
  const fix =
    'set it to a string, encrypted or from the environment: see node_modules/konverge/docs/operations/secrets.md';
  if (text === undefined) return { message: 'is missing', fix };
  if (typeof text === 'number') return { message: 'expected a string, got a number', fix: 'quote it' };
  if (typeof text !== 'string') return { message: 'must be a string', fix };
  if (text.length > max)
    return { message: `is ${text.length} characters long, at most ${max} are allowed`, fix: 'use a shorter value' };
  if (text.length < min)
    return { message: `is ${text.length} characters long, at least ${min} are required`, fix: 'use a longer value' };
  return undefined;
}
