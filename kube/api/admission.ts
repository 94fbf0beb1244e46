// Asks the API server, by dry runs, whether it will admit what a run does: new pods, evictions and updates.

import { z } from 'zod';
import type { AnyResource, Change, Context, Diagnostic, Probe } from '../../lib/index.ts';
import { abbreviateNames, assertNoProblems, groupBy } from '../../lib/internal.ts';
import {
  type DryRun,
  objectUpdate,
  overlappingBudgets,
  type PodName,
  podCreation,
  podEviction,
  type Update,
  type Verdict,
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
  const failures = await tryInTurn(read, [
    ...updates.map((update) => objectUpdate(api, update)),
    ...pods.map((pod) => podCreation(api, pod)),
    ...evictions.map((pod) => podEviction(api, pod)),
  ]);
  for (const { text } of summarize(failures, 'unknown')) note(`cannot tell whether the API server admits ${text}`);
  const problems = summarize(failures, 'rejected').map(({ text, reason }) => ({
    message: `the API server would reject ${text}`,
    fix: `${suggestFix(reason)}; to continue anyway, pass -e drain.ignoreAdmissionErrors=true`,
  }));
  if (isIgnored !== true) return problems;
  for (const { message } of problems) note(`${message} (ignored: drain.ignoreAdmissionErrors)`);
  return [];
}

type Failure = Exclude<Verdict, { readonly result: 'admitted' }>;

/** A webhook that fails open can delay each dry run, and a large cluster has thousands of workloads. */
const maxCheckMs = 60_000;

/** Each request has its own probe, so that the hosts which share a workload also share its dry run. */
async function tryInTurn(read: Context['read'], dryRuns: readonly DryRun[]): Promise<readonly Failure[]> {
  const deadline = performance.now() + maxCheckMs;
  const failures: Failure[] = [];
  for (const { action, name, probe } of dryRuns) {
    const verdict: Verdict =
      performance.now() < deadline
        ? await read(probe)
        : { result: 'unknown', action, name, reason: `the dry runs took more than ${maxCheckMs / 1000} s` };
    if (verdict.result === 'admitted') continue;
    failures.push(verdict);
    // Each further dry run could wait for the same webhook.
    if (verdict.reason.includes(webhookFailure)) break;
  }
  return failures;
}

/** Returns one text for the requests of a kind that have the same reason. */
function summarize(failures: readonly Failure[], result: Failure['result']) {
  const matching = failures.filter((failure) => failure.result === result);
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
      probe.parse((await host.run(probe.script, { what: 'check admission' })).stdout);
    const check = { api, workloads: findWorkloads(changes), ignoreAdmissionErrors: isIgnored };
    assertNoProblems(await checkAdmission({ read, note }, check));
    return (await resource.explain?.(host, changes, run)) ?? changes;
  },
});
