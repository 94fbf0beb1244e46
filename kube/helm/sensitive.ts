import { getAtPath, isObject } from '../../lib/core/objects.ts';
import { redact } from '../../lib/core/secret.ts';
import { asRecord, type KubeObject } from '../manifests/kube-object.ts';

/**
 * The texts of one release that must not be shown. `redact` does not know them all: a chart generates passwords, and an
 * earlier revision holds the earlier value of a secret.
 */
export interface Sensitive {
  addValues(values: unknown, secretPaths: readonly (readonly string[])[]): void;
  /** Adds the data of the Secrets among these objects. */
  addObjects(objects: readonly (KubeObject | undefined)[]): void;
  isIn(value: unknown): boolean;
  mask(text: string): string;
}

/** Shorter data of a Secret, such as `true` or a port, occurs in unrelated fields. */
const minDataLength = 6;

export function createSensitive(): Sensitive {
  const texts = new Set<string>();
  const add = (text: string, minLength: number): void => {
    const lines = text.includes('\n') ? text.split('\n').map((line) => line.trim()) : [];
    const forms = [text, JSON.stringify(text).slice(1, -1), toBase64(text), encodeURIComponent(toWellFormed(text))];
    for (const form of text.length >= minLength ? forms : []) texts.add(form);
    for (const line of lines) if (line.length >= minDataLength) texts.add(line);
  };
  return {
    addValues(values, secretPaths) {
      for (const text of secretPaths.flatMap((path) => scalars(getAtPath(values, path)))) add(text, 1);
    },
    addObjects(objects) {
      for (const object of objects) {
        if (object?.kind !== 'Secret') continue;
        const encoded = scalars(asRecord(object['data']));
        const decoded = encoded.map((text) => Buffer.from(text, 'base64').toString('utf8'));
        for (const text of [...decoded, ...scalars(asRecord(object['stringData']))]) add(text, minDataLength);
        for (const text of encoded) if (text !== '') texts.add(text);
      }
    },
    isIn: (value) =>
      scalars(value).some((text) => redact(text) !== text || [...texts].some((hidden) => text.includes(hidden))),
    mask: (text) =>
      [...texts]
        .toSorted((a, b) => b.length - a.length)
        .reduce((rest, hidden) => rest.replaceAll(hidden, '•••••'), redact(text)),
  };
}

const toBase64 = (text: string): string => Buffer.from(text).toString('base64');
const toWellFormed = (text: string): string => Buffer.from(text).toString('utf8');

function scalars(value: unknown): readonly string[] {
  if (isObject(value)) return Object.values(value).flatMap(scalars);
  return typeof value === 'string' || typeof value === 'number' ? [String(value)] : [];
}
