// Waits until the workloads of drained Nodes have their recorded counts again.

import type { Context, HostHandle } from '../../lib/index.ts';
import { type HostFinding, refusedForFindings } from '../../lib/internal.ts';
import type { ApiServer } from '../api/kubectl.ts';
import { acceptLowerCount, explainShortfall, listRecords } from './availability.ts';
import { type Baselines, toBaselines } from './baselines.ts';
import { isDaemonSet, workloadName, workloadNameOf } from './pods.ts';
import { type DrainRecord, discardCommand, recordsDeleted, recordsProbe } from './records.ts';
import { type ClusterReader, type Replicas, readPods, readReplicas } from './replicas.ts';
import { repeatRounds } from './rounds.ts';
import type { DrainRules, Shortfall } from './rules.ts';

/** Limits the size of a response. */
const workloadsPerRead = 50;

interface Recovery extends DrainRules {
  readonly note?: Context['note'] | undefined;
  /** The host whose role waits. */
  readonly waitingHost: string;
}

/** Returns the workloads that stop the run, with the cause in their message. Other drains may change the records meanwhile. */
export async function awaitRecovery(
  via: HostHandle,
  api: ApiServer,
  getRecords: () => readonly DrainRecord[],
  { note, waitingHost, ...rules }: Recovery,
): Promise<readonly Shortfall[]> {
  const reader = { read: via.read, api };
  let pending = [...toBaselines(getRecords()).values()]
    .map(({ workload }) => workload)
    .toSorted((a, b) => a.namespace.localeCompare(b.namespace) || a.name.localeCompare(b.name));

  const options = {
    host: via.host.name,
    every: 2,
    report: { host: waitingHost, until: 'the workloads have recovered' },
  };
  const { shortfalls, accepted } = await repeatRounds(options, rules, async (decide) => {
    const current: Replicas[] = [];
    for (let i = 0; i < pending.length; i += workloadsPerRead)
      current.push(...(await readReplicas(reader, pending.slice(i, i + workloadsPerRead))));
    const baselines = toBaselines(getRecords());
    const replicas: Replicas[] = [];
    for (const each of current) if (!(await isFailingElsewhere(reader, each, baselines))) replicas.push(each);
    const decision = decide({ stage: 'recover', replicas, baselines });
    pending = [...decision.shortfalls, ...decision.accepted].map(({ workload }) => workload);
    return decision;
  });

  for (const shortfall of accepted) {
    if (shortfall.mayBeScaledDown) acceptLowerCount(note, shortfall);
    else note?.(await explainShortfall(reader, shortfall), { id: 'workload-not-recovered' });
  }

  const explained: Shortfall[] = [];
  for (const shortfall of shortfalls)
    explained.push({ ...shortfall, message: await explainShortfall(reader, shortfall) });
  return explained;
}

/** Whether this is a DaemonSet that lacks pods, but is Ready on all drained Nodes. Another Node may have failed. */
async function isFailingElsewhere(reader: ClusterReader, replicas: Replicas, baselines: Baselines): Promise<boolean> {
  const { workload } = replicas;
  const baseline = baselines.get(workloadName(workload));
  if (!isDaemonSet(workload) || baseline === undefined || replicas.ready >= baseline.ready) return false;
  const { nodes } = baseline;
  const selector = nodes.length === 1 ? `?fieldSelector=spec.nodeName=${nodes[0]}` : '';
  const pods = await readPods(reader, `/api/v1/namespaces/${workload.namespace}/pods${selector}`);
  const ready = pods.filter((pod) => pod.isReady && workloadNameOf(pod) === workloadName(workload));
  return nodes.every((node) => ready.some((pod) => pod.node === node));
}

/**
 * Checks the workloads that this run, or an interrupted one, has evicted. Then it deletes the records.
 * @throws Refused with a finding for each workload that has not recovered
 */
export async function verifyRecovery(
  { host, note }: Context,
  via: HostHandle,
  api: ApiServer,
  rules: DrainRules,
): Promise<void> {
  const stored = await via.read(recordsProbe(api));
  const records = listRecords(stored);
  const shortfalls = await awaitRecovery(via, api, () => records, { ...rules, note, waitingHost: host.name });
  const findings = shortfalls.map(
    ({ workload, message }): HostFinding => ({
      message,
      fix: `check its pods with \`kubectl -n ${workload.namespace} describe pods\`, and run again. If they are only slow to start, raise drain.workloadSeconds; to accept the lower count, run ${discardCommand}`,
    }),
  );
  if (findings.length > 0) throw refusedForFindings(findings);
  if (stored.length > 0) await via.ensure(recordsDeleted(api));
}
