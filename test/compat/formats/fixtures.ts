import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';

/** Returns the path of a file that a release wrote. See test/fixtures/formats/README.md. */
export const fixture = (path: string): string => resolve(import.meta.dirname, '../../fixtures/formats', path);

export const testIdentity = (): string => readFileSync(fixture('4f2525c/test-identity.txt'), 'utf8');

export const plainBackup = fixture('c4248c2/lab-2026-12-26T010844Z.tgz');
export const encryptedBackup = fixture('c4248c2/lab-2026-12-26T010845Z.tgz.age');

/** Lists every field of a JSON value as `PATH: TYPE`. All items of a list share one path. */
export function listFields(value: unknown, path = ''): string[] {
  if (Array.isArray(value)) return [`${path}: array`, ...value.flatMap((item) => listFields(item, `${path}[]`))];
  if (typeof value !== 'object' || value === null) return [`${path}: ${typeof value}`];
  return [`${path}: object`, ...Object.entries(value).flatMap(([key, item]) => listFields(item, `${path}.${key}`))];
}
