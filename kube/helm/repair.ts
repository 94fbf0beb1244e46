import { serverSideApply } from '../api/kubectl.ts';
import { describeObject, type KubeObject } from '../manifests/kube-object.ts';
import { normalizeObject } from '../manifests/manifest-apply.ts';
import { withOwner } from './crd-owner.ts';
import { type Drift, findDrift, toAccepted } from './drift.ts';
import { type ComparedRevision, compareRevision } from './inspect.ts';
import { isCrd } from './objects.ts';
import { kubectl, mergePatch, type Operation, patchRevision, toError, toList, tryKubectl } from './operation.ts';
import { type RevisionRecord, toAnnotations } from './storage.ts';

/** Whether only the chart has an object that is missing. */
export const needsChart = (drift: readonly Drift[]): boolean => drift.some(({ origin }) => origin === 'subchart');

/**
 * Applies the content of crds/, which helm installs once and never upgrades. Drift ignores the fields of the manager
 * `konverge`, so a CRD that a failed upgrade has moved ahead is not downgraded.
 */
export async function applyCrds(operation: Operation, objects: readonly KubeObject[]): Promise<void> {
  if (objects.length === 0) return;
  const owned = objects.map((object) => withOwner(normalizeObject(object), operation));
  await kubectl(operation, serverSideApply(), toList(operation, owned));
  await waitForCrds(operation, objects);
}

async function waitForCrds(operation: Operation, objects: readonly KubeObject[]): Promise<void> {
  const names = objects.filter(isCrd).map(({ metadata }) => `crd/${metadata.name}`);
  if (names.length > 0) await kubectl(operation, ['wait', '--for=condition=established', '--timeout=60s', ...names]);
}

/** Restores objects from the stored manifest. Unlike an upgrade, this keeps generated values and runs no hooks. */
export async function repairObjects(operation: Operation, drift: readonly Drift[]): Promise<void> {
  await applyCrds(
    operation,
    drift.filter(({ origin }) => origin === 'crds').map(({ desired }) => desired),
  );
  const templated = drift.filter(({ origin }) => origin === 'template');
  const isPrerequisite = ({ desired }: Drift): boolean => isCrd(desired) || desired.kind === 'Namespace';
  const prerequisites = templated.filter(isPrerequisite);
  await restore(operation, prerequisites);
  await waitForCrds(
    operation,
    prerequisites.map(({ desired }) => desired),
  );
  await restore(
    operation,
    templated.filter((object) => !isPrerequisite(object)),
  );
}

async function restore(operation: Operation, drift: readonly Drift[]): Promise<void> {
  if (drift.length === 0) return;
  const objects = drift.map(({ desired }) => normalizeObject(desired));
  const applied = await tryKubectl(operation, serverSideApply('helm'), toList(operation, objects));
  if (applied.code === 0) return;
  const [only] = drift;
  if (only === undefined || drift.length > 1) {
    for (const object of drift) await restore(operation, [object]);
    return;
  }
  // An apply rejects duplicate keys in a list, and fails if an edit changed the key of an item, such as a port.
  const { code } = only.live
    ? await patchObject(operation, only.live, objects[0])
    : await tryKubectl(operation, ['create', '--field-manager=helm', '-f', '-'], toList(operation, objects));
  if (code !== 0) {
    const fix = 'correct what kubectl reports; if a field is immutable, delete the object and run again';
    throw toError(`restoring ${describeObject(only.desired)}`, applied, fix);
  }
}

function patchObject(operation: Operation, live: KubeObject, patch: unknown): ReturnType<typeof tryKubectl> {
  const [version, group] = live.apiVersion.split('/').toReversed();
  const type = group === undefined ? live.kind : `${live.kind}.${version}.${group}`;
  const namespace = live.metadata.namespace ?? operation.namespace;
  return tryKubectl(
    operation,
    ['patch', '-n', namespace, '--field-manager=helm', ...mergePatch, '--', type, live.metadata.name],
    patch,
  );
}

/** Repairs `drift`, then writes the record of the revision, which accepts the differences that remain. */
export async function repairAndRecord(
  operation: Operation,
  revision: ComparedRevision,
  drift: readonly Drift[],
  values: Pick<RevisionRecord, 'secretValues' | 'values'>,
): Promise<void> {
  await repairObjects(operation, drift);
  const { paths, crds, objects } =
    drift.length === 0 ? revision : await compareRevision(operation, revision, revision.crds);
  const accepted = findDrift(objects, []).flatMap(toAccepted);
  const annotations = toAnnotations({ paths, crds, accepted, ...values });
  await patchRevision(operation, revision.number, { metadata: { annotations } });
}
