// Combines the records of several drains into the counts that each workload must reach again.

import { type Controller, isDeployment, workloadName } from './pods.ts';
import type { DrainRecord, RecordedWorkload } from './records.ts';

/** What several drains have recorded about one workload. */
export interface Baseline {
  readonly workload: Controller;
  /** The highest count before a drain. */
  readonly ready: number;
  /** How many pods are known to fit on the remaining Nodes. A removal lowers it, until a later drain counts more. */
  readonly schedulable: number;
  readonly isSpread: boolean;
  readonly nodes: readonly string[];
}

/** By the name of their workload. */
export type Baselines = ReadonlyMap<string, Baseline>;

export function toBaselines(records: Iterable<DrainRecord>): Baselines {
  const baselines = new Map<string, Baseline>();
  for (const { node, staysCordoned, workloads } of [...records].toSorted((a, b) => a.at.localeCompare(b.at))) {
    for (const { ready, evicted, isSpread, ...workload } of workloads) {
      const earlier = baselines.get(workloadName(workload));
      baselines.set(workloadName(workload), {
        workload,
        ready: Math.max(ready, earlier?.ready ?? 0),
        schedulable: Math.max(ready, earlier?.schedulable ?? 0) - (staysCordoned ? evicted : 0),
        isSpread: isSpread || earlier?.isSpread === true,
        nodes: [...(earlier?.nodes ?? []), node],
      });
    }
  }
  return baselines;
}

/**
 * Returns the workloads for the new record of a Node. An earlier attempt may already have evicted some pods, so its higher
 * counts are kept, without the replicas that the removal of another Node has displaced since.
 */
export function mergeAttempts(
  earlier: DrainRecord | undefined,
  counted: readonly RecordedWorkload[],
  baselines: Baselines,
): RecordedWorkload[] {
  const kept = (earlier?.workloads ?? []).map((entry) => {
    const { schedulable = entry.ready } = baselines.get(workloadName(entry)) ?? {};
    return { ...entry, ready: Math.min(entry.ready, schedulable + (earlier?.staysCordoned ? entry.evicted : 0)) };
  });
  const attempts = [...kept, ...counted].toSorted((a, b) => a.ready - b.ready);
  return [...new Map(attempts.map((entry) => [workloadName(entry), entry])).values()];
}

/** Returns the record with at most `ready` pods for a workload. */
export const withLowerCount = (record: DrainRecord, workload: Controller, ready: number): DrainRecord => ({
  ...record,
  workloads: record.workloads.map((entry) =>
    workloadName(entry) === workloadName(workload) && entry.ready > ready
      ? { ...entry, ready, isSpread: entry.isSpread && ready > 1 }
      : entry,
  ),
});

/** Returns the record without the workloads that a later drain has found recovered, and has evicted again. */
export function withoutRecovered(record: DrainRecord, all: Iterable<DrainRecord>): DrainRecord {
  const later = toBaselines([...all].filter(({ at }) => at > record.at));
  const workloads = record.workloads.filter(
    (entry) => entry.evicted === 0 || entry.ready > (later.get(workloadName(entry))?.ready ?? 0),
  );
  return { ...record, workloads };
}

/**
 * Returns the records for the gate of a Node with `useMaxUnavailable`. Drains side by side count fewer pods than a
 * Deployment had, and end in any order. So the last Node that reaches its gate waits for the counts of all of them.
 * @param beforeGate - the other Nodes that have yet to reach their gate
 */
export function selectSharedRecords(
  own: DrainRecord,
  all: readonly DrainRecord[],
  beforeGate: ReadonlySet<string>,
): readonly DrainRecord[] {
  const others = all.filter(({ node }) => node !== own.node);
  const leftToOthers = toBaselines(others.filter(({ node }) => beforeGate.has(node)));
  const deployments = own.workloads.filter(isDeployment).map(workloadName);
  const awaited = new Set(deployments.filter((name) => !leftToOthers.has(name)));
  return [
    filterWorkloads(withoutRecovered(own, all), (entry) => !isDeployment(entry)),
    ...[own, ...others].map((record) => filterWorkloads(record, (entry) => awaited.has(workloadName(entry)))),
  ];
}

const filterWorkloads = (record: DrainRecord, keep: (entry: RecordedWorkload) => boolean): DrainRecord => ({
  ...record,
  workloads: record.workloads.filter(keep),
});
