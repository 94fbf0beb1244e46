// The wait and the pause after a drained node. The drain marks the Node, so that a repeated run stops there too.

import { type AnyResource, type Context, type HostHandle, lines, refused, type Script, sh } from '../../lib/index.ts';
import { pause } from '../../lib/internal.ts';
import { type ApiServer, apiProbe, defineKubectl } from '../api/kubectl.ts';
import { printNodeIfExists } from '../api/nodes.ts';
import { auxiliaryStep } from '../one-shot.ts';
import { getDrains, listRecords } from './availability.ts';
import { selectSharedRecords, withoutRecovered } from './baselines.ts';
import type { Drain } from './options.ts';
import { type DrainRecord, recordsProbe } from './records.ts';
import { awaitRecovery } from './recovery.ts';

const annotation = 'konverge/evicted';

const printMark = (node: string): Script =>
  printNodeIfExists(node, { output: `jsonpath={.metadata.annotations.${annotation}}` });

export async function markForGate({ host, node, api, useMaxUnavailable, workloadSeconds }: Drain): Promise<void> {
  const script = sh`[ -n "$(${printMark(node)})" ] || k annotate node ${node} --overwrite ${`${annotation}=-`}`;
  await host.run(lines(defineKubectl(api), script), { what: `mark ${node} as drained` });
  if (useMaxUnavailable && workloadSeconds > 0) getDrains().beforeGate.add(node);
}

/** Until 0.15, the mark listed workloads that needed all their replicas, as in `- shop/StatefulSet/db`. */
function parseMark(node: string, mark: string): DrainRecord {
  const needsAll = { ready: Number.POSITIVE_INFINITY, evicted: 0, isSpread: false };
  const workloads = [...mark.matchAll(/(\S+)\/(\w+)\/(\S+)/g)].map(([, namespace = '', kind = '', name = '']) => ({
    apiVersion: 'apps/v1',
    kind,
    namespace,
    name,
    ...needsAll,
  }));
  return { version: 1, node, at: '', staysCordoned: false, workloads };
}

interface Gate {
  readonly pauseSeconds?: number | undefined;
  readonly workloadSeconds: number;
  readonly useMaxUnavailable?: boolean | undefined;
  readonly note?: Context['note'];
}

export const hasGate = ({ pauseSeconds = 0, workloadSeconds }: Gate): boolean => pauseSeconds + workloadSeconds > 0;

/** If the Node is marked, waits for its workloads and pauses. Call it after the uncordon. @throws Refused on timeout */
export async function passGate(
  via: HostHandle,
  api: ApiServer,
  node: string,
  { pauseSeconds = 0, workloadSeconds, useMaxUnavailable, note }: Gate,
): Promise<void> {
  const { records, beforeGate } = getDrains();
  beforeGate.delete(node);
  const mark = await via.read(apiProbe('drain-mark', api, printMark(node), String));
  if (mark === '') return;

  if (workloadSeconds > 0) {
    const stored = records.has(node) ? [] : await via.read(recordsProbe(api));
    // The next Node of the batch may take a replica as soon as it is back. The gate of that Node then waits for it.
    const selectRecords = (): readonly DrainRecord[] => {
      const own = records.get(node) ?? stored.find((record) => record.node === node);
      if (own === undefined) return [];
      if (!useMaxUnavailable) return [withoutRecovered(own, records.values())];
      return selectSharedRecords(own, listRecords(stored), beforeGate);
    };
    const getRecords = (): readonly DrainRecord[] => [parseMark(node, mark), ...selectRecords()];

    const recovery = { seconds: 0, workloadSeconds, note, waitingHost: node };
    const shortfalls = await awaitRecovery(via, api, getRecords, recovery);
    const fix = 'repair that workload and run again, or continue without it with -e drain.workloadSeconds=0';
    if (shortfalls.length > 0) throw refused(shortfalls.map(({ message }) => message).join('; '), { fix });
  }

  await via.ensure(unmarkedAfterPause(node, api, pauseSeconds));
}

/** The controller pauses, because other Nodes need the shell of the control-plane node meanwhile. */
function unmarkedAfterPause(node: string, api: ApiServer, seconds: number): AnyResource {
  const step = auxiliaryStep('temporary', `gate after ${node}`, async (host) => {
    const what = seconds > 0 ? `pause for ${seconds} s` : 'continue';
    if (seconds > 0) await host.run(sh`echo ${what}`, { what });
    await pause(seconds);
    await host.run(lines(defineKubectl(api), sh`k annotate node ${node} ${`${annotation}-`}`), { what });
  });
  return { ...step, concurrent: true };
}
