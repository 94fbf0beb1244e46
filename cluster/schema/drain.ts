import { z } from 'zod';
import { drainSettings } from '../../roles/node-drained/index.ts';

const batchProblem = "must be a number of nodes, or a percentage from '1%' to '100%'";

export const drain = drainSettings
  .extend({
    batch: z
      .union([z.int().min(1, batchProblem), z.string().regex(/^(?:[1-9]\d?|100)%$/, batchProblem)])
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
