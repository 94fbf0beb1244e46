// Server-side dry runs of the requests that a run will cause, and what their responses mean.

import type { Probe } from '../../lib/index.ts';
import { parseQuantity } from '../quantity.ts';
import { type ObjectName, objectPath } from './api-get.ts';
import type { ApiServer } from './kubectl.ts';
import type { ReplacementPod } from './replacement-pods.ts';
import { type ApiRequest, type ApiResponse, isTooLarge, requestsProbe } from './request.ts';

/** What a request does, such as `the eviction of` `shop/web-1`. */
export interface Subject {
  readonly action: string;
  readonly name: string;
}

export interface Verdict extends Subject {
  /** `unknown`: the response says nothing about the real request. */
  readonly result: 'admitted' | 'rejected' | 'unknown' | 'unanswered';
  readonly reason: string;
}

type Judge = (response: ApiResponse) => Verdict['result'];

export interface DryRun extends Subject {
  /** Its path has no query. */
  readonly request: ApiRequest;
  /** Interprets an error. */
  readonly judge: Judge;
}

/** An object that a run will change. */
export interface Update extends ObjectName {
  /** A merge patch. Admission also sees the default, which changes nothing. */
  readonly patch?: object;
}

export interface PodName {
  readonly namespace: string;
  readonly name: string;
}

export const podCreation = ({ workload, namespace, creator, manifest, isExact }: ReplacementPod): DryRun => ({
  action: 'the pods of',
  name: workload,
  request: { method: 'POST', path: `/api/v1/namespaces/${namespace}/pods`, body: manifest, headers: creator },
  judge: (response) => (!isExact && policyDenial.test(response.message) ? 'unknown' : judgeWrite(response)),
});

export function podEviction({ namespace, name }: PodName): DryRun {
  // A webhook that acts on evictions may read the dry run from the request or from its body.
  const deleteOptions = { dryRun: ['All'] };
  const body = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { namespace, name }, deleteOptions };
  return {
    action: 'the eviction of',
    name: `${namespace}/${name}`,
    request: { method: 'POST', path: `/api/v1/namespaces/${namespace}/pods/${name}/eviction`, body },
    judge: judgeEviction,
  };
}

export const objectUpdate = ({ patch = {}, ...object }: Update): DryRun => ({
  action: 'an update of',
  name: `${object.kind} ${object.namespace === undefined ? '' : `${object.namespace}/`}${object.name}`,
  request: { method: 'PATCH', path: objectPath(object), body: patch },
  judge: judgeWrite,
});

/** Returns one verdict for each dry run. After one without a response within `seconds`, the others are not sent. */
export function verdictsProbe(api: ApiServer, dryRuns: readonly DryRun[], seconds: number): Probe<readonly Verdict[]> {
  const sent = dryRuns.filter(({ request }) => !isTooLarge(request));
  const requests = sent.map(({ request }) => ({ ...request, path: `${request.path}?dryRun=All` }));
  const probe = requestsProbe('dry-runs', api, requests, seconds);
  return {
    script: probe.script,
    parse(out) {
      const responses = new Map(probe.parse(out).map((response, i) => [sent[i], response]));
      return dryRuns.map((dryRun) => toVerdict(dryRun, responses.get(dryRun)));
    },
  };
}

function toVerdict({ action, name, judge }: DryRun, response: ApiResponse | undefined): Verdict {
  if (response === undefined) return { action, name, result: 'unknown', reason: 'the request is too large for curl' };
  // Without the object's name, equal reasons have equal texts.
  const reason = response.message
    .replace(/^Internal error occurred: |^\S+ "[^"]*" is (?:forbidden|invalid): /, '')
    .replaceAll(/\s+/g, ' ')
    .trim();
  if (response.status === 0) return { action, name, result: 'unanswered', reason };
  return { action, name, result: response.status < 300 ? 'admitted' : judge(response), reason };
}

// These causes have no status code of their own: a webhook or a policy chooses that of its denial.
export const webhookFailure = 'failed calling webhook';
export const overlappingBudgets = 'more than one PodDisruptionBudget';
const policyDenial = /webhook ".*" denied the request|AdmissionPolicy '|policy '.*' with binding/;
const deletedNamespace = 'because it is being terminated';
const missingPermission = /cannot (?:impersonate|create|patch) resource/;

const judgeWrite: Judge = ({ status, message }) => {
  if (message.includes(webhookFailure) || policyDenial.test(message)) return 'rejected';
  // A missing object is not updated, and the API server finds a name taken only after admission.
  if (status === 404 || status === 409) return 'admitted';
  if (status !== 403 || missingPermission.test(message)) return 'unknown';
  return message.includes(deletedNamespace) || fitsAfterEviction(message) ? 'admitted' : 'rejected';
};

/** A drain repeats an eviction that a budget refuses, or that an operator's webhook denies while it moves the pod. */
const judgeEviction: Judge = ({ status, message }) => {
  if (status === 404 || status === 429 || message.includes(deletedNamespace)) return 'admitted';
  return message.includes(webhookFailure) || message.includes(overlappingBudgets) ? 'rejected' : 'unknown';
};

/** A quota that is only full admits the replacement as soon as the old pod is gone. One that is overdrawn does not. */
function fitsAfterEviction(text: string): boolean {
  const [, used, limited] = /exceeded quota: .*, used: (\S+), limited: (\S+)/.exec(text) ?? [];
  if (used === undefined || limited === undefined) return false;
  // Both lists have the same resources in the same order, such as `limits.cpu=2,pods=3`.
  const toAmounts = (list: string): number[] => list.split(',').map((pair) => parseQuantity(pair.split('=')[1]) ?? 0);
  const limits = toAmounts(limited);
  return toAmounts(used).every((amount, i) => amount <= (limits[i] ?? 0));
}
