// Tells, in check mode, which workloads the drains will interrupt.

import type { Context } from '../../lib/index.ts';
import { groupBy } from '../../lib/internal.ts';
import { getPlannedDrains } from './cordon.ts';
import { isTypha, type PodSummary, qualifiedName, workloadName, workloadNameOf } from './pods.ts';
import type { ClusterReader } from './replicas.ts';
import { readAllPods } from './survey.ts';

/** The Nodes that the run would drain, each with its `batchNodes`. */
type PlannedDrains = ReadonlyMap<string, readonly string[]>;

/** Notes the interruptions by all drains so far, or by that of `node`. A real run has no planned drains. */
export async function noteInterruptions({ note }: Context, { read, api }: ClusterReader, node?: string): Promise<void> {
  const planned = new Map([...getPlannedDrains()].filter(([name]) => node === undefined || name === node));
  if (planned.size === 0) return;
  for (const text of describeInterruptions(await readAllPods(read, api), planned))
    note(text, { id: 'drain-interrupts' });
}

const maxNames = 8;

/** Returns at most one line for each reason. */
function describeInterruptions(all: readonly PodSummary[], planned: PlannedDrains): readonly string[] {
  // The user's own workloads come first, because the lists are shortened.
  const rank = ({ namespace }: PodSummary): number => Number(namespace === 'kube-system');
  const pods = all.filter((pod) => !isTypha(pod)).toSorted((a, b) => rank(a) - rank(b));
  const workloads = [
    ...groupBy(
      pods.filter(({ isReady }) => isReady),
      workloadNameOf,
    ),
  ].flatMap(([name, replicas]) => {
    const reason = findReason(
      replicas.map(({ node }) => node),
      planned,
    );
    return name === '' || reason === undefined ? [] : [{ name, reason }];
  });
  const jobs = pods
    .filter(({ canEnd, isTerminating, node }) => canEnd && !isTerminating && planned.has(node))
    .map((pod) => ({
      name: pod.controller === undefined ? `Pod ${qualifiedName(pod)}` : workloadName(pod.controller),
      reason: 'running jobs must end within the time limit of their drain',
    }));
  return [...groupBy([...workloads, ...jobs], ({ reason }) => reason)].map(([reason, entries]) => {
    const names = [...new Set(entries.map(({ name }) => name))];
    const more = names.length > maxNames ? ` and ${names.length - maxNames} more` : '';
    return `${reason}: ${names.slice(0, maxNames).join(', ')}${more}`;
  });
}

/** `nodes` has the Node of each Ready replica. */
function findReason(nodes: readonly string[], planned: PlannedDrains): string | undefined {
  const [first = ''] = nodes;
  if (!nodes.every((node) => planned.has(node))) return undefined;
  if (nodes.length === 1) return 'the drains interrupt workloads with a single Ready replica';
  if (nodes.every((node) => node === first))
    return 'the drains interrupt workloads with all Ready replicas on one node';
  if (!nodes.every((node) => planned.get(first)?.includes(node))) return undefined;
  return 'the drains interrupt workloads with all Ready replicas in one batch of drain.batchLabel';
}
