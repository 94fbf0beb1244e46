import { z } from 'zod';
import { ignoreAdmissionErrors } from '../../../kube/api/admission.ts';
import { useMaxUnavailable, workloadSeconds } from '../../../kube/drain/options.ts';
import { fields } from '../../../lib/index.ts';
import { minorVersion } from '../../../lib/internal.ts';
import { drainSettings } from '../../../roles/node-drained/internal.ts';
import { versionFields } from '../../core/versions.ts';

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

export const drain = drainSettings
  .extend({
    ignoreAdmissionErrors,
    batch: z
      .union([
        z.int().min(1),
        fields.pattern(/^(?:[1-9]\d?|100)%$/, "is not a percentage from '1%' to '100%'", "'25%'"),
      ])
      .optional()
      .describe(
        "how many workers are drained at once, as a number or a percentage; default: '10%', or all with batchLabel",
      ),
    workloadSeconds,
    useMaxUnavailable,
    pauseSeconds: z
      .int()
      .min(0)
      .max(86_400)
      .optional()
      .describe('after each drained node, pause for this long; default: no pause'),
    batchLabel: z
      .string()
      .min(1)
      .optional()
      .describe('a key of node.labels, such as topology.kubernetes.io/zone: workers go one value after the other'),
  })
  .prefault({});
