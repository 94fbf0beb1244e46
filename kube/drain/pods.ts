import { z } from 'zod';

/** A pod on a Node that is to be drained. */
export interface PodSummary {
  readonly namespace: string;
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  /** Owner kinds, such as `ReplicaSet` or `DaemonSet`. The owner of a static pod is its `Node`. */
  readonly owners: readonly string[];
  readonly finished: boolean;
  /** Whether it can be scheduled on a cordoned Node. */
  readonly toleratesCordon: boolean;
}

const tolerations = z.array(
  z.object({ key: z.string().optional(), operator: z.string().optional(), effect: z.string().optional() }),
);
const labels = z.record(z.string(), z.string());

const fields = [
  '{.metadata.namespace}',
  '{.metadata.name}',
  '{.status.phase}',
  '{.metadata.ownerReferences[*].kind}',
  '{.spec.tolerations}',
  '{.metadata.labels}',
];

/** JSONPath template that prints one tab-separated line per pod. */
export const podsTemplate = `jsonpath={range .items[*]}${fields.join('{"\\t"}')}{"\\n"}{end}`;

export function parsePod(line: string): PodSummary {
  const [namespace = '', name = '', phase = '', owners = '', tolerationsJson = '', labelsJson = ''] = line.split('\t');
  return {
    namespace,
    name,
    labels: labelsJson === '' ? {} : labels.parse(JSON.parse(labelsJson)),
    owners: owners.split(' ').filter((kind) => kind !== ''),
    finished: phase === 'Succeeded' || phase === 'Failed',
    toleratesCordon: tolerationsJson !== '' && tolerations.parse(JSON.parse(tolerationsJson)).some(matchesCordonTaint),
  };
}

// A cordon adds the taint node.kubernetes.io/unschedulable:NoSchedule, which has no value.
const matchesCordonTaint = ({ key, effect }: z.output<typeof tolerations>[number]): boolean =>
  (key === undefined || key === 'node.kubernetes.io/unschedulable') &&
  (effect === undefined || effect === 'NoSchedule');

/**
 * Whether a drain must evict the pod. DaemonSet pods and static pods belong to the Node, and a pod that tolerates the
 * cordon may be scheduled there again immediately.
 */
export const needsEviction = ({ owners, finished, toleratesCordon }: PodSummary): boolean =>
  !finished && !toleratesCordon && !owners.includes('DaemonSet') && !owners.includes('Node');

/** Whether the pod has no controller that would recreate it. */
export const isUnmanaged = ({ owners }: PodSummary): boolean => owners.length === 0;
