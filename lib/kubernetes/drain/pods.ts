import { z } from 'zod';

/** A pod on a Node that is to be drained. */
export interface PodSummary {
  readonly namespace: string;
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  /** kinds of what made it: `ReplicaSet`, `DaemonSet`; of a static pod `Node` */
  readonly owners: readonly string[];
  readonly finished: boolean;
  /** it may be scheduled on a cordoned Node */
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

/** kubectl's jsonpath for a list of pods: one line each, parted by tabs. */
export const podsTemplate = `jsonpath={range .items[*]}${fields.join('{"\\t"}')}{"\\n"}{end}`;

export function parsePod(line: string): PodSummary {
  const [namespace = '', name = '', phase = '', owners = '', tolerated = '', labelled = ''] = line.split('\t');
  return {
    namespace,
    name,
    labels: labelled === '' ? {} : labels.parse(JSON.parse(labelled)),
    owners: owners.split(' ').filter((kind) => kind !== ''),
    finished: phase === 'Succeeded' || phase === 'Failed',
    toleratesCordon: tolerated !== '' && tolerations.parse(JSON.parse(tolerated)).some(isOfCordon),
  };
}

// The taint of a cordon is node.kubernetes.io/unschedulable:NoSchedule, without a value.
const isOfCordon = ({ key, effect }: z.output<typeof tolerations>[number]): boolean =>
  (key === undefined || key === 'node.kubernetes.io/unschedulable') &&
  (effect === undefined || effect === 'NoSchedule');

/**
 * Whether a drained Node must be without it. The pods of a DaemonSet and static ones (their owner is the Node) belong to
 * the Node; one that tolerates the cordon may be back on it at once.
 */
export const needsEviction = ({ owners, finished, toleratesCordon }: PodSummary): boolean =>
  !finished && !toleratesCordon && !owners.includes('DaemonSet') && !owners.includes('Node');

/** Nothing would make it anew elsewhere. */
export const isUnmanaged = ({ owners }: PodSummary): boolean => owners.length === 0;
