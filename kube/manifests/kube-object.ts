import { z } from 'zod';
import { badInput } from '../../lib/core/errors.ts';
import { manifestDocuments } from './documents.ts';

/** The fields common to all Kubernetes objects (API conventions, "Objects"). */
export interface KubeObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string | undefined;
    readonly annotations?: Readonly<Record<string, string>> | undefined;
    readonly [field: string]: unknown;
  };
  readonly [field: string]: unknown;
}

const kubeObject = z.looseObject({
  apiVersion: z.string(),
  kind: z.string(),
  metadata: z.looseObject({
    name: z.string(),
    namespace: z.string().optional(),
    annotations: z.record(z.string(), z.string()).optional(),
  }),
});

/** Checks only the fields that name an object. */
export const namedObject = z.looseObject({
  apiVersion: z.string(),
  kind: z.string(),
  metadata: z.looseObject({ name: z.string() }),
});

const listSchema = z.looseObject({ kind: z.string().endsWith('List'), items: z.array(z.unknown()) });

/** Parses objects from multi-document YAML or from values. Flattens lists and skips empty documents. */
export function parseKubeObjects(documents: string | readonly unknown[]): readonly KubeObject[] {
  return (typeof documents === 'string' ? [...manifestDocuments(documents)] : documents).flatMap((document) => {
    if (document === null || document === undefined) return [];
    const parsedList = listSchema.safeParse(document);
    if (parsedList.success) return parseKubeObjects(parsedList.data.items);
    const parsedObject = kubeObject.safeParse(document);
    if (parsedObject.success) return parsedObject.data;
    throw badInput(`not a Kubernetes object: ${z.prettifyError(parsedObject.error)}`, {
      // The other fields may be those of a Secret.
      said: JSON.stringify(document, ['apiVersion', 'kind', 'metadata', 'name', 'namespace']).slice(0, 300),
      fix: 'set apiVersion, kind and metadata.name',
    });
  });
}

/** Returns a title such as `DaemonSet kube-system/calico-node`. */
export function describeObject({
  kind,
  metadata,
}: {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace?: string | undefined };
}): string {
  return `${kind} ${metadata.namespace === undefined ? '' : `${metadata.namespace}/`}${metadata.name}`;
}

/** Returns only the fields that name an object. */
export const identityOf = ({ apiVersion, kind, metadata: { name, namespace } }: KubeObject): KubeObject => ({
  apiVersion,
  kind,
  metadata: namespace === undefined ? { name } : { name, namespace },
});

export const kubeList = (items: readonly KubeObject[]): unknown => ({ apiVersion: 'v1', kind: 'List', items });

export const apiGroup = ({ apiVersion }: KubeObject): string =>
  apiVersion.includes('/') ? apiVersion.slice(0, apiVersion.indexOf('/')) : '';

const builtInGroups: ReadonlySet<string> = new Set(
  `apps batch autoscaling policy rbac.authorization.k8s.io networking.k8s.io storage.k8s.io apiextensions.k8s.io
  apiregistration.k8s.io admissionregistration.k8s.io scheduling.k8s.io coordination.k8s.io node.k8s.io discovery.k8s.io
  events.k8s.io certificates.k8s.io flowcontrol.apiserver.k8s.io`.split(/\s+/),
);

/** Returns true if every API server serves the kind. Other kinds need a CustomResourceDefinition first. */
export const isBuiltIn = (object: KubeObject): boolean =>
  apiGroup(object) === '' || builtInGroups.has(apiGroup(object));

/** Compares kind, group, name and namespace. The default namespace is `default`, and a cluster-scoped object ignores its namespace. */
export function isSameObject(desired: KubeObject, live: KubeObject): boolean {
  return (
    desired.kind === live.kind &&
    apiGroup(desired) === apiGroup(live) &&
    desired.metadata.name === live.metadata.name &&
    [undefined, desired.metadata.namespace ?? 'default'].includes(live.metadata.namespace)
  );
}

/** Identifies an object, whatever its API version. `namespace` applies if it names none. */
export const objectKey = (object: KubeObject, namespace = 'default'): string =>
  [apiGroup(object), object.kind, object.metadata.namespace || namespace, object.metadata.name].join('/');

/** Equal for the objects of one kind and name in all namespaces. */
export const keyWithoutNamespace = (object: KubeObject): string =>
  objectKey({ ...object, metadata: { name: object.metadata.name } });

/** Returns the objects of `objects` that `others` lacks. */
export function subtractObjects(
  objects: readonly KubeObject[],
  others: readonly KubeObject[],
  namespace?: string,
): readonly KubeObject[] {
  const keys = new Set(others.map((object) => objectKey(object, namespace)));
  return objects.filter((object) => !keys.has(objectKey(object, namespace)));
}

/** Stands for a CRD of which only the name is known. */
export const crdReference = (name: string): KubeObject => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name },
});

/** Whether it is a Deployment, DaemonSet or StatefulSet. */
export const isWorkload = ({ apiVersion, kind }: KubeObject): boolean =>
  apiVersion === 'apps/v1' && ['Deployment', 'DaemonSet', 'StatefulSet'].includes(kind);

export const isSecretObject = ({ apiVersion, kind }: KubeObject): boolean => apiVersion === 'v1' && kind === 'Secret';

export function asRecord(value: unknown): Readonly<Record<string, unknown>> {
  return isRecord(value) ? value : {};
}

export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
