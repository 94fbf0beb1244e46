import { hash } from 'node:crypto';
import { asKonvergeError } from '../../lib/core/errors.ts';
import type { Reader, Writer } from '../../lib/resources/contract.ts';
import { sh } from '../../lib/script/sh.ts';
import { cachedKubectl, probeKubectl, serverSideApply } from '../api/kubectl.ts';
import { compareObjects, type FieldDifference, isQuantity } from './kube-compare.ts';
import {
  apiGroup,
  asRecord,
  describeObject,
  isBuiltIn,
  isRecord,
  isSameObject,
  type KubeObject,
  kubeList,
} from './kube-object.ts';

/**
 * Stores the digest of the last applied object. It is the only way to detect a field that was removed from the
 * manifest.
 */
export const digestAnnotation = 'konverge/wish';

/** Removes server-managed fields and encodes `stringData`. */
export function normalizeObject(object: KubeObject): KubeObject {
  const { status: _, stringData, ...rest } = object;
  const { creationTimestamp: _server, managedFields: _fields, ...metadata } = object.metadata;
  const data = stringData === undefined ? {} : { data: { ...asRecord(rest['data']), ...encodeStringData(stringData) } };
  return {
    ...(isBuiltIn(object) ? asRecord(normalizeFields(rest, '')) : rest),
    ...data,
    apiVersion: object.apiVersion,
    kind: object.kind,
    metadata: { ...metadata, name: object.metadata.name },
  };
}

/** Normalizes the object and adds the digest annotation. */
export function prepareForApply(object: KubeObject): KubeObject {
  const normalized = normalizeObject(object);
  const digest = hash('sha256', toCanonicalJson(normalized));
  const annotations = { ...object.metadata.annotations, [digestAnnotation]: digest };
  return { ...normalized, metadata: { ...normalized.metadata, annotations } };
}

/** Encodes a Secret's `stringData`, which is write-only, as `data`, which can be read back. */
const encodeStringData = (stringData: unknown): Record<string, unknown> =>
  Object.fromEntries(
    Object.entries(asRecord(stringData)).map(([key, value]) => [key, Buffer.from(String(value)).toString('base64')]),
  );

/** Serializes with sorted keys, so that key order does not affect the digest. */
function toCanonicalJson(value: unknown): string {
  return JSON.stringify(value, (_key, inner: unknown) =>
    isRecord(inner) ? Object.fromEntries(Object.entries(inner).toSorted(([a], [b]) => (a < b ? -1 : 1))) : inner,
  );
}

/** Older API servers require quantities as strings and explicit merge keys in a server-side apply. */
function normalizeFields(value: unknown, path: string): unknown {
  if (typeof value === 'number') return isQuantity(path) ? String(value) : value;
  if (Array.isArray(value)) {
    return value.map((item) => normalizeFields(isPort(path, item) ? { protocol: 'TCP', ...item } : item, path));
  }
  if (!isRecord(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, inner]) => [key, normalizeFields(inner, `${path}.${key}`)]),
  );
}

const isPort = (path: string, item: unknown): item is Readonly<Record<string, unknown>> =>
  path.endsWith('.ports') && isRecord(item) && ('containerPort' in item || 'port' in item);

/**
 * Uses server-side apply, which has no annotation size limit and tracks field ownership (KEP-555). Namespaces and CRDs
 * are applied first, and CRDs are awaited before custom resources are applied.
 * @throws CommandFailed
 */
export async function applyObjects(
  host: Writer,
  id: string,
  kubeconfig: string,
  objects: readonly KubeObject[],
  live: readonly KubeObject[] = [],
): Promise<void> {
  const prerequisites = objects.filter(({ kind }) => prerequisiteKinds.has(kind));
  const rest = objects.filter(({ kind }) => !prerequisiteKinds.has(kind));
  const crds = prerequisites.filter(({ kind }) => kind === 'CustomResourceDefinition');
  await apply(host, id, kubeconfig, prerequisites);
  if (crds.length > 0 && rest.some((object) => !isBuiltIn(object))) {
    const names = crds.map(({ metadata }) => `crd/${metadata.name}`);
    const script = sh`${cachedKubectl(kubeconfig)} wait --for condition=established --timeout=60s ${names}`;
    await host.run(script, { what: `${id}: wait for ${names.length} CRDs` });
  }
  try {
    await apply(host, id, kubeconfig, rest);
  } catch (error) {
    if (!twoAlternatives.test(asKonvergeError(error).details.said ?? '')) throw error;
    for (const object of rest) await patchAlternatives(host, id, kubeconfig, object, live);
    await apply(host, id, kubeconfig, rest);
  }
}

/** Asks the API server from which other field managers `applyObjects` would take fields, by a dry run without force. */
export async function findConflictingManagers(
  host: Reader,
  kubeconfig: string,
  objects: readonly KubeObject[],
): Promise<readonly string[]> {
  const unforced = serverSideApply().filter((argument) => argument !== '--force-conflicts');
  const { stderr } = await host.run(sh`${probeKubectl(kubeconfig)} ${unforced} --dry-run=server >/dev/null`, {
    stdin: JSON.stringify(kubeList(objects)),
    what: 'find conflicts with other field managers',
    okCodes: [0, 1],
  });
  const managers = [...stderr.toString('utf8').matchAll(/conflicts? with "([^"]+)"/g)].map(([, name = '']) => name);
  return [...new Set(managers)].filter((name) => name !== 'konverge');
}

async function patchAlternatives(
  host: Writer,
  id: string,
  kubeconfig: string,
  desired: KubeObject,
  live: readonly KubeObject[],
): Promise<void> {
  const target = live.find((object) => isSameObject(desired, object));
  const patch = target && replaceAlternatives(desired, target);
  if (target === undefined || patch === undefined) return;
  const { name, namespace = 'default' } = target.metadata;
  const script = sh`${cachedKubectl(kubeconfig)} patch -n ${namespace} --field-manager=konverge \
    --type=strategic --patch-file=/dev/stdin -- ${`${target.kind}.${apiGroup(target)}`} ${name}`;
  // If the manifest itself is invalid, the next apply reports it.
  const what = `kubectl patch ${id}: ${describeObject(target)}`;
  await host.run(script, { stdin: JSON.stringify(patch), what, okCodes: [0, 1] });
}

const prerequisiteKinds: ReadonlySet<string> = new Set(['Namespace', 'CustomResourceDefinition']);

async function apply(host: Writer, id: string, kubeconfig: string, objects: readonly KubeObject[]): Promise<void> {
  const [first] = objects;
  if (first === undefined) return;
  const what = `kubectl apply ${id}: ${objects.length === 1 ? describeObject(first) : `${objects.length} objects`}`;
  const script = sh`${cachedKubectl(kubeconfig)} ${serverSideApply()}`;
  await host.run(script, { stdin: JSON.stringify(kubeList(objects)), what });
}

/**
 * Matches a path up to a map whose fields exclude each other: `value` and `valueFrom` of a variable, the sources of a
 * volume, the handlers of a probe or hook, and `Recreate` and `rollingUpdate`.
 */
const alternatives =
  /^spec\.(?:strategy|.*?\.(?:(?:env|volumes)\[[^\]]*\]|(?:liveness|readiness|startup)Probe|postStart|preStop))(?=\.)/;

/** Matches what the API server reports when an object has two alternatives. */
const twoAlternatives = /may not (?:be specified when|specify more than 1|have more than one field)/;

/**
 * An apply cannot remove a field of another manager, so after `kubectl set env` it would leave both `value` and
 * `valueFrom`, which the API server rejects. Returns a strategic merge patch that replaces each such map that differs,
 * or undefined if none does.
 */
function replaceAlternatives(desired: KubeObject, live: KubeObject): unknown {
  if (!isBuiltIn(desired)) return undefined;
  const places = compareObjects(desired, live).flatMap(({ path, keys }) => {
    const [prefix] = alternatives.exec(path) ?? [];
    // A name in brackets may contain dots.
    return prefix === undefined ? [] : [keys.slice(0, prefix.replaceAll(/\[[^\]]*\]/g, '.item').split('.').length)];
  });
  return places.length === 0 ? undefined : select(desired, places);
}

/** Returns the parts of `value` at `places`, with the names by which the server finds the items of a list. */
function select(value: unknown, places: readonly FieldDifference['keys'][]): unknown {
  if (places.some((keys) => keys.length === 0)) return withoutOtherKeys(value);
  const below = (key: string | number): readonly FieldDifference['keys'][] =>
    places.filter(([first]) => first === key).map((keys) => keys.slice(1));
  if (Array.isArray(value)) {
    return value.flatMap((item, i) =>
      below(i).length === 0 ? [] : { name: asRecord(item)['name'], ...asRecord(select(item, below(i))) },
    );
  }
  const selected = Object.entries(asRecord(value)).filter(([key]) => below(key).length > 0);
  return Object.fromEntries(selected.map(([key, inner]) => [key, select(inner, below(key))]));
}

/** `$patch: replace` would be shorter, but in an item of a list it replaces the whole list. */
function withoutOtherKeys(value: unknown): unknown {
  if (!isRecord(value)) return value;
  const entries = Object.entries(value).map(([key, inner]) => [key, withoutOtherKeys(inner)]);
  return { ...Object.fromEntries(entries), $retainKeys: Object.keys(value) };
}
