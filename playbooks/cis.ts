#!/usr/bin/env node
import { createPainter, type ReadCommand, type ReadContext, runReadCommand, z } from 'konverge';
import { type ClusterVars, formatCisReport, getCisReport } from 'konverge/cluster';

const flags = z.strictObject({
  all: z.boolean().default(false).describe('also print why a control passes, and name every host'),
});

/** Compares the running hosts with the CIS Kubernetes Benchmark. Read-only. See docs/operations/cis.md. */
export const cisCommand = {
  about: 'Check the running hosts against the CIS Kubernetes Benchmark. Changes nothing.',
  flags,
  optional: ['etcd', 'workers'],
  exitCodes: `  0 no control fails, apart from exceptions   2 a control fails or cannot be verified
  3 invalid input, no host was contacted   4 a host was unreachable`,
  async look(context: ReadContext<ClusterVars>, { all }: z.output<typeof flags>) {
    const report = await getCisReport(context);
    const text = context.json
      ? JSON.stringify(report)
      : formatCisReport(report, createPainter(process.stdout), { all });
    return { text, exitCode: report.exitCode };
  },
} satisfies ReadCommand<typeof flags, ClusterVars>;

await runReadCommand(import.meta, cisCommand);
