import { hash } from 'node:crypto';
import { getAtPath, getOwn } from '../../lib/core/objects.ts';
import { compareObjects, type FieldDifference } from '../manifests/kube-compare.ts';
import { asRecord, crdReference, describeObject, isRecord, type KubeObject } from '../manifests/kube-object.ts';
import { normalizeObject } from '../manifests/manifest-apply.ts';
import { listAt, type Responses, stringAt } from './api.ts';
import { namesOwner } from './crd-owner.ts';
import { isKubeObject, withMetadata } from './objects.ts';
import type { ReleaseRef, RevisionRecord, StoredRelease } from './storage.ts';

/** An object of a deployed release. */
export interface TrackedObject {
  readonly desired: KubeObject;
  /** Only the name of a CRD of a subchart is known. */
  readonly origin: 'template' | 'crds' | 'subchart';
  /** Undefined if it does not exist, or cannot be read. */
  readonly live: KubeObject | undefined;
  readonly isMissing: boolean;
}

/** An object that is missing or was changed. `desired` lacks the fields that others own. */
export interface Drift extends TrackedObject {
  readonly differences: readonly FieldDifference[];
}

/** Pairs the objects of a release with the responses to the paths of its record. */
export function trackObjects(
  ref: ReleaseRef,
  release: StoredRelease,
  { paths, crds }: Pick<RevisionRecord, 'paths' | 'crds'>,
  responses: Responses,
): readonly TrackedObject[] {
  const templated = release.objects.map((object) => ({
    desired: asDeployed(object, ref),
    origin: 'template' as const,
  }));
  const definitions = crds.map((name) => {
    const crd = release.crds.findLast(({ metadata }) => metadata.name === name);
    return { desired: crd ?? crdReference(name), origin: crd ? ('crds' as const) : ('subchart' as const) };
  });
  return [...templated, ...definitions].map((object, i) => {
    const response = responses.get(paths[i + 1] ?? '');
    const live = isKubeObject(response?.body) ? response.body : undefined;
    const isTakenOver = object.origin === 'crds' && live !== undefined && namesOwner(ref, live) === false;
    const desired = isTakenOver ? crdReference(live.metadata.name) : object.desired;
    // Other errors, such as that of a conversion webhook that is down, must not prevent the repair of other objects.
    return { ...object, desired, live, isMissing: response?.status === 404 };
  });
}

const ownerAnnotations = ({ name, namespace }: ReleaseRef): Readonly<Record<string, string>> => ({
  'meta.helm.sh/release-name': name,
  'meta.helm.sh/release-namespace': namespace,
});

export const isOwnedBy = (ref: ReleaseRef, { metadata }: KubeObject): boolean =>
  Object.entries(ownerAnnotations(ref)).every(([key, value]) => metadata.annotations?.[key] === value);

/** Adds what helm adds to each object. */
const asDeployed = (object: KubeObject, ref: ReleaseRef): KubeObject =>
  withMetadata(object, ownerAnnotations(ref), { 'app.kubernetes.io/managed-by': 'Helm' });

export function findDrift(objects: readonly TrackedObject[], accepted: readonly string[]): readonly Drift[] {
  return objects.flatMap((object) => {
    const { live, isMissing } = object;
    if (live === undefined) return isMissing && !expires(object.desired) ? [{ ...object, differences: [] }] : [];
    // The API server ignores the namespace of a cluster-scoped object.
    const metadata = { ...object.desired.metadata, namespace: live.metadata.namespace };
    // A claim can only grow, and the rest of its spec is immutable.
    const spec = live.kind === 'PersistentVolumeClaim' ? { spec: live['spec'] } : {};
    const whole = normalizeObject({ ...object.desired, metadata, ...spec });
    if (compareObjects(whole, live).length === 0) return [];
    const pruned = foreignFields(live).reduce((rest, fields) => withoutFields(rest, fields), whole);
    const desired = isKubeObject(pruned) ? pruned : whole;
    const differences = compareObjects(desired, live).filter((found) => !accepted.includes(digestOf(live, found)));
    // An apply of crds/ that lacks the fields of its own manager would remove them.
    return differences.length === 0
      ? []
      : [{ ...object, desired: object.origin === 'crds' ? whole : desired, differences }];
  });
}

const expires = (object: KubeObject): boolean =>
  object.kind === 'Job' && getAtPath(object, ['spec', 'ttlSecondsAfterFinished']) !== undefined;

/** Returns the entries of `RevisionRecord.accepted` for this drift. */
export const toAccepted = ({ live, differences }: Drift): readonly string[] =>
  differences.flatMap((difference) => (live === undefined ? [] : digestOf(live, difference)));

const digestOf = (live: KubeObject, { path, from }: FieldDifference): string =>
  hash('sha256', JSON.stringify([describeObject(live), path, from])).slice(0, 8);

/** The field managers of helm and of the tools that people edit objects with. Any other manager is a controller. */
const manualManagers =
  /^(?:(?:helm|oc|k9s|curl|Mozilla|node|node-fetch|dashboard|unknown|before-first-apply|OpenAPI-Generator)$|kubectl|headlamp|(?:open|free)?lens)/i;

/** Returns the field sets (FieldsV1) of controllers, such as an autoscaler or the injector of a CA bundle. */
const foreignFields = (live: KubeObject): readonly unknown[] =>
  listAt(live, 'metadata', 'managedFields')
    .filter((entry) => !manualManagers.test(stringAt(entry, 'manager') ?? 'unknown'))
    .map((entry) => getAtPath(entry, ['fieldsV1']));

/** Removes the leaves of a field set from a value. `keys` identify the value as an item of a list, and stay. */
function withoutFields(value: unknown, fieldSet: unknown, keys: unknown = {}): unknown {
  const fields = asRecord(fieldSet);
  if (Array.isArray(value)) return value.map((item) => withoutItemFields(item, fields));
  if (!isRecord(value)) return value;
  return Object.fromEntries(
    Object.entries(value).flatMap(([name, inner]) => {
      const owned = getOwn(fields, `f:${name}`);
      if (owned === undefined || Object.hasOwn(asRecord(keys), name)) return [[name, inner]];
      return Object.keys(asRecord(owned)).length === 0 ? [] : [[name, withoutFields(inner, owned)]];
    }),
  );
}

function withoutItemFields(item: unknown, fields: Readonly<Record<string, unknown>>): unknown {
  for (const [selector, owned] of Object.entries(fields)) {
    if (!selector.startsWith('k:')) continue;
    const keys = asRecord(JSON.parse(selector.slice(2)));
    if (Object.entries(keys).every(([name, key]) => getAtPath(item, [name]) === key))
      return withoutFields(item, owned, keys);
  }
  return item;
}
