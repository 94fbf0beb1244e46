// Asks the API server, by dry runs, whether it will admit the pods that a run recreates.

import { z } from 'zod';
import { type Context, type Diagnostic, type Probe, scaledTimeout, sh } from '../../lib/index.ts';
import { abbreviateNames, named } from '../../lib/internal.ts';
import { parseQuantity } from '../quantity.ts';
import { type ApiServer, defineKubectl } from './kubectl.ts';
import { type ReplacementPod, replacementPodsProbe, type Workload } from './replacement-pods.ts';

/** The var of the roles that check admission. */
export const ignoreAdmissionErrors = z
  .boolean()
  .optional()
  .describe('continue with a note if the API server would reject the pods that the run recreates');

type Verdict = { readonly result: 'admitted' } | { readonly result: 'rejected' | 'unknown'; readonly reason: string };

/** Longer than the 30 s that a webhook may take, so that the API server can name the one that does not respond. */
const requestSeconds = 35;

function dryRunProbe(api: ApiServer, { namespace, creator, manifest }: ReplacementPod): Probe<Verdict> {
  const path = `/api/v1/namespaces/${namespace}/pods?dryRun=All`;
  const script = sh`${defineKubectl(api, requestSeconds + 5)}
printf %s ${JSON.stringify(manifest)} |
  { k create --raw ${path} -f - ${creator} --request-timeout=${scaledTimeout(requestSeconds)}s >/dev/null; } 2>&1 &&
  echo admitted
exit 0`;
  return { script: named('pod-dry-run', script), parse: (out) => parseVerdict(out.toString('utf8')) };
}

/** The API server checks that a name is free only after admission. The pods of a deleted namespace need not return. */
const harmless = /\(AlreadyExists\)|because it is being terminated/;
const unanswered = /cannot (?:impersonate|create) resource|does not support dry run/;
const rejection = /\(Forbidden\)|webhook "|AdmissionPolicy '|policy '.*' with binding/;

/** Interprets what kubectl has printed. An error that does not come from admission says nothing about the real pod. */
function parseVerdict(output: string): Verdict {
  const lines = output.split('\n').filter((line) => !line.startsWith('Warning: '));
  const text = lines.join(' ').replaceAll(/\s+/g, ' ').trim();
  if (lines.includes('admitted') || harmless.test(text) || fitsAfterEviction(text)) return { result: 'admitted' };
  // Without the generated name, equal reasons have equal texts.
  const reason = text
    .replace(/^Error from server(?: \(\w+\))?: (?:Internal error occurred: )?/, '')
    .replace(/^(?:The )?pods "[^"]*" is (?:forbidden|invalid)[: ]+/i, '');
  const isRejected = rejection.test(text) && !unanswered.test(text);
  return { result: isRejected ? 'rejected' : 'unknown', reason: reason || 'kubectl timed out' };
}

/** A quota that is only full admits the replacement as soon as the old pod is gone. One that is overdrawn does not. */
function fitsAfterEviction(text: string): boolean {
  const [, used, limited] = /exceeded quota: .*, used: (\S+), limited: (\S+)/.exec(text) ?? [];
  if (used === undefined || limited === undefined) return false;
  // Both lists have the same resources in the same order, such as `limits.cpu=2,pods=3`.
  const toAmounts = (list: string): number[] => list.split(',').map((pair) => parseQuantity(pair.split('=')[1]) ?? 0);
  const limits = toAmounts(limited);
  return toAmounts(used).every((amount, i) => amount <= (limits[i] ?? 0));
}

/** A webhook that fails open can delay each dry run, and a large cluster has thousands of workloads. */
const maxCheckMs = 60_000;

export interface AdmissionCheck {
  readonly api: ApiServer;
  readonly workloads: readonly Workload[];
  readonly ignoreAdmissionErrors?: boolean | undefined;
}

/**
 * Returns the reasons why the pods of these workloads could not be recreated, and notes what it could not find out. It
 * changes nothing. `read` runs on the control-plane node of `api`.
 */
export async function checkAdmission(
  { read, note }: Pick<Context, 'read' | 'note'>,
  { api, workloads, ignoreAdmissionErrors: isIgnored }: AdmissionCheck,
): Promise<readonly Diagnostic[]> {
  const pods = await read(replacementPodsProbe(api, workloads));
  const deadline = performance.now() + maxCheckMs;
  const found = { rejected: new Map<string, string[]>(), unknown: new Map<string, string[]>() };
  for (const pod of pods) {
    // One probe for each workload, so that the hosts which share it also share its dry run.
    const verdict: Verdict =
      performance.now() < deadline
        ? await read(dryRunProbe(api, pod))
        : { result: 'unknown', reason: `the dry runs took more than ${maxCheckMs / 1000} s` };
    if (verdict.result === 'admitted') continue;
    const byReason = found[verdict.result];
    byReason.set(verdict.reason, [...(byReason.get(verdict.reason) ?? []), pod.workload]);
    // Each further dry run could wait for the same webhook.
    if (verdict.reason.includes('failed calling webhook')) break;
  }
  for (const [reason, names] of found.unknown)
    note(`cannot tell whether the API server admits the pods of ${abbreviateNames(names)}: ${reason}`);
  const problems = [...found.rejected].map(([reason, names]) => ({
    message: `the API server would reject the pods of ${abbreviateNames(names)}: ${reason}`,
    fix: `${suggestFix(reason)}; to continue anyway, pass -e drain.ignoreAdmissionErrors=true`,
  }));
  if (isIgnored !== true) return problems;
  for (const { message } of problems) note(`${message} (ignored: drain.ignoreAdmissionErrors)`);
  return [];
}

function suggestFix(reason: string): string {
  if (reason.includes('failed calling webhook'))
    return 'repair the webhook, or delete its configuration if it is left over: see `kubectl get mutatingwebhookconfigurations,validatingwebhookconfigurations`';
  return reason.includes(' quota: ')
    ? 'change the ResourceQuota or the resources of the workload'
    : 'change the workload or what rejects it';
}
