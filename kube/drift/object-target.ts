// Decides which fields of kubeadm's objects are compared, and which belong to others.

import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import type { Change } from '../../lib/index.ts';
import { getAtPath } from '../../lib/internal.ts';
import { shareCertificate } from '../certificates/authorities.ts';
import { parseFirstDocument } from '../control-plane/other-static-pods.ts';
import type { ClusterSettings } from '../kubeadm/settings.ts';
import { compareObjects } from '../manifests/kube-compare.ts';
import { asRecord, isRecord, isWorkload, type KubeObject } from '../manifests/kube-object.ts';

export type DnsSettings = Pick<ClusterSettings, 'corednsResources' | 'corednsOnePerNode'>;

type Fields = Readonly<Record<string, unknown>>;

const recordAt = (value: unknown, ...path: readonly string[]): Fields => asRecord(getAtPath(value, path));

function listAt(value: unknown, ...path: readonly string[]): readonly Fields[] {
  const list = getAtPath(value, path);
  return Array.isArray(list) ? list.map(asRecord) : [];
}

/** Returns the object to create, or the one that replaces `live`. That keeps the fields which are not kubeadm's to decide. */
export function buildTarget(rendered: KubeObject, live: KubeObject | undefined, settings: DnsSettings): KubeObject {
  const { status: _status, ...object } = rendered;
  const { name, namespace, annotations, finalizers, ownerReferences } = (live ?? rendered).metadata;
  const labels = { ...recordAt(live, 'metadata', 'labels'), ...recordAt(rendered, 'metadata', 'labels') };
  const target = { ...object, metadata: { name, namespace, labels, annotations, finalizers, ownerReferences } };
  if (live === undefined) return target;
  if (rendered.kind === 'ConfigMap')
    return { ...target, binaryData: live['binaryData'], data: buildData(rendered, live) };
  if (rendered.kind === 'ServiceAccount')
    return { ...target, secrets: live['secrets'], imagePullSecrets: live['imagePullSecrets'] };
  return isWorkload(rendered) ? { ...target, spec: buildWorkloadSpec(rendered, live, settings) } : target;
}

/** Only kubeconfigs and missing entries are restored here. The other entries have roles of their own. */
function buildData(rendered: KubeObject, live: KubeObject): Fields {
  const current = recordAt(live, 'data');
  const restored = Object.entries(recordAt(rendered, 'data')).filter(
    ([key, text]) => !current[key] || (key.startsWith('kubeconfig') && !isSameKubeconfig(current[key], text)),
  );
  return { ...current, ...Object.fromEntries(restored) };
}

/** Ignores the layout, and the issuers that follow a CA. */
function isSameKubeconfig(current: unknown, desired: unknown): boolean {
  function summarize(text: unknown): { readonly ca: string; readonly fields: unknown } {
    const config = parseFirstDocument(String(text));
    const { 'certificate-authority-data': ca, ...cluster } = recordAt(listAt(config, 'clusters')[0], 'cluster');
    return {
      ca: typeof ca === 'string' ? Buffer.from(ca, 'base64').toString('utf8') : '',
      fields: [cluster, listAt(config, 'users'), listAt(config, 'contexts'), getAtPath(config, ['current-context'])],
    };
  }
  const [a, b] = [summarize(current), summarize(desired)];
  return isDeepStrictEqual(a.fields, b.fields) && (a.ca === b.ca || shareCertificate(a.ca, b.ca));
}

/** kubeadm copies these from the environment in which it happens to run. */
const isProxyVariable = ({ name }: Fields): boolean => /_proxy$/i.test(String(name));

function buildWorkloadSpec(rendered: KubeObject, live: KubeObject, settings: DnsSettings): Fields {
  const [spec, liveSpec] = [recordAt(rendered, 'spec'), recordAt(live, 'spec')];
  const [pod, livePod] = [recordAt(spec, 'template', 'spec'), recordAt(liveSpec, 'template', 'spec')];
  const liveMetadata = recordAt(liveSpec, 'template', 'metadata');
  const labels = { ...recordAt(liveMetadata, 'labels'), ...recordAt(spec, 'template', 'metadata', 'labels') };
  // The role coredns applies the resources and the required anti-affinity of the vars.
  const { corednsResources, corednsOnePerNode }: DnsSettings = rendered.metadata.name === 'coredns' ? settings : {};
  const containers = listAt(pod, 'containers').map((container) => {
    const current = listAt(livePod, 'containers').find(({ name }) => name === container['name']);
    const env = [
      ...listAt(container, 'env').filter((variable) => !isProxyVariable(variable)),
      ...listAt(current, 'env').filter(isProxyVariable),
    ];
    return { ...container, env, ...(corednsResources && current && { resources: current['resources'] }) };
  });
  const required = 'requiredDuringSchedulingIgnoredDuringExecution';
  const podAntiAffinity = {
    ...recordAt(pod, 'affinity', 'podAntiAffinity'),
    [required]: getAtPath(livePod, ['affinity', 'podAntiAffinity', required]),
  };
  return {
    ...spec,
    // An autoscaler or the operator chooses the number, but 0 turns DNS off.
    replicas: liveSpec['replicas'] || spec['replicas'],
    template: {
      metadata: { labels, annotations: liveMetadata['annotations'] },
      spec: { ...pod, containers, ...(corednsOnePerNode === true && { affinity: { podAntiAffinity } }) },
    },
  };
}

const managedFields = z
  .array(z.object({ manager: z.string(), operation: z.string(), fieldsV1: z.record(z.string(), z.unknown()) }))
  .catch([]);

const foreignFields = new Set(['f:metadata', 'f:status', 'f:replicas']);

const hasComparedField = (fields: Fields): boolean =>
  Object.entries(fields).some(([key, inner]) =>
    key === 'f:spec' || key === 'f:template' ? hasComparedField(asRecord(inner)) : !foreignFields.has(key),
  );

/** Lists who has written to the object, other than to annotate, scale or restart it. */
const listWriters = ({ metadata }: KubeObject): z.output<typeof managedFields> =>
  managedFields.parse(metadata['managedFields']).filter(({ fieldsV1 }) => hasComparedField(fieldsV1));

/** Whether a Helm release, a `manifest` or a GitOps controller declares the object, and would undo a repair. */
export const isDeclaredElsewhere = (live: KubeObject): boolean =>
  live.metadata.annotations?.['meta.helm.sh/release-name'] !== undefined ||
  listWriters(live).some(({ manager, operation }) => operation === 'Apply' && manager !== 'kubectl');

/** Whether the object may have fields that are neither kubeadm's nor defaults. Only the API server can tell them apart. */
export function mayHaveAddedFields(live: KubeObject): boolean {
  if (live.kind === 'ConfigMap') return false;
  return listWriters(live).some(({ manager }) => manager !== 'kubeadm');
}

/** Lists the fields of `target` that differ, and with `defaulted`, its result of a dry run, also the added ones. */
export function listObjectChanges(live: KubeObject, target: KubeObject, defaulted?: KubeObject): readonly Change[] {
  if (defaulted === undefined)
    return compareObjects(target, live).map(({ path, from, to }) => toChange(path, from, to));
  const content = (object: KubeObject): Fields => ({
    ...object,
    status: undefined,
    metadata: { labels: object.metadata['labels'] },
  });
  return compareValues('', content(live), content(defaulted));
}

function compareValues(path: string, from: unknown, to: unknown): readonly Change[] {
  if (isDeepStrictEqual(from, to)) return [];
  if (Array.isArray(from) && Array.isArray(to))
    return (from.length > to.length ? from : to).flatMap((_, i) => compareValues(`${path}[${i}]`, from[i], to[i]));
  if (!isRecord(from) || !isRecord(to)) return [toChange(path, from, to)];
  return Object.keys({ ...from, ...to }).flatMap((key) =>
    compareValues(path === '' ? key : `${path}.${key}`, from[key], to[key]),
  );
}

/** The value of a variable may be a password, so only its name is shown. */
function toChange(path: string, from: unknown, to: unknown): Change {
  if (typeof from === 'string' && typeof to === 'string' && to.includes('\n'))
    return { path, text: { before: from, after: to } };
  if (/\.env\[[^\]]*\]\.value$/.test(path)) return { path };
  function hideValues(this: Fields, key: string, value: unknown): unknown {
    return key === 'value' && 'name' in this ? undefined : value;
  }
  const format = (value: unknown): string | undefined =>
    value === undefined || typeof value === 'string' ? value : JSON.stringify(value, hideValues);
  return { path, from: format(from), to: format(to) };
}
