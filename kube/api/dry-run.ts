// Server-side dry runs of the requests that a run will cause, and what their responses mean.

import { type Probe, type Script, scaledTimeout, sh } from '../../lib/index.ts';
import { named } from '../../lib/internal.ts';
import { parseQuantity } from '../quantity.ts';
import { type ApiServer, defineKubectl } from './kubectl.ts';
import type { ReplacementPod } from './replacement-pods.ts';

/** What a request does, such as `the eviction of` `shop/web-1`. */
export interface Subject {
  readonly action: string;
  readonly name: string;
}

export type Verdict =
  | { readonly result: 'admitted' }
  | ({ readonly result: 'rejected' | 'unknown'; readonly reason: string } & Subject);

export interface DryRun extends Subject {
  readonly probe: Probe<Verdict>;
}

/** An object that a run will change. */
export interface Update {
  readonly kind: string;
  readonly namespace?: string;
  readonly name: string;
  /** A merge patch. Admission also sees the default, which changes nothing. */
  readonly patch?: object;
}

export interface PodName {
  readonly namespace: string;
  readonly name: string;
}

/** Longer than the 30 s that a webhook may take, so that the API server can name the one that does not respond. */
const requestSeconds = 35;
const timeoutFlag = sh`--request-timeout=${scaledTimeout(requestSeconds)}s`;

export function podCreation(api: ApiServer, { workload, namespace, creator, manifest }: ReplacementPod): DryRun {
  const path = `/api/v1/namespaces/${namespace}/pods?dryRun=All`;
  const request = sh`printf %s ${JSON.stringify(manifest)} | k create --raw ${path} -f - ${creator} ${timeoutFlag}`;
  return defineDryRun('pod-dry-run', api, { action: 'the pods of', name: workload }, request, judgeCreation);
}

/** The path needs the query `dryRun=All`. */
export function evictionRequest({ namespace, name }: PodName): { readonly path: string; readonly body: object } {
  // A webhook that acts on evictions may read the dry run from the request or from its body.
  const deleteOptions = { dryRun: ['All'] };
  const body = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { namespace, name }, deleteOptions };
  return { path: `/api/v1/namespaces/${namespace}/pods/${name}/eviction`, body };
}

export function podEviction(api: ApiServer, { namespace, name }: PodName): DryRun {
  const { path, body } = evictionRequest({ namespace, name });
  const request = sh`printf %s ${JSON.stringify(body)} | k create --raw ${`${path}?dryRun=All`} -f - ${timeoutFlag}`;
  const subject = { action: 'the eviction of', name: `${namespace}/${name}` };
  return defineDryRun('eviction-dry-run', api, subject, request, judgeEviction);
}

export function objectUpdate(api: ApiServer, { kind, namespace, name, patch = {} }: Update): DryRun {
  const scope = namespace === undefined ? [] : ['-n', namespace];
  const request = sh`k ${scope} patch ${kind} ${name} --dry-run=server --type merge -p ${JSON.stringify(patch)} ${timeoutFlag}`;
  const subject = { action: 'an update of', name: `${kind} ${namespace === undefined ? '' : `${namespace}/`}${name}` };
  return defineDryRun('update-dry-run', api, subject, request, judgeUpdate);
}

export const webhookFailure = 'failed calling webhook';
export const overlappingBudgets = 'more than one PodDisruptionBudget';

/**
 * All hosts send their dry runs to the one shell of a control-plane node, which runs them in turn. So that they do not each
 * wait for a webhook that hangs, this file holds the first slow failure for a minute, after the pid of that shell.
 */
const slowFailureFile = '/run/konverge-webhook-timeout';

type Judge = (text: string) => Verdict['result'];

function defineDryRun(id: string, api: ApiServer, subject: Subject, request: Script, judge: Judge): DryRun {
  const script = sh`${defineKubectl(api, requestSeconds + 5)}
failure=${slowFailureFile}
if [ -f "$failure" ] && [ "$(head -n 1 "$failure")" = $$ ] && [ -n "$(find "$failure" -mmin -1)" ]; then
  sed 1d "$failure"
  exit 0
fi
start=$(date +%s)
output=$( { ${request}; } 2>&1 >/dev/null) && { echo admitted; exit 0; }
printf '%s\n' "$output"
case $output in *${webhookFailure}*) ;; *) exit 0 ;; esac
[ $(($(date +%s) - start)) -lt 3 ] ||
  printf '%s\n' $$ ${`Earlier: ${subject.action}|${subject.name}`} "$output" 2>/dev/null >"$failure"
exit 0`;
  const parse = (out: Buffer): Verdict => parseVerdict(out.toString('utf8'), subject, judge);
  return { ...subject, probe: { script: named(id, script), parse } };
}

/** Interprets what kubectl has printed, for this request or for an earlier one that timed out. */
function parseVerdict(output: string, subject: Subject, judge: Judge): Verdict {
  const [, action = subject.action, name = subject.name] = /^Earlier: (.*?)\|(.*)/.exec(output) ?? [];
  const lines = output.split('\n').filter((line) => !/^(?:Warning|Earlier): /.test(line));
  const text = lines.join(' ').replaceAll(/\s+/g, ' ').trim();
  const result = lines.includes('admitted') ? 'admitted' : judge(text);
  if (result === 'admitted') return { result };
  // Without the object's name, equal reasons have equal texts.
  const reason = text
    .replace(/^(?:error|Error from server(?: \(\w+\))?): (?:Internal error occurred: )?/, '')
    .replace(/^(?:The )?\S+ "[^"]*" is (?:forbidden|invalid)[: ]+/i, '');
  return { result, action, name, reason: reason || 'kubectl timed out' };
}

const unanswered = /cannot (?:impersonate|create|patch) resource|does not support dry run/;
const rejection = /\(Forbidden\)|webhook "|AdmissionPolicy '|policy '.*' with binding/;

/** An error that does not come from admission says nothing about the real request. */
const judgeError: Judge = (text) => (rejection.test(text) && !unanswered.test(text) ? 'rejected' : 'unknown');

/** The API server checks that a name is free only after admission. The pods of a deleted namespace need not return. */
const judgeCreation: Judge = (text) =>
  /\(AlreadyExists\)|because it is being terminated/.test(text) || fitsAfterEviction(text)
    ? 'admitted'
    : judgeError(text);

const judgeUpdate: Judge = (text) => (text.includes('(NotFound)') ? 'admitted' : judgeError(text));

/**
 * A drain waits for a budget. It also repeats an eviction that an operator's webhook denies while it moves the pod, as
 * those of KubeVirt and Strimzi do.
 */
const judgeEviction: Judge = (text) => {
  if (/\((?:NotFound|TooManyRequests)\)|because it is being terminated/.test(text)) return 'admitted';
  return text.includes(webhookFailure) || text.includes(overlappingBudgets) ? 'rejected' : 'unknown';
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
