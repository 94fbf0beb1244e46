import { getAtPath } from '../../lib/core/objects.ts';
import { manifestDocuments } from '../manifests/documents.ts';
import { apiGroup, asRecord, isRecord, type KubeObject } from '../manifests/kube-object.ts';
import { bodyIfFound, encodeSegment, listAt, type Responses, stringAt } from './api.ts';

/** Parses what a chart rendered. Unlike a user's manifest, it may have null fields and documents that are no objects. */
export const parseRendered = (text: string): readonly KubeObject[] =>
  [...manifestDocuments(text)].map(withoutNulls).flatMap(toObjects);

function toObjects(document: unknown): readonly KubeObject[] {
  if (stringAt(document, 'kind')?.endsWith('List') && listAt(document, 'items').length > 0)
    return listAt(document, 'items').flatMap(toObjects);
  return isKubeObject(document) ? [document] : [];
}

export const isKubeObject = (value: unknown): value is KubeObject =>
  [['apiVersion'], ['kind'], ['metadata', 'name']].every((path) => stringAt(value, ...path) !== undefined);

function withoutNulls(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutNulls);
  if (!isRecord(value)) return value;
  return Object.fromEntries(
    Object.entries(value).flatMap(([key, inner]) => (inner === null ? [] : [[key, withoutNulls(inner)]])),
  );
}

/** The options that allow the deletion of objects that hold data. */
export type DeleteOption = 'deleteCrds' | 'deleteVolumes' | 'deleteNamespaces';

const deleteOptions: ReadonlyMap<string, DeleteOption> = new Map([
  ['apiextensions.k8s.io/CustomResourceDefinition', 'deleteCrds'],
  ['/PersistentVolumeClaim', 'deleteVolumes'],
  ['/PersistentVolume', 'deleteVolumes'],
  ['/Namespace', 'deleteNamespaces'],
]);

export const deleteOptionOf = (object: KubeObject): DeleteOption | undefined =>
  deleteOptions.get(`${apiGroup(object)}/${object.kind}`);

export const holdsData = (object: KubeObject): boolean => deleteOptionOf(object) !== undefined;

/** Helm does not delete an object with this annotation. */
export const keepAnnotation = { 'helm.sh/resource-policy': 'keep' } as const;

export const isKept = (object: KubeObject): boolean =>
  holdsData(object) || object.metadata.annotations?.['helm.sh/resource-policy'] === 'keep';

export const withMetadata = (
  object: KubeObject,
  annotations: Readonly<Record<string, string>>,
  labels: Readonly<Record<string, string>> = {},
): KubeObject => ({
  ...object,
  metadata: {
    ...object.metadata,
    annotations: { ...object.metadata.annotations, ...annotations },
    labels: { ...asRecord(object.metadata['labels']), ...labels },
  },
});

export const isCrd = (object: KubeObject): boolean => deleteOptionOf(object) === 'deleteCrds';

export const discoveryPath = ({ apiVersion }: KubeObject): string =>
  `${apiVersion.includes('/') ? '/apis' : '/api'}/${apiVersion.split('/').map(encodeSegment).join('/')}`;

/** Returns the path of an object. A kind that the server does not have gets a path that yields 404. */
export function objectPath(object: KubeObject, namespace: string, discovery: Responses): string {
  const base = discoveryPath(object);
  const resource = listAt(bodyIfFound(discovery, base), 'resources').find(
    (item) => stringAt(item, 'kind') === object.kind && stringAt(item, 'name')?.includes('/') === false,
  );
  const plural = stringAt(resource, 'name') ?? `${object.kind.toLowerCase()}s`;
  const scope = getAtPath(resource, ['namespaced']) ? ['namespaces', object.metadata.namespace || namespace] : [];
  return [base, ...[...scope, plural, object.metadata.name].map(encodeSegment)].join('/');
}

/** Returns JSON that Go's YAML parser reads unchanged, on one line. */
export const toYamlLine = (value: unknown): string =>
  JSON.stringify(value).replaceAll(
    /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );

export const toManifest = (objects: readonly KubeObject[]): string =>
  objects.map((object) => `---\n${toYamlLine(object)}\n`).join('');
