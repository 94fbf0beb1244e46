import { z } from 'zod';
import { fields } from '../../lib/index.ts';
import { drainSettings } from '../../roles/node-drained/index.ts';

export const drain = drainSettings
  .extend({
    batch: z
      .union([
        z.int().min(1),
        fields.pattern(/^(?:[1-9]\d?|100)%$/, "is not a percentage from '1%' to '100%'", "'25%'"),
      ])
      .optional()
      .describe(
        "how many workers are drained at once, as a number or a percentage; default: '10%', or all with batchLabel",
      ),
    batchLabel: z
      .string()
      .min(1)
      .optional()
      .describe('a key of node.labels, such as topology.kubernetes.io/zone: workers go one value after the other'),
  })
  .prefault({});
