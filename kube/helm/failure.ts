import { getAtPath } from '../../lib/core/objects.ts';
import { asRecord, describeObject, type KubeObject } from '../manifests/kube-object.ts';
import { encodeSegment, listAt, readApi, stringAt } from './api.ts';
import { readObjects } from './inspect.ts';
import { parseRendered } from './objects.ts';
import type { Operation } from './operation.ts';
import type { StoredRelease } from './storage.ts';

const workloadKinds: ReadonlySet<string> = new Set([
  'Deployment',
  'StatefulSet',
  'DaemonSet',
  'ReplicaSet',
  'Job',
  'Pod',
]);

const maxReasons = 5;

/** Returns why a release and its hooks are not ready. A rollback removes the evidence, so this comes first. */
export async function findProblems(operation: Operation, release: StoredRelease): Promise<readonly string[]> {
  const isLoadBalancer = ({ kind, spec }: KubeObject): boolean =>
    kind === 'Service' && stringAt(spec, 'type') === 'LoadBalancer';
  const pending = (await readObjects(operation, release.objects.filter(isLoadBalancer))).flatMap((service) =>
    service === undefined || listAt(service, 'status', 'loadBalancer', 'ingress').length > 0
      ? []
      : `${describeObject(service)} has no load-balancer address; add the add-on metallb, or choose another Service type`,
  );
  return [...(await findPodProblems(operation, release)), ...pending];
}

async function findPodProblems(operation: Operation, release: StoredRelease): Promise<readonly string[]> {
  const hooks = release.hooks
    .filter(({ events }) => !events.includes('test'))
    .flatMap(({ manifest }) => parseRendered(manifest));
  const queries = [...release.objects, ...hooks]
    .filter(({ kind }) => workloadKinds.has(kind))
    .map((workload) => {
      const base = `/api/v1/namespaces/${encodeSegment(workload.metadata.namespace || operation.namespace)}`;
      return {
        workload,
        pods: `${base}/pods?${podQuery(workload)}`,
        events: `${base}/events?fieldSelector=type%3DWarning`,
      };
    });
  const responses = await readApi(
    operation.host,
    operation.kubeconfig,
    queries.flatMap(({ pods, events }) => [pods, events]),
  );
  const items = (path: string): readonly unknown[] => listAt(responses.get(path)?.body, 'items');
  const problems = queries.flatMap(({ workload, pods, events }) =>
    describeWorkload(workload, items(pods), items(events)),
  );
  return [...new Set(problems)].slice(0, maxReasons).map((problem) => operation.sensitive.mask(problem));
}

function podQuery({ kind, metadata, spec }: KubeObject): string {
  if (kind === 'Pod') return `fieldSelector=${encodeSegment(`metadata.name=${metadata.name}`)}`;
  const labels = kind === 'Job' ? { 'job-name': metadata.name } : getAtPath(spec, ['template', 'metadata', 'labels']);
  const selector = Object.entries(asRecord(getAtPath(spec, ['selector', 'matchLabels']) ?? labels));
  return `labelSelector=${encodeSegment(selector.map((entry) => entry.join('=')).join(','))}`;
}

export function describeWorkload(
  { kind, metadata, spec }: KubeObject,
  pods: readonly unknown[],
  events: readonly unknown[],
): readonly string[] {
  const failing = pods.filter(isFailing).map((pod) => {
    const name = stringAt(pod, 'metadata', 'name');
    const warning = lastWarning(events, (event) => stringAt(event, 'involvedObject', 'name') === name);
    return `pod ${name}: ${describePod(pod, warning)}`;
  });
  if (failing.length > 0) return failing.slice(0, 2);
  // Pods that a quota or an admission policy rejects never exist. The event of a Deployment names its ReplicaSet.
  const rejection = lastWarning(
    events,
    (event) =>
      stringAt(event, 'reason') === 'FailedCreate' &&
      stringAt(event, 'involvedObject', 'name')?.startsWith(metadata.name) === true,
  );
  if (rejection !== undefined) return [`${kind} ${metadata.name}: ${rejection}`];
  // A pod on a Node that is down never ends, and only a Deployment's rolling update does not wait for that.
  const canBlock = kind !== 'Deployment' || stringAt(spec, 'strategy', 'type') === 'Recreate';
  return (canBlock ? pods.filter(isTerminating).slice(0, 1) : []).map(
    (pod) => `pod ${stringAt(pod, 'metadata', 'name')}: Terminating on ${stringAt(pod, 'spec', 'nodeName')}`,
  );
}

const conditionOf = (pod: unknown, type: string): unknown =>
  listAt(pod, 'status', 'conditions').find((condition) => stringAt(condition, 'type') === type);

const isTerminating = (pod: unknown): boolean => stringAt(pod, 'metadata', 'deletionTimestamp') !== undefined;

const isFailing = (pod: unknown): boolean =>
  stringAt(pod, 'status', 'phase') !== 'Succeeded' &&
  !isTerminating(pod) &&
  stringAt(conditionOf(pod, 'Ready'), 'status') !== 'True';

const reasonOf = (value: unknown): string =>
  ['reason', 'message'].flatMap((field) => stringAt(value, field)?.trim().slice(0, 400) || []).join(': ');

function lastWarning(events: readonly unknown[], isRelevant: (event: unknown) => boolean): string | undefined {
  const time = (event: unknown): string => stringAt(event, 'lastTimestamp') ?? stringAt(event, 'eventTime') ?? '';
  const last = events
    .filter(isRelevant)
    .toSorted((a, b) => time(a).localeCompare(time(b)))
    .at(-1);
  return last === undefined ? undefined : reasonOf(last);
}

function describePod(pod: unknown, warning: string | undefined): string {
  const scheduled = conditionOf(pod, 'PodScheduled');
  if (stringAt(scheduled, 'status') === 'False') return reasonOf(scheduled);
  const containers = [...listAt(pod, 'status', 'initContainerStatuses'), ...listAt(pod, 'status', 'containerStatuses')];
  const [state] = containers.flatMap(describeContainer);
  if (state === undefined) return warning ?? `not ready (${stringAt(pod, 'status', 'phase')})`;
  return warning === undefined ? state : `${state}; newest warning: ${warning}`;
}

function describeContainer(status: unknown): readonly string[] {
  if (getAtPath(status, ['ready']) === true) return [];
  const waiting = reasonOf(getAtPath(status, ['state', 'waiting']));
  const ended = getAtPath(status, ['state', 'terminated']) ?? getAtPath(status, ['lastState', 'terminated']);
  const code = getAtPath(ended, ['exitCode']);
  const parts = [
    ...(/^(?:ContainerCreating|PodInitializing|$)/.test(waiting) ? [] : [waiting]),
    ...(typeof code === 'number' && code !== 0 ? [`exit code ${code} (${reasonOf(ended)})`] : []),
  ];
  return parts.length === 0 ? [] : [`container ${stringAt(status, 'name')}: ${parts.join('; ')}`];
}
