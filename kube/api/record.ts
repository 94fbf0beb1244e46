import type { z } from 'zod';
import { type Diagnostic, type Probe, refused, type Script, sh } from '../../lib/index.ts';
import { named } from '../../lib/internal.ts';
import type { KubeObject } from '../manifests/kube-object.ts';
import { type ApiServer, apiProbe, serverSideApply } from './kubectl.ts';

/** State that konverge keeps in the cluster, in a ConfigMap of its own: kubeadm replaces its objects with their annotations. */
export interface ClusterRecord<T> {
  /** These scripts need `defineKubectl`. */
  readonly print: Script;
  readonly write: (value: T) => Script;
  readonly remove: Script;
  /** Returns undefined if there is no record. @throws Refused if it is damaged */
  readonly parse: (text: string) => T | undefined;
  readonly probe: (api: ApiServer) => Probe<T | undefined>;
}

/** Returns the identity of the ConfigMap that holds a record. */
export const recordIdentity = (name: string): KubeObject => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { namespace: 'kube-system', name: `konverge-${name}` },
});

/** Returns the ConfigMap that stores a value. */
export function recordObject(name: string, value: unknown, labels?: Readonly<Record<string, string>>): KubeObject {
  const identity = recordIdentity(name);
  return { ...identity, metadata: { ...identity.metadata, labels }, data: { record: JSON.stringify(value) } };
}

/** Returns the command that discards a record, for the fix of an error. */
export const formatRecordDeletion = (name: string): string =>
  `\`kubectl -n kube-system delete configmap ${recordIdentity(name).metadata.name}\``;

/** Parses the stored text of a record. @throws Refused with `damage` if it does not match the schema */
export function decodeRecord<T>(schema: z.ZodType<T>, text: string, damage: Diagnostic): T {
  try {
    return schema.parse(JSON.parse(text));
  } catch (cause) {
    throw refused(damage.message, { cause, fix: damage.fix });
  }
}

/** Defines the record in the ConfigMap kube-system/konverge-NAME. The schema is built when it is first needed. */
export function clusterRecord<T>(name: string, schema: () => z.ZodType<T>): ClusterRecord<T> {
  const { metadata } = recordIdentity(name);
  const print = sh`k -n kube-system get configmap ${metadata.name} --ignore-not-found -o 'jsonpath={.data.record}'`;
  const damage = {
    message: `the ConfigMap kube-system/${metadata.name} is damaged, or comes from a later konverge`,
    fix: `update konverge, or run ${formatRecordDeletion(name)}`,
  };
  const parse = (text: string): T | undefined =>
    text.trim() === '' ? undefined : decodeRecord(schema(), text, damage);
  return {
    print,
    write: (value) => sh`printf %s ${JSON.stringify(recordObject(name, value))} | k ${serverSideApply()}`,
    remove: sh`k -n kube-system delete configmap ${metadata.name} --ignore-not-found`,
    parse,
    probe: (api) => apiProbe(`record-${name}`, api, print, parse),
  };
}

/** Tests for a file without starting a program, so that an unused feature costs almost nothing. */
export const fileExistsProbe = (path: string): Probe<boolean> => ({
  script: sh`[ ! -e ${path} ] || echo yes`,
  parse: (out) => out.length > 0,
  assumed: false,
});

/** Reads a file. The result is empty if it is missing. */
export const fileContentProbe = (path: string): Probe<Buffer> => ({
  script: named('file-content', sh`[ ! -f ${path} ] || cat ${path}`),
  parse: (out) => out,
});

export const fileTextProbe = (path: string): Probe<string> => ({
  script: fileContentProbe(path).script,
  parse: String,
});
