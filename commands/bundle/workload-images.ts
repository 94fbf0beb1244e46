// Finds the images that Kubernetes objects name.

import { manifestDocuments } from '../../kube/manifests/documents.ts';
import { getAtPath, isObject } from '../../lib/core/objects.ts';
import { imageName } from '../../lib/resources/image.ts';

export interface FoundImage {
  /** The normalized reference. */
  readonly ref: string;
  /** False for text that only looks like an image: in an argument, a variable, a ConfigMap or a custom resource. */
  readonly isCertain: boolean;
}

const containerLists = new Set(['containers', 'initContainers', 'ephemeralContainers']);

/** @throws BadInput if the manifest is not YAML, or a container has an invalid image */
export const findImages = (manifest: string): readonly FoundImage[] =>
  [...manifestDocuments(manifest)].flatMap(findInObject);

function findInObject(object: unknown): readonly FoundImage[] {
  const kind = getAtPath(object, ['kind']);
  // A schema describes fields, and the values of a Secret must not be sent to a registry.
  if (kind === 'CustomResourceDefinition' || kind === 'Secret') return [];
  const items = getAtPath(object, ['items']);
  return typeof kind === 'string' && kind.endsWith('List') && Array.isArray(items)
    ? items.flatMap(findInObject)
    : findInValue(object, '');
}

function findInValue(value: unknown, key: string): readonly FoundImage[] {
  if (typeof value === 'string') return guessImages(value, key);
  if (!isObject(value)) return [];
  if (Array.isArray(value)) {
    return value.flatMap((item: unknown, i) => [
      ...(containerLists.has(key) ? certain(getAtPath(item, ['image'])) : []),
      ...(key === 'volumes' ? certain(getAtPath(item, ['image', 'reference'])) : []),
      // The value of a flag may be the next argument.
      ...findInValue(item, /^--?[\w.-]+$/.test(String(value[i - 1])) ? String(value[i - 1]) : ''),
    ]);
  }
  const name = getAtPath(value, ['name']);
  return Object.entries(value).flatMap(([field, child]: [string, unknown]) =>
    findInValue(child, field === 'value' && typeof name === 'string' ? name : field),
  );
}

/** Operators fill in an empty image, and Istio's injector replaces `auto`. */
const certain = (image: unknown): readonly FoundImage[] =>
  typeof image === 'string' && image !== '' && image !== 'auto' ? [{ ref: imageName(image), isCertain: true }] : [];

/** A field, flag or variable with `image` in its name, and its value, in YAML, JSON or a command line. */
const assignment = /(?<![\w.-])([\w.-]{1,100})["']?[ \t]{0,9}[:=][ \t]{0,9}["']?([\w][\w./:@-]{0,400})(?![^\s"',}\]])/g;

/** A repository with a tag or a digest. */
const versionedImage =
  /^[a-z0-9][a-z0-9.-]*(?::\d+(?=\/))?(?:[/_]+[a-z0-9][a-z0-9.-]*)*(?=[:@])(?::\w[\w.-]*)?(?:@sha256:[0-9a-f]{64})?$/;

function guessImages(text: string, key: string): readonly FoundImage[] {
  const embedded = [...text.matchAll(assignment)].map(([, name = '', value = '']) => [name, value] as const);
  return [[key, text] as const, ...embedded]
    .filter(([name, value]) => /image/i.test(name) && isImage(name, value))
    .map(([, value]) => ({ ref: imageName(value), isCertain: false }));
}

/** Without a tag, a value counts only in a field that is named exactly `image`. */
const isImage = (name: string, value: string): boolean =>
  value.length <= 400 &&
  !value.includes('//') &&
  (versionedImage.test(value) || (name === 'image' && value !== 'auto' && versionedImage.test(`${value}:latest`)));
