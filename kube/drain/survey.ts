// Gathers what the checks of many drains need, with one list of all pods and bulk dry runs. It only finds the pods that
// need no further check: obstacles.ts examines all others, and words every message.

import { z } from 'zod';
import type { HostHandle, Probe } from '../../lib/index.ts';
import { groupBy, memoizeWeakly } from '../../lib/internal.ts';
import { type PodName, podCreation, podEviction, type Verdict, verdictsProbe } from '../api/dry-run.ts';
import type { ApiServer } from '../api/kubectl.ts';
import { definePodReader } from '../api/pod-pages.ts';
import { type ReplacementPod, replacementPodsProbe, type Workload } from '../api/replacement-pods.ts';
import { budgetsProbe, type NodePods, type PodSummary, parseNodePods, selectsPod } from './state.ts';

const owner = z.object({ kind: z.string(), name: z.string(), controller: z.boolean().optional() });
const podSchema = z.object({
  metadata: z.object({
    namespace: z.string(),
    name: z.string(),
    labels: z.unknown().optional(),
    ownerReferences: z.array(owner).default([]),
    deletionTimestamp: z.string().optional(),
    finalizers: z.array(z.string()).default([]),
  }),
  spec: z.object({
    nodeName: z.string().default(''),
    tolerations: z.unknown().optional(),
    restartPolicy: z.string().optional(),
    activeDeadlineSeconds: z.number().optional(),
    terminationGracePeriodSeconds: z.number().optional(),
    volumes: z.array(z.object({ emptyDir: z.unknown().optional() })).default([]),
  }),
  status: z.object({ phase: z.string().optional() }),
});
type Pod = z.output<typeof podSchema>;

const findController = ({ metadata }: Pod) => metadata.ownerReferences.find(({ controller }) => controller === true);

/** Converts a pod to the line that kubectl prints for `drainStateProbe`. */
function toLine(pod: Pod): string {
  const { metadata, spec, status } = pod;
  const { kind = '', name = '' } = findController(pod) ?? {};
  return [
    metadata.namespace,
    metadata.name,
    status.phase,
    metadata.ownerReferences.map((reference) => reference.kind).join(' '),
    JSON.stringify(spec.tolerations),
    JSON.stringify(metadata.labels),
    `${kind}/${name}`,
    metadata.deletionTimestamp,
    spec.restartPolicy,
    spec.activeDeadlineSeconds,
    spec.volumes.some(({ emptyDir }) => emptyDir !== undefined) ? '{}' : '',
    spec.terminationGracePeriodSeconds,
    metadata.finalizers.join(' '),
  ].join('\t');
}

interface Page {
  readonly linesByNode: ReadonlyMap<string, readonly string[]>;
  /** The controllers of the running pods that a drain evicts. */
  readonly workloads: readonly Workload[];
  /** One such pod of each namespace. An eviction has no labels, so the same webhooks see all those of a namespace. */
  readonly evictions: readonly PodName[];
}

function summarize(items: readonly unknown[]): Page {
  const pods = items.map((item) => podSchema.parse(item));
  const workloads = new Map<string, Workload>();
  const evictions = new Map<string, PodName>();
  for (const pod of pods) {
    const { namespace, name, deletionTimestamp } = pod.metadata;
    const controller = findController(pod);
    if (controller === undefined || ['DaemonSet', 'Node', 'Pod'].includes(controller.kind)) continue;
    if (pod.status.phase !== 'Running' || deletionTimestamp !== undefined) continue;
    workloads.set(`${namespace}/${controller.kind}/${controller.name}`, { ...controller, namespace });
    evictions.set(namespace, { namespace, name });
  }
  const byNode = groupBy(pods, ({ spec }) => spec.nodeName);
  return {
    linesByNode: new Map([...byNode].map(([node, own]) => [node, own.map(toLine)])),
    workloads: [...workloads.values()],
    evictions: [...evictions.values()],
  };
}

const readPages = definePodReader(summarize);

/** The results of a page's dry runs. */
interface Admitted {
  /** As in `ReplacementPod`. */
  readonly workloads: ReadonlySet<string>;
  /** The namespaces whose pods can be evicted. */
  readonly namespaces: ReadonlySet<string>;
  /** Whether every request had a response. */
  readonly isComplete: boolean;
}

/** A webhook that hangs for longer ends the survey's dry runs. */
const requestSeconds = 5;

function admittedProbe(api: ApiServer, pods: readonly ReplacementPod[], { evictions }: Page): Probe<Admitted> {
  const bulk = verdictsProbe(api, [...pods.map(podCreation), ...evictions.map(podEviction)], requestSeconds);
  function toAdmitted(verdicts: readonly Verdict[]): Admitted {
    const created = pods.filter((_, i) => verdicts[i]?.result === 'admitted');
    const evicted = evictions.filter((_, i) => verdicts[pods.length + i]?.result === 'admitted');
    return {
      workloads: new Set(created.map(({ workload }) => workload)),
      namespaces: new Set(evicted.map(({ namespace }) => namespace)),
      isComplete: verdicts.every(({ result }) => result !== 'unanswered'),
    };
  }
  return { script: bulk.script, parse: memoizeWeakly((out) => toAdmitted(bulk.parse(out))) };
}

/** The scripts are long, so the first host builds them for all. A page comes from one API server. */
const dryRunsByPage = new WeakMap<Page, Probe<Probe<Admitted>>>();

/** Reads the templates of a page's workloads, and returns the probe that tries them. */
function dryRunsProbe(api: ApiServer, page: Page): Probe<Probe<Admitted>> {
  const known = dryRunsByPage.get(page);
  if (known !== undefined) return known;
  const templates = replacementPodsProbe(api, page.workloads);
  const parse = memoizeWeakly((out: Buffer) => admittedProbe(api, templates.parse(out), page));
  const probe = { script: templates.script, parse };
  dryRunsByPage.set(page, probe);
  return probe;
}

export interface SurveyedNode extends NodePods {
  /** Whether the API server is known to admit the pod's eviction and its replacement. */
  readonly isAdmitted: (pod: PodSummary) => boolean;
}

/** `read` must be that of `shareReads`, so that only the first host causes any request. */
export async function surveyNode(read: HostHandle['read'], api: ApiServer, node: string): Promise<SurveyedNode> {
  // The pages come first, because their continue tokens expire.
  const pages = await readPages(read, api);
  const budgets = await read(budgetsProbe(api));
  const results: Admitted[] = [];
  for (const page of pages.filter(({ evictions }) => evictions.length > 0)) {
    const result = await read(await read(dryRunsProbe(api, page)));
    results.push(result);
    // Each further page could wait for the same webhook.
    if (!result.isComplete) break;
  }
  const own = parseNodePods(pages.flatMap(({ linesByNode }) => linesByNode.get(node) ?? []));
  const namespaces = new Set([...own.pods, ...own.tolerating].map(({ namespace }) => namespace));
  const ownBudgets = [...namespaces].flatMap((namespace) => budgets.get(namespace) ?? []);
  function isAdmitted(pod: PodSummary): boolean {
    const workload = pod.controller?.replace('/', ` ${pod.namespace}/`) ?? '';
    return (
      results.some(({ workloads }) => workloads.has(workload)) &&
      results.some((result) => result.namespaces.has(pod.namespace)) &&
      ownBudgets.filter((budget) => selectsPod(budget, pod)).length <= 1
    );
  }
  return { ...own, budgets: ownBudgets, isAdmitted };
}
