// Gathers what the checks of many drains need, with one list of all pods and bulk dry runs. It only finds the pods that
// need no further check: obstacles.ts examines all others, and words every message.

import type { HostHandle, Probe } from '../../lib/index.ts';
import { groupBy, memoizeWeakly } from '../../lib/internal.ts';
import { type PodName, podCreation, podEviction, type Verdict, verdictsProbe } from '../api/dry-run.ts';
import type { ApiServer } from '../api/kubectl.ts';
import { definePodReader } from '../api/pod-pages.ts';
import { type ReplacementPod, replacementPodsProbe, type Workload } from '../api/replacement-pods.ts';
import { budgetsProbe, findBudgets } from './budgets.ts';
import { isDrainable, type PodSummary, parsePods, workloadName } from './pods.ts';

interface Page {
  /** The pods that a drain evicts. */
  readonly podsByNode: ReadonlyMap<string, readonly PodSummary[]>;
  /** The controllers of the running pods that a drain evicts. */
  readonly workloads: readonly Workload[];
  /** One such pod of each namespace. An eviction has no labels, so the same webhooks see all those of a namespace. */
  readonly evictions: readonly PodName[];
}

function summarize(items: readonly unknown[]): Page {
  const pods = parsePods({ items }).filter(isDrainable);
  const workloads = new Map<string, Workload>();
  const evictions = new Map<string, PodName>();
  for (const { namespace, name, controller, isPending, isTerminating } of pods) {
    if (controller === undefined || controller.kind === 'Pod' || isPending || isTerminating) continue;
    workloads.set(workloadName(controller), controller);
    evictions.set(namespace, { namespace, name });
  }
  const podsByNode = groupBy(pods, ({ node }) => node);
  return { podsByNode, workloads: [...workloads.values()], evictions: [...evictions.values()] };
}

const readPages = definePodReader(summarize);

/** Reads the pods that a drain evicts, on all Nodes. */
export const readAllPods = async (read: HostHandle['read'], api: ApiServer): Promise<readonly PodSummary[]> =>
  (await readPages(read, api)).flatMap(({ podsByNode }) => [...podsByNode.values()].flat());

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

export interface SurveyedNode {
  readonly pods: readonly PodSummary[];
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
  function isAdmitted(pod: PodSummary): boolean {
    const workload = pod.controller === undefined ? '' : workloadName(pod.controller);
    return (
      results.some(({ workloads }) => workloads.has(workload)) &&
      results.some((result) => result.namespaces.has(pod.namespace)) &&
      findBudgets(pod, budgets).length <= 1
    );
  }
  return { pods: pages.flatMap(({ podsByNode }) => podsByNode.get(node) ?? []), isAdmitted };
}
