import { readFileSync } from 'node:fs';
import { z } from 'zod';

/** konverge's own version. */
export const konvergeVersion: string = z
  .object({ version: z.string() })
  .parse(JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8'))).version;
