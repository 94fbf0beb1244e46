import { z } from 'zod';

/** The output of `konverge cis --json`. While `schema` is 1, fields may be added but are never removed or redefined. */
export const cisReportSchema = z.lazy(() => {
  const status = z.enum(['pass', 'fail', 'not-applicable']);
  const counts = z.strictObject({
    pass: z.int(),
    fail: z.int().describe('without the failures that an exception covers'),
    excepted: z.int(),
    notApplicable: z.int(),
  });
  const result = z.strictObject({
    hosts: z.array(z.string()),
    status,
    reason: z.string(),
    unverified: z.literal(true).optional().describe('the control fails because a fact could not be read'),
    exception: z.string().optional().describe('why the failure is accepted'),
  });
  const control = z.strictObject({
    id: z.string(),
    title: z.string(),
    automated: z.boolean().describe('false if the benchmark assesses the control manually'),
    status: status.describe('fail if any host fails, with or without an exception'),
    excepted: z.boolean().describe('the control fails, and an exception covers each failure'),
    results: z.array(result).describe('one for each group of hosts with the same result; empty if it concerns none'),
  });
  const host = z.strictObject({
    name: z.string(),
    reached: z.boolean(),
    error: z.string().optional().describe('why the host could not be inspected'),
    controls: counts,
  });
  return z.strictObject({
    schema: z.literal(1),
    cluster: z.string(),
    at: z.iso.datetime(),
    benchmark: z.strictObject({ name: z.string(), version: z.string() }),
    exitCode: z.int(),
    summary: counts.describe('numbers of controls'),
    hosts: z.array(host),
    controls: z.array(control),
  });
});

export type CisReport = z.output<typeof cisReportSchema>;
export type ControlReport = CisReport['controls'][number];
export type ControlResult = ControlReport['results'][number];
export type Counts = CisReport['summary'];
