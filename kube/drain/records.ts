// Before a drain evicts anything, it records the Ready counts of the Node's workloads. Each Node has a ConfigMap, which
// outlives a killed run and the removal of that Node.

import { z } from 'zod';
import { type AnyResource, type Probe, sh, type Writer } from '../../lib/index.ts';
import { type ApiServer, defineKubectl, serverSideApply } from '../api/kubectl.ts';
import { decodeRecord, recordObject } from '../api/record.ts';
import { readsProbe } from '../api/request.ts';

const recordSchema = z.object({
  version: z.literal(1),
  node: z.string(),
  at: z.iso.datetime(),
  /** The run does not uncordon the Node, so pods cannot return to it. */
  staysCordoned: z.boolean(),
  workloads: z.array(
    z.object({
      apiVersion: z.string(),
      kind: z.string(),
      namespace: z.string(),
      name: z.string(),
      /** The Ready pods in the cluster. */
      ready: z.number(),
      /** Those of them that the drain evicts. */
      evicted: z.number(),
      /** Whether some were outside the Node and its batch. */
      isSpread: z.boolean(),
    }),
  ),
});

export type DrainRecord = z.output<typeof recordSchema>;
export type RecordedWorkload = DrainRecord['workloads'][number];

const label = 'konverge/drain';
const deletion = ['-n', 'kube-system', 'delete', 'configmaps', '-l', label];

/** The command that discards all records, for the fix of an error. */
export const discardCommand = `\`kubectl ${deletion.join(' ')}\``;

const damage = {
  message: 'the record of an earlier drain is damaged, or comes from a later konverge',
  fix: `update konverge, or run ${discardCommand}`,
};

const listSchema = z.object({
  items: z.array(z.object({ data: z.object({ record: z.string().optional() }).optional() })),
});

export const recordsProbe = (api: ApiServer): Probe<readonly DrainRecord[]> =>
  readsProbe('drain-records', api, [`/api/v1/namespaces/kube-system/configmaps?labelSelector=${label}`], ([list]) =>
    listSchema.parse(list).items.map(({ data }) => decodeRecord(recordSchema, data?.record ?? '', damage)),
  );

/** After a day, a missing replica is no longer the result of that drain. */
export const isRecent = ({ at }: DrainRecord): boolean => Date.now() - Date.parse(at) < 86_400_000;

/** Returns the API server's reason if it has refused the record. */
export async function writeRecord(host: Writer, api: ApiServer, record: DrainRecord): Promise<string | undefined> {
  const script = sh`${defineKubectl(api)}
k ${serverSideApply()} --validate=false`;
  const stdin = JSON.stringify(recordObject(`drain-${record.node}`, record, { [label]: 'true' }));
  const what = `record the workloads of ${record.node}`;
  const { code, stderr } = await host.run(script, { stdin, what, okCodes: [0, 1] });
  return code === 0 ? undefined : stderr.toString('utf8').trim();
}

export function recordsDeleted(api: ApiServer): AnyResource {
  const script = sh`${defineKubectl(api, 300)}
k ${deletion} --wait=false`;
  return {
    kind: 'drain',
    id: 'records',
    effect: 'temporary',
    probe: recordsProbe(api),
    diff: (records: readonly DrainRecord[]) => records.map(({ node }) => ({ path: 'record', from: node })),
    apply: (host) => host.run(script, { what: 'delete the records of the drains' }),
  };
}
