// A chart can read a live value with `lookup`, as it does to keep a generated password. The live value is then the
// desired one, and the stored manifest is out of date.

import { refused } from '../../lib/core/errors.ts';
import { compareObjects, type FieldDifference } from '../manifests/kube-compare.ts';
import { asRecord, describeObject, type KubeObject, objectKey } from '../manifests/kube-object.ts';
import { normalizeObject } from '../manifests/manifest-apply.ts';
import { stringAt } from './api.ts';
import { type DesiredRelease, matches } from './desired.ts';
import type { Drift } from './drift.ts';
import { type ComparedRevision, compareRevision, inspect } from './inspect.ts';
import { isCrd, isKubeObject, parseRendered, toYamlLine } from './objects.ts';
import { type Operation, patchRevision } from './operation.ts';
import { type Rendered, render } from './render.ts';
import { repairObjects } from './repair.ts';
import { encodeRelease } from './storage.ts';

export const isEdited = ({ origin, live }: Drift): boolean => origin === 'template' && live !== undefined;

/** Finds an object in a manifest, which may omit its namespace, or give one to a cluster-scoped object. */
function isSameObject(object: KubeObject, live: KubeObject, namespace: string): boolean {
  const isClusterScoped = live.metadata.namespace === undefined;
  const identity = isClusterScoped ? { ...object, metadata: { name: object.metadata.name } } : object;
  return objectKey(identity, namespace) === objectKey(live, namespace);
}

const isWithin = (inner: FieldDifference, { path }: FieldDifference): boolean =>
  inner.path.startsWith(path) && /^(?:$|[.[])/.test(inner.path.slice(path.length));

/** Returns the edits that the chart renders as they are in the cluster. */
export function findLookedUp(drift: readonly Drift[], { objects }: Rendered, namespace: string): readonly Drift[] {
  return drift.filter(isEdited).flatMap((edited) => {
    const { live } = edited;
    const rendered = live && objects.find((object) => isSameObject(object, live, namespace));
    if (live === undefined || rendered === undefined) return [];
    const reverted = compareObjects(normalizeObject(rendered), live);
    const differences = edited.differences.filter(
      (edit) => !reverted.some((other) => isWithin(edit, other) || isWithin(other, edit)),
    );
    return differences.length === 0 ? [] : [{ ...edited, differences }];
  });
}

/**
 * Writes the edits that the chart keeps into the stored manifest, so that neither a repair nor a rollback reverts them.
 * @throws Refused or CommandFailed if a Secret was edited and the chart cannot be rendered against the cluster
 */
export async function storeLookedUp(
  operation: Operation,
  desired: DesiredRelease,
  revision: ComparedRevision,
): Promise<ComparedRevision> {
  const { drift, number, release, crds } = revision;
  if (!drift.some(isEdited)) return revision;
  const isRepair = matches(revision, desired);
  // Without its CRDs, Helm 4 cannot render a chart against the cluster.
  const missingCrds = drift.filter((found) => found.isMissing && isCrd(found.desired));
  if (isRepair) await repairObjects(operation, missingCrds);
  const rendered = await render(operation, desired, { isUpgrade: true, keep: true });
  const secret = drift.filter(isEdited).find(({ live }) => live?.kind === 'Secret')?.live;
  if ('error' in rendered && secret !== undefined) throw rendered.error;
  if ('error' in rendered) return revision;
  if (!rendered.usedCluster && isRepair && secret !== undefined) {
    throw refused(`${describeObject(secret)} was edited, and the cluster lacks kinds that the chart needs`, {
      fix: 'install their CRDs again, so that konverge can tell whether the chart keeps the edit',
    });
  }
  const kept = findLookedUp(drift, rendered, operation.namespace);
  if (kept.length === 0) return revision;
  const manifest = (stringAt(release.json, 'manifest') ?? '')
    .split(/^(?=---)/m)
    .map((document) => withEdits(document, kept, operation.namespace))
    .join('');
  await patchRevision(operation, number, { data: encodeRelease({ ...release.json, manifest }) });
  const { last = revision } = await inspect(operation);
  return compareRevision(operation, last, crds);
}

function withEdits(document: string, kept: readonly Drift[], namespace: string): string {
  const editsOf = (object: KubeObject): readonly FieldDifference[] =>
    kept.find(({ live }) => live !== undefined && isSameObject(object, live, namespace))?.differences ?? [];
  const objects = parseRendered(document);
  if (objects.every((object) => editsOf(object).length === 0)) return document;
  const [source = ''] = /^# Source: .*\n/m.exec(document) ?? [];
  return objects
    .map((object) =>
      // From the end, because the removal of an item moves those behind it.
      editsOf(object).reduceRight<unknown>((rest, { keys, from }) => setAt(rest, keys, from), normalizeObject(object)),
    )
    .filter(isKubeObject)
    .map((object) => `---\n${source}${toYamlLine(object)}\n`)
    .join('');
}

/** Returns a copy with `field` at the path. Undefined removes it. */
function setAt(value: unknown, [key, ...rest]: FieldDifference['keys'], field: unknown): unknown {
  if (key === undefined) return field;
  if (!Array.isArray(value)) return { ...asRecord(value), [key]: setAt(asRecord(value)[key], rest, field) };
  return value.map((item, i) => (i === key ? setAt(item, rest, field) : item)).filter((item) => item !== undefined);
}
