import { z } from 'zod';
import { minorVersion } from '../../lib/internal.ts';
import { versionFields } from './versions.ts';

const entry = z.union([versionFields.shape.kubernetes, versionFields]);

/** Returns the `versions` that an entry of `upgradePath` sets. */
export const toVersions = (value: z.output<typeof entry>): z.output<typeof versionFields> =>
  typeof value === 'string' ? { kubernetes: value } : value;

export const upgradePath = z
  .array(entry)
  .refine(
    (entries) => new Set(entries.map((value) => minorVersion(toVersions(value).kubernetes))).size === entries.length,
    {
      message: 'has two releases of one minor version',
      params: { fix: 'keep one release of each minor version' },
      when: ({ issues }) => issues.length === 0,
    },
  )
  .optional()
  .describe(
    'the releases that upgrade passes through on its way to versions.kubernetes, each as a version or like versions; default: the newest known patch release of each minor version',
  );
