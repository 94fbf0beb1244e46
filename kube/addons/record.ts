// Each add-on has a ConfigMap that lists what konverge installed, so that any control-plane node can check or remove it.

import { z } from 'zod';
import { concurrentProbe, type Probe, refused, sh, type Writer } from '../../lib/index.ts';
import { checkFormatVersion, formatVersions, konvergeVersion, memoize, named } from '../../lib/internal.ts';
import { probeKubectl } from '../api/kubectl.ts';
import { decodeRecord, formatRecordDeletion, recordIdentity, recordObject } from '../api/record.ts';
import type { KubeObject } from '../manifests/kube-object.ts';
import { applyObjects } from '../manifests/manifest-apply.ts';
import { adminConf } from '../paths.ts';
import type { PresetVersion } from './types.ts';

export interface AddonRecord {
  /** It came from the var `addons`, unlike a network plugin. */
  readonly listed?: boolean | undefined;
  readonly preset?: PresetVersion | undefined;
  readonly namespace?: string | undefined;
  /** The name of the Helm release, if the add-on is a chart. */
  readonly release?: string | undefined;
  /** The identities of the objects that are not part of a release. */
  readonly objects: readonly KubeObject[];
}

/** The records by the name of their add-on. */
export type AddonRecords = ReadonlyMap<string, AddonRecord>;

const label = 'konverge/addon';

/** Returns the identity of the ConfigMap that records an add-on. */
export const addonRecordIdentity = (name: string): KubeObject => recordIdentity(`addon-${name}`);

const rows = 'jsonpath={range .items[*]}{.metadata.labels.konverge/addon} {.data.record}{"\\n"}{end}';

const listRecords = sh`${probeKubectl()} -n kube-system get configmaps -l ${label} -o ${rows}`;

/** Reads the records of all add-ons, so that they share one kubectl process. Fails if the API does not respond. */
export const addonRecordsProbe: Probe<AddonRecords> = {
  script: concurrentProbe(named('addon-records', listRecords)),
  parse: (out) => parseRecords(out.toString('utf8')),
  assumed: new Map(),
};

/** For `--check` before the cluster exists. */
export const noRecordsProbe: Probe<AddonRecords> = { script: sh`:`, parse: () => new Map(), assumed: new Map() };

const parseRecords = memoize(
  (text: string): AddonRecords =>
    new Map(
      text.split('\n').flatMap((line) => {
        const [, name, json = ''] = /^(\S+) (.*)$/.exec(line) ?? [];
        return name === undefined ? [] : [[name, parseRecord(name, json)] as const];
      }),
    ),
);

const getRecordSchema = memoize(() =>
  z.object({
    listed: z.boolean().optional(),
    preset: z.object({ version: z.string(), checksums: z.array(z.string()) }).optional(),
    namespace: z.string().optional(),
    release: z.string().optional(),
    objects: z.array(
      z.object({
        apiVersion: z.string(),
        kind: z.string(),
        metadata: z.object({ name: z.string(), namespace: z.string().optional() }),
      }),
    ),
  }),
);

/** @throws Refused if the record is damaged, or was written in a newer format */
export function parseRecord(name: string, json: string): AddonRecord {
  const subject = `the record of add-on ${name}`;
  const newer = checkFormatVersion('addon', subject, json);
  if (newer !== undefined) throw refused(newer.message, { fix: newer.fix });
  return decodeRecord(getRecordSchema(undefined), json, {
    message: `${subject} is damaged`,
    fix: `run ${formatRecordDeletion(`addon-${name}`)}; the next site run writes it again`,
  });
}

export async function writeRecord(host: Writer, name: string, record: AddonRecord): Promise<void> {
  const value = { schema: formatVersions.addon, konverge: konvergeVersion, ...record };
  await applyObjects(host, `record of ${name}`, adminConf, [recordObject(`addon-${name}`, value, { [label]: name })]);
}
