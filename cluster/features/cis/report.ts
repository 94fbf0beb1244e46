import { z } from 'zod';
import { badInput, type ReadContext } from '../../../lib/index.ts';
import { getOwn, groupBy } from '../../../lib/internal.ts';
import type { ClusterVars } from '../../vars.ts';
import { type Control, unverified, type Verdict } from './controls/control.ts';
import { apiServerControls, controlPlaneControls } from './controls/control-plane.ts';
import { fileControls } from './controls/files.ts';
import { nodeControls } from './controls/node.ts';
import { type Inspection, inspectHosts, scopes } from './facts.ts';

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

export const benchmark = { name: 'CIS Kubernetes Benchmark', version: '1.12' } as const;

/** Lists every automated control in the benchmark's order, and the manual ones that a host's state can decide. */
export const listControls = (): readonly Control[] =>
  [...fileControls(), ...apiServerControls(), ...controlPlaneControls(), ...nodeControls()].toSorted((a, b) =>
    a.id.localeCompare(b.id, 'en', { numeric: true }),
  );

/**
 * Returns the report that `konverge cis --json` prints. It changes nothing.
 * @throws BadInput if no selected host is a node or an etcd member
 */
export async function getCisReport(
  context: Pick<ReadContext<ClusterVars>, 'inventory' | 'hosts' | 'read'>,
): Promise<CisReport> {
  const inspections = await inspectHosts(context);
  if (inspections.length === 0)
    throw badInput('no selected host is a node or an etcd member', { fix: 'select other hosts with --limit' });
  return buildReport(inspections, new Date());
}

function buildReport(inspections: readonly Inspection[], at: Date): CisReport {
  const assessed = listControls().map((control) => ({
    control,
    verdicts: new Map(
      inspections
        .filter(({ host }) => scopes[control.scope](host))
        .map((entry) => [entry.host.name, assess(control, entry)]),
    ),
  }));
  const controls = assessed.map(({ control, verdicts }) => summarizeControl(control, verdicts));
  const hosts = inspections.map((entry) => ({
    name: entry.host.name,
    reached: !('error' in entry && entry.error.unreachable),
    ...('error' in entry && { error: entry.error.message }),
    controls: count(assessed.flatMap(({ verdicts }) => verdicts.get(entry.host.name) ?? []).map(classifyResult)),
  }));
  const summary = count(controls.map(classifyControl));
  return {
    schema: 1,
    cluster: inspections[0]?.host.vars.cluster.name ?? '',
    at: at.toISOString(),
    benchmark,
    exitCode: hosts.some(({ reached }) => !reached) ? 4 : summary.fail > 0 ? 2 : 0,
    summary,
    hosts,
    controls,
  };
}

function assess({ id, test }: Control, inspection: Inspection): Verdict {
  if ('error' in inspection) return unverified('the host could not be inspected');
  const verdict = test(inspection.facts);
  const exception = getOwn(inspection.host.vars.security?.cisExceptions ?? {}, id);
  const isCovered = exception !== undefined && verdict.status === 'fail' && verdict.unverified === undefined;
  return isCovered ? { ...verdict, exception } : verdict;
}

function summarizeControl({ id, title, automated }: Control, verdicts: ReadonlyMap<string, Verdict>): ControlReport {
  const groups = [...groupBy(verdicts, ([, verdict]) => JSON.stringify(verdict)).values()];
  const results = groups.map((group) => ({ hosts: group.map(([name]) => name), ...group[0][1] }));
  const { pass, fail, excepted } = count(results.map(classifyResult));
  const status = fail + excepted > 0 ? 'fail' : pass > 0 ? 'pass' : 'not-applicable';
  return { id, title, automated, status, excepted: excepted > 0 && fail === 0, results };
}

type Outcome = keyof Counts;

const classify = (status: Verdict['status'], isExcepted: boolean): Outcome =>
  isExcepted ? 'excepted' : status === 'not-applicable' ? 'notApplicable' : status;

export const classifyResult = (result: { status: Verdict['status']; exception?: string | undefined }): Outcome =>
  classify(result.status, result.exception !== undefined);

export const classifyControl = ({ status, excepted }: ControlReport): Outcome => classify(status, excepted);

function count(outcomes: readonly Outcome[]): Counts {
  const counts = { pass: 0, fail: 0, excepted: 0, notApplicable: 0 };
  for (const outcome of outcomes) counts[outcome] += 1;
  return counts;
}
