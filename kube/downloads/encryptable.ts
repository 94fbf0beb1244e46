import { type ZodType, z } from 'zod';
import { isSecret, reveal, type Secret } from '../../lib/index.ts';
import { hasUrlCredentials } from '../../lib/internal.ts';

/** Lets a URL with credentials be an `!age` value. It stays a string, because output and files protect such URLs anyway. */
export const encryptable = (url: ZodType<string, string>): ZodType<string, string | Secret<string>> =>
  z.preprocess(
    (value: string | Secret<string>) =>
      isSecret<string>(value) && hasUrlCredentials(reveal(value)) ? reveal(value) : value,
    url,
  );
