#!/usr/bin/env -S node --import tsx
import { createPainter, type ReadCommand, type ReadContext, runReadCommand, z } from 'konverge';
import { type ClusterVars, formatMetrics, formatStatus, getStatus } from 'konverge/cluster';

const flags = z.strictObject({
  drift: z.boolean().default(false).describe('also count what npx konverge site --check would change'),
  prom: z.boolean().default(false).describe('as text for Prometheus'),
});

/** How the cluster is. Reads only, and works while hosts or the API are down: docs/status.md. */
export const statusLook = {
  about: 'How the cluster is, in one table. Reads only; what does not answer is told too.',
  flags,
  optional: ['etcd'],
  exitCodes: `  0 all is well   2 something is wrong   3 bad input, nothing was contacted
  4 a host did not answer   5 warnings alone`,
  async look(eyes: ReadContext<ClusterVars>, { drift, prom }: z.output<typeof flags>) {
    const status = await getStatus(eyes, { drift });
    const text = prom
      ? formatMetrics(status)
      : eyes.json
        ? JSON.stringify(status)
        : formatStatus(status, createPainter(process.stdout));
    return { text, exitCode: status.exitCode };
  },
} satisfies ReadCommand<typeof flags, ClusterVars>;

await runReadCommand(import.meta, statusLook);
