import type { z } from 'zod';
import { type Probe, refused, type Script, sh } from '../../lib/index.ts';
import { named } from '../../lib/internal.ts';
import { type ApiServer, defineKubectl, serverSideApply } from './kubectl.ts';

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

/** Defines the record in the ConfigMap kube-system/konverge-NAME. The schema is built when it is first needed. */
export function clusterRecord<T>(name: string, schema: () => z.ZodType<T>): ClusterRecord<T> {
  const metadata = { namespace: 'kube-system', name: `konverge-${name}` };
  const print = sh`k -n kube-system get configmap ${metadata.name} --ignore-not-found -o 'jsonpath={.data.record}'`;
  function parse(text: string): T | undefined {
    if (text.trim() === '') return undefined;
    try {
      return schema().parse(JSON.parse(text));
    } catch (cause) {
      throw refused(`the ConfigMap kube-system/${metadata.name} is damaged, or comes from a later konverge`, {
        cause,
        fix: `update konverge, or run \`kubectl -n kube-system delete configmap ${metadata.name}\``,
      });
    }
  }
  return {
    print,
    write(value) {
      const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { record: JSON.stringify(value) } };
      return sh`printf %s ${JSON.stringify(object)} | k ${serverSideApply()}`;
    },
    remove: sh`k -n kube-system delete configmap ${metadata.name} --ignore-not-found`,
    parse,
    probe: (api) => ({
      script: sh`${defineKubectl(api)}
${print}`,
      parse: (out) => parse(out.toString('utf8')),
    }),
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
