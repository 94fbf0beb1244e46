import { type ZodType, z } from 'zod';
import type { Diagnostic } from '../core/errors.ts';
import { isSecret, reveal, type Secret, secret } from '../core/secret.ts';

export interface SecretLimits {
  /** characters */
  readonly min?: number;
  readonly max?: number;
}

/**
 * Text that is a `Secret` from here on; a Secret already made passes as it is, so that group_vars and roles can use the
 * same schema. No problem it finds ever repeats the value.
 */
export function secretString(limits: SecretLimits = {}): ZodType<Secret<string>, string | Secret<string>> {
  return z
    .custom<string | Secret<string>>()
    .transform((given, context) => {
      const text = isSecret(given) ? reveal(given) : given;
      const wrong = problemOf(text, limits);
      if (typeof text === 'string' && wrong === undefined) return isSecret<string>(given) ? given : secret(text);
      context.addIssue({ code: 'custom', message: wrong?.message ?? '', params: { fix: wrong?.fix ?? '' } });
      return z.NEVER;
    })
    .meta({ type: 'string' });
}

function problemOf(text: unknown, { min = 1, max = Infinity }: SecretLimits): Diagnostic | undefined {
  const fix = 'write text, encrypted or from the environment: node_modules/konverge/docs/secrets.md';
  if (text === undefined) return { message: 'is missing', fix };
  if (typeof text === 'number') return { message: 'is a number where text is wanted', fix: 'write it in quotes' };
  if (typeof text !== 'string') return { message: 'must be text', fix };
  if (text.length > max) {
    return { message: `is ${text.length} characters long, at most ${max} are allowed`, fix: 'take a shorter one' };
  }
  if (text.length < min)
    return { message: `is ${text.length} characters long, at least ${min} are wanted`, fix: 'take a longer one' };
  return undefined;
}
