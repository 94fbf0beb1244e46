import { getOwn } from '../../lib/core/objects.ts';
import { isSameQuantity } from '../quantity.ts';
import { asRecord, isBuiltIn, isRecord, type KubeObject } from './kube-object.ts';

/** A field whose live value differs from the desired one. */
export interface FieldDifference {
  /** For example `spec.template.spec.containers[name=calico-node].image`. */
  readonly path: string;
  /** The same place as keys and indexes of the desired object. */
  readonly keys: readonly (string | number)[];
  readonly from: unknown;
  readonly to: unknown;
}

/**
 * Returns the fields that a forced server-side apply would change, as far as the live object shows. Fields that the
 * desired object does not set are ignored, because they are server defaults or belong to another manager.
 */
export function compareObjects(desired: KubeObject, live: KubeObject): readonly FieldDifference[] {
  const differences = compare(desired, live, { path: '', keys: [], builtIn: isBuiltIn(desired) });
  // The server drops the namespace of a cluster-scoped object.
  return differences.filter(({ path }) => path !== 'metadata.namespace');
}

interface FieldLocation extends Pick<FieldDifference, 'path' | 'keys'> {
  /** Lists are merged by known keys in built-in kinds, and replaced in custom kinds. */
  readonly builtIn: boolean;
}

const differs = ({ path, keys }: FieldLocation, from: unknown, to: unknown): readonly FieldDifference[] => [
  { path, keys, from, to },
];

function compare(desired: unknown, live: unknown, location: FieldLocation): readonly FieldDifference[] {
  const isKept = (desired === false || desired === 0) && pointerFields.has(lastField(location.path));
  if (!isKept && isEmpty(desired, location) && isEmpty(live, location)) return [];
  if (isRecord(desired) && isRecord(live) && location.builtIn && selectors.test(location.path)) {
    const isEqual = [...compareFields(desired, live, location), ...compareFields(live, desired, location)].length === 0;
    return isEqual ? [] : differs(location, live, desired);
  }
  if (isRecord(desired) && (isRecord(live) || (live === undefined && Object.keys(desired).length > 0)))
    return compareFields(desired, asRecord(live), location);
  if (Array.isArray(desired) && Array.isArray(live)) return compareLists(desired, live, location);
  return desired === live || (isQuantity(location.path) && isSameQuantity(desired, live))
    ? []
    : differs(location, live, desired);
}

type Fields = Readonly<Record<string, unknown>>;

const compareFields = (desired: Fields, live: Fields, location: FieldLocation): readonly FieldDifference[] =>
  Object.keys(desired).flatMap((key) =>
    compare(desired[key], getOwn(live, key), childLocation(location, `.${key}`, key)),
  );

/**
 * The API server stores `false` and `0` in these fields, sets no default, and gives an absent field another meaning.
 * `hostUsers` is not among them, because it is dropped while its feature gate is off.
 */
const pointerFields: ReadonlySet<string> = new Set([
  'allowPrivilegeEscalation',
  'automountServiceAccountToken',
  'enableServiceLinks',
  'runAsNonRoot',
  'runAsUser',
  'runAsGroup',
  'fsGroup',
  'tolerationSeconds',
  'ttlSecondsAfterFinished',
  'startingDeadlineSeconds',
  'stabilizationWindowSeconds',
  'minAvailable',
  'maxUnavailable',
]);

/** An apply replaces a selector as a whole, and an added key selects fewer objects. Admission extends a Pod's own. */
const selectors = /\.(?:selector|(?:pod|namespace|object)Selector|template\.spec\.nodeSelector)$/;

/**
 * Returns true if the value is equivalent to an absent field. Built-in kinds drop empty values (Go's `omitempty`),
 * including empty maps, but keep an empty struct such as `emptyDir: {}`. Custom kinds only drop nulls.
 */
function isEmpty(value: unknown, { path, builtIn }: FieldLocation): boolean {
  if (value === undefined || value === null) return true;
  if (!builtIn) return false;
  if (value === '' || value === false || value === 0) return true;
  if (Array.isArray(value)) return value.length === 0;
  return isRecord(value) && Object.keys(value).length === 0 && mapFields.has(lastField(path));
}

const mapFields: ReadonlySet<string> = new Set(
  'annotations labels matchLabels nodeSelector data binaryData limits requests hard capacity parameters'.split(' '),
);

const childLocation = (location: FieldLocation, step: string, key: string | number): FieldLocation => ({
  ...location,
  keys: [...location.keys, key],
  path: `${location.path}${step}`.replace(/^\./, ''),
});

function compareLists(
  desired: readonly unknown[],
  live: readonly unknown[],
  location: FieldLocation,
): readonly FieldDifference[] {
  const keys = location.builtIn ? mergeKeys.get(lastField(location.path)) : undefined;
  if (keys === undefined || ![...desired, ...live].every(isRecord)) {
    // An atomic list must match in length and order. The server may still add defaults inside an item.
    if (desired.length !== live.length) return differs(location, live, desired);
    return desired.flatMap((item, i) => compare(item, live[i], childLocation(location, `[${i}]`, i)));
  }
  const ids = desired.map((item) => mergeKey(item, keys));
  return desired.flatMap((item, i) => {
    const id = ids[i];
    // Of items with the same key, the last one takes effect.
    if (id === undefined || ids.lastIndexOf(id) !== i) return [];
    const liveItem = live.findLast((other) => mergeKey(other, keys) === id);
    const itemLocation = childLocation(location, `[${id}]`, i);
    return liveItem === undefined ? differs(itemLocation, undefined, item) : compare(item, liveItem, itemLocation);
  });
}

/** Whether a list repeats a key, such as the name of a variable. Only a server-side apply rejects that. */
export const hasDuplicateKeys = (object: KubeObject): boolean => isBuiltIn(object) && repeatsKey(object, '');

function repeatsKey(value: unknown, field: string): boolean {
  if (!Array.isArray(value)) return Object.entries(asRecord(value)).some(([name, inner]) => repeatsKey(inner, name));
  const ids = value.map((item) => mergeKey(item, mergeKeys.get(field) ?? [])).filter((id) => id !== '');
  return new Set(ids).size < ids.length || value.some((item) => repeatsKey(item, ''));
}

const lastField = (path: string): string => path.replace(/\[[^\]]*\]$/, '').replace(/^.*\./, '');

/**
 * The lists that the API merges by key (`x-kubernetes-list-type: map` in the OpenAPI schemas of apps, batch and core).
 * All others are atomic. A port without a protocol uses TCP.
 */
const mergeKeys: ReadonlyMap<string, readonly string[]> = new Map([
  ['containers', ['name']],
  ['initContainers', ['name']],
  ['env', ['name']],
  ['volumes', ['name']],
  ['volumeMounts', ['mountPath']],
  ['volumeDevices', ['devicePath']],
  ['ports', ['containerPort', 'port', 'protocol']],
  ['imagePullSecrets', ['name']],
  ['hostAliases', ['ip']],
  ['topologySpreadConstraints', ['topologyKey', 'whenUnsatisfiable']],
  ['webhooks', ['name']],
  ['ownerReferences', ['uid']],
]);

function mergeKey(item: unknown, keys: readonly string[]): string {
  return keys
    .flatMap((key) => {
      const value = getOwn(asRecord(item), key) ?? (key === 'protocol' ? 'TCP' : undefined);
      return typeof value === 'string' || typeof value === 'number' ? `${key}=${value}` : [];
    })
    .join(',');
}

/** Matches the fields that hold quantities. In other fields, `1` and `"1"` differ. */
const quantityFields =
  /(?:^|\.)(?:limits|requests|capacity|hard|overhead)\.[^.]+$|\.(?:sizeLimit|divisor|averageValue)$/;

export const isQuantity = (path: string): boolean => quantityFields.test(path);
