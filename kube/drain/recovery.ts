// Waits until the workloads of drained Nodes have their recorded counts again.

import type { Context, HostHandle } from '../../lib/index.ts';
import { type HostFinding, pollUntil, refusedForFindings } from '../../lib/internal.ts';
import type { ApiServer } from '../api/kubectl.ts';
import { readsProbe } from '../api/request.ts';
import { getDrains } from './availability.ts';
import { isBuiltIn, parsePods, workloadName, workloadNameOf } from './pods.ts';
import { type DrainRecord, discardCommand, isRecent, recordsDeleted, recordsProbe } from './records.ts';
import {
  type ClusterReader,
  explainShortfall,
  findShortfalls,
  readReplicas,
  type Shortfall,
  toBaselines,
} from './replicas.ts';

/** Limits the size of a response. */
const workloadsPerRead = 50;

/** Returns the workloads that have not recovered after `seconds`. */
export async function awaitRecovery(
  via: HostHandle,
  api: ApiServer,
  records: readonly DrainRecord[],
  seconds: number,
): Promise<readonly Shortfall[]> {
  const reader = { read: via.read, api };
  const baselines = toBaselines(records);
  let pending = [...baselines.values()].map(({ workload }) => workload);
  async function observe(): Promise<readonly Shortfall[]> {
    const found: Shortfall[] = [];
    for (let i = 0; i < pending.length; i += workloadsPerRead) {
      const current = await readReplicas(reader, pending.slice(i, i + workloadsPerRead));
      for (const shortfall of findShortfalls(current, baselines))
        if (!(await isFailingElsewhere(reader, shortfall))) found.push(shortfall);
    }
    pending = found.map(({ workload }) => workload);
    return found;
  }
  return pollUntil(observe, { host: via.host.name, isDone: (found) => found.length === 0, seconds, every: 2 });
}

/** Whether this is a DaemonSet that is Ready on all drained Nodes. Another Node may have failed during the run. */
async function isFailingElsewhere({ read, api }: ClusterReader, { workload, nodes }: Shortfall): Promise<boolean> {
  if (workload.kind !== 'DaemonSet') return false;
  const path = `/api/v1/namespaces/${workload.namespace}/pods`;
  const pods = await read(readsProbe('daemon-pods', api, [path], ([list]) => parsePods(list)));
  const ready = pods.filter((pod) => pod.isReady && workloadNameOf(pod) === workloadName(workload));
  return nodes.every((node) => ready.some((pod) => pod.node === node));
}

/**
 * Checks the workloads that this run, or an interrupted one, has evicted. Then it deletes the records.
 * @throws Refused with a finding for each workload that has not recovered
 */
export async function verifyRecovery(
  { note }: Context,
  via: HostHandle,
  api: ApiServer,
  { seconds, workloadSeconds = 0 }: { readonly seconds: number; readonly workloadSeconds?: number | undefined },
): Promise<void> {
  const stored = await via.read(recordsProbe(api));
  const drains = getDrains();
  const records = drains.isLoaded ? [...drains.records.values()] : stored.filter(isRecent);
  const findings: HostFinding[] = [];
  for (const shortfall of await awaitRecovery(via, api, records, Math.max(seconds, workloadSeconds))) {
    const message = await explainShortfall({ read: via.read, api }, shortfall);
    const fix = `check its pods with \`kubectl -n ${shortfall.workload.namespace} describe pods\`, and run again. If they are only slow to start, raise drain.workloadSeconds; to accept the lower count, run ${discardCommand}`;
    if (isBuiltIn(shortfall.workload) || workloadSeconds > 0) findings.push({ message, fix });
    else note(message, { id: 'workload-not-recovered' });
  }
  if (findings.length > 0) throw refusedForFindings(findings);
  if (stored.length > 0) await via.ensure(recordsDeleted(api));
}
