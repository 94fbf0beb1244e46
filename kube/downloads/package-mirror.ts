import { z } from 'zod';
import { fields } from '../../lib/index.ts';

/** Mirrors of the distribution's package repositories. */
export const packageMirror = z.strictObject({
  rocky: fields.packagesUrl
    .optional()
    .describe('mirror of https://dl.rockylinux.org/pub/rocky; default: leave the repositories unchanged'),
  debian: fields.packagesUrl
    .optional()
    .describe('mirror of the Debian archive; default: leave the repositories unchanged'),
  debianSecurity: fields.packagesUrl
    .optional()
    .describe('mirror of the Debian security archive; default: the `debian` URL with -security appended'),
  frozen: z
    .boolean()
    .default(false)
    .describe('the mirror is a static snapshot whose only indexes are package lists, such as a bundle'),
});
