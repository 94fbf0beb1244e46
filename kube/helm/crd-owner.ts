// Helm creates the objects in a chart's crds/ folder and never touches them again. konverge also upgrades them, but
// only those of the release: several charts and manifests may ship the same CRD.

import { compareObjects } from '../manifests/kube-compare.ts';
import type { KubeObject } from '../manifests/kube-object.ts';
import { digestAnnotation, normalizeObject } from '../manifests/manifest-apply.ts';
import { listAt, stringAt } from './api.ts';
import { withMetadata } from './objects.ts';
import type { ReleaseRef } from './storage.ts';

const ownerAnnotation = 'konverge/release';

const toOwner = ({ namespace, name }: ReleaseRef): string => `${namespace}/${name}`;

export const withOwner = (object: KubeObject, ref: ReleaseRef): KubeObject =>
  withMetadata(object, { [ownerAnnotation]: toOwner(ref) });

/** Returns whether a live object belongs to the release, or undefined if it names no owner. */
export function namesOwner(ref: ReleaseRef, { metadata: { annotations = {} } }: KubeObject): boolean | undefined {
  if (annotations[digestAnnotation] !== undefined) return false;
  const { 'meta.helm.sh/release-name': name, 'meta.helm.sh/release-namespace': namespace } = annotations;
  const owner = name === undefined ? annotations[ownerAnnotation] : `${namespace}/${name}`;
  return owner === undefined ? undefined : owner === toOwner(ref);
}

/** Whether helm created the live CRD from one of these, and nobody has changed it since. */
export function isCreatedFrom(crds: readonly KubeObject[], live: KubeObject): boolean {
  const source = crds.findLast(({ metadata }) => metadata.name === live.metadata.name);
  const writes = listAt(live, 'metadata', 'managedFields').filter(
    (entry) => stringAt(entry, 'subresource') !== 'status',
  );
  return (
    source !== undefined &&
    writes.every((entry) => stringAt(entry, 'manager') === 'helm') &&
    compareObjects(normalizeObject(source), live).length === 0
  );
}
