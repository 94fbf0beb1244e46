#!/usr/bin/env node
import { createPainter, type ReadCommand, type ReadContext, runReadCommand, z } from 'konverge';
import { type ClusterVars, formatMetrics, formatStatus, getStatus, isClusterHost } from 'konverge/cluster';

const flags = z.strictObject({
  drift: z.boolean().default(false).describe('also count the changes that site --check reports'),
  prom: z.boolean().default(false).describe('print metrics in the Prometheus text format'),
});

/** Reports the cluster's health. Read-only, and works while hosts or the API are down. See docs/operations/status.md. */
export const statusCommand = {
  about: 'Show the cluster health, including unreachable hosts. Changes nothing.',
  flags,
  optional: ['etcd', 'workers'],
  exitCodes: `  0 healthy   2 errors found   3 invalid input, no host was contacted
  4 a host was unreachable   5 warnings only`,
  async look(context: ReadContext<ClusterVars>, { drift, prom }: z.output<typeof flags>) {
    const [inventory, hosts] = [context.inventory.filter(isClusterHost), context.hosts.filter(isClusterHost)];
    const status = await getStatus({ ...context, inventory, hosts }, { drift });
    const text = prom
      ? formatMetrics(status)
      : context.json
        ? JSON.stringify(status)
        : formatStatus(status, createPainter(process.stdout));
    return { text, exitCode: status.exitCode };
  },
} satisfies ReadCommand<typeof flags, ClusterVars>;

await runReadCommand(import.meta, statusCommand);
