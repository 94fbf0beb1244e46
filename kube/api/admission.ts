// Asks the API server, by dry runs, whether it will admit what a run does: new pods, evictions and updates.

import { z } from 'zod';
import { resolveWithin } from '../../lib/core/async.ts';
import type { AnyResource, Change, Context, Diagnostic, Probe } from '../../lib/index.ts';
import { abbreviateNames, assertNoProblems, groupBy, runState } from '../../lib/internal.ts';
import {
  type DryRun,
  objectUpdate,
  overlappingBudgets,
  type PodName,
  podCreation,
  podEviction,
  type Update,
  type Verdict,
  verdictsProbe,
  webhookFailure,
} from './dry-run.ts';
import type { ApiServer } from './kubectl.ts';
import { replacementPodsProbe, type Workload } from './replacement-pods.ts';

/** The var of the roles that check admission. */
export const ignoreAdmissionErrors = z
  .boolean()
  .optional()
  .describe('continue with a note if the API server would reject the pods that the run recreates');

export interface AdmissionPolicy {
  readonly ignoreAdmissionErrors?: boolean | undefined;
}

export interface AdmissionCheck extends AdmissionPolicy {
  readonly api: ApiServer;
  /** The workloads whose pods will be created again. */
  readonly workloads: readonly Workload[];
  readonly evictions?: readonly PodName[];
  readonly updates?: readonly Update[];
}

/**
 * Returns the reasons why the API server would reject these requests, and notes what it could not find out. It changes
 * nothing in the cluster. `read` runs on the control-plane node of `api`.
 */
export async function checkAdmission(
  { read, note }: Pick<Context, 'read' | 'note'>,
  { api, workloads, evictions = [], updates = [], ignoreAdmissionErrors: isIgnored }: AdmissionCheck,
): Promise<readonly Diagnostic[]> {
  const pods = workloads.length === 0 ? [] : await read(replacementPodsProbe(api, workloads));
  const dryRuns = [...updates.map(objectUpdate), ...pods.map(podCreation), ...evictions.map(podEviction)];
  const verdicts = await sendDryRuns(read, api, dryRuns);
  for (const { text } of summarize(verdicts, 'unknown')) note(`cannot tell whether the API server admits ${text}`);
  const problems = summarize(verdicts, 'rejected').map(({ text, reason }) => ({
    message: `the API server would reject ${text}`,
    fix: `${suggestFix(reason)}; to continue anyway, pass -e drain.ignoreAdmissionErrors=true`,
  }));
  if (isIgnored !== true) return problems;
  for (const { message } of problems) note(`${message} (ignored: drain.ignoreAdmissionErrors)`);
  return [];
}

/** A webhook that fails open can delay each dry run, and a large cluster has thousands of workloads. */
const maxCheckMs = 60_000;

/** A batch ends at its first slow request, because each further one could wait for the same webhook. */
const batchSeconds = 2;

/** Longer than the 30 s that a webhook may take, so that the API server can name the one that does not respond. */
const slowSeconds = 35;

/** The hosts share one shell of a control-plane node, so only one of them should wait for a webhook that hangs. */
const getSlowRequest = runState<{ verdicts?: Promise<readonly Verdict[]>; expiry: number }>(() => ({ expiry: 0 }));

const isWebhookFailure = ({ reason }: Verdict): boolean => reason.includes(webhookFailure);
const isUnanswered = ({ result }: Verdict): boolean => result === 'unanswered';

/** Sends the dry runs as one batch, and repeats a slow one alone. The verdicts end at the first webhook that fails. */
async function sendDryRuns(read: Context['read'], api: ApiServer, all: readonly DryRun[]): Promise<readonly Verdict[]> {
  const deadline = performance.now() + maxCheckMs;
  const slow = getSlowRequest();
  const verdicts: Verdict[] = [];
  for (let isAlone = false; verdicts.length < all.length; isAlone = !isAlone) {
    const rest = all.slice(verdicts.length);
    const giveUp = (reason: string): readonly Verdict[] => [
      ...verdicts,
      ...rest.map(({ action, name }): Verdict => ({ action, name, result: 'unknown', reason })),
    ];
    if (slow.verdicts !== undefined && performance.now() < slow.expiry) {
      // The read of a pass that the engine discards never settles.
      const earlier = await resolveWithin(slow.verdicts, slow.expiry - performance.now());
      if (earlier?.some(isWebhookFailure)) return [...verdicts, ...earlier];
    }
    if (performance.now() > deadline) return giveUp(`the dry runs took more than ${maxCheckMs / 1000} s`);

    const sent = read(
      isAlone ? verdictsProbe(api, rest.slice(0, 1), slowSeconds) : verdictsProbe(api, rest, batchSeconds),
    );
    if (isAlone) Object.assign(slow, { verdicts: sent, expiry: performance.now() + maxCheckMs + slowSeconds * 1000 });
    for (const verdict of await sent) {
      if (isUnanswered(verdict) && isAlone) return giveUp(verdict.reason);
      if (isUnanswered(verdict)) break;
      verdicts.push(verdict);
      if (isWebhookFailure(verdict)) return verdicts;
    }
  }
  return verdicts;
}

/** Returns one text for the requests of a kind that have the same reason. */
function summarize(verdicts: readonly Verdict[], result: Verdict['result']) {
  const matching = verdicts.filter((verdict) => verdict.result === result);
  return [...groupBy(matching, ({ reason }) => reason)].flatMap(([reason, group]) =>
    [...groupBy(group, ({ action }) => action)].map(([action, requests]) => ({
      reason,
      text: `${action} ${abbreviateNames(requests.map(({ name }) => name))}: ${reason}`,
    })),
  );
}

function suggestFix(reason: string): string {
  if (reason.includes(webhookFailure))
    return 'repair the webhook, or delete its configuration if it is left over: see `kubectl get mutatingwebhookconfigurations,validatingwebhookconfigurations`';
  if (reason.includes(overlappingBudgets))
    return 'delete a budget or narrow its selector: see `kubectl get poddisruptionbudgets --all-namespaces`';
  return reason.includes(' quota: ')
    ? 'change the ResourceQuota or the resources of the workload'
    : 'change the object or what rejects it';
}

interface RolloutCheck extends AdmissionPolicy {
  readonly api: ApiServer;
  /** Returns the workloads whose pods these changes replace. */
  readonly findWorkloads: (changes: readonly Change[]) => readonly Workload[];
}

/**
 * Refuses the changes of a resource, also under `--check`, if the pods that they replace could not be created again. A
 * resource that is up to date sends no request.
 */
export const withAdmissionCheck = (
  resource: AnyResource,
  { note }: Pick<Context, 'note'>,
  { api, findWorkloads, ignoreAdmissionErrors: isIgnored }: RolloutCheck,
): AnyResource => ({
  ...resource,
  async explain(host, changes, run) {
    const read = async <State>(probe: Probe<State>): Promise<State> =>
      probe.parse((await host.run(probe.script, { what: 'check admission', secret: true })).stdout);
    const check = { api, workloads: findWorkloads(changes), ignoreAdmissionErrors: isIgnored };
    assertNoProblems(await checkAdmission({ read, note }, check));
    return (await resource.explain?.(host, changes, run)) ?? changes;
  },
});
