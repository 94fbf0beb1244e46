import { hash } from 'node:crypto';
import { badInput } from '../../core/errors.ts';
import { trimTrailingSlashes } from '../../core/paths.ts';
import { assertNoMask } from '../../core/secret-mask.ts';

/**
 * Validates a path and removes trailing slashes.
 * @throws BadInput unless it is absolute, on one line, and free of `.`, `..` and `undefined` components
 */
export function absolutePath(kind: string, path: string): string {
  assertNoMask(`${kind}: the path`, path);
  const trimmed = path === '/' ? path : trimTrailingSlashes(path);
  if (/[\n\0]/.test(path)) {
    const found = path.includes('\n') ? 'a line break' : 'a NUL character';
    throw badInput(`${kind} ${JSON.stringify(path)}: the path contains ${found}`, {
      fix: 'remove it; use trim() on a value that comes from a file or a command',
    });
  }
  if (!trimmed.startsWith('/') || /\/\.\.?(?:\/|$)/.test(trimmed))
    throw badInput(`${kind} ${path}: the path must be absolute, without . or .. components`, {
      fix: 'write the full path, starting with /',
    });
  // A template literal produces these strings from a missing or non-string value.
  if (/\/(?:undefined|null|NaN)(?:\/|$)|\[object /.test(trimmed)) {
    throw badInput(`${kind} ${path}: a path component was built from a missing value`, {
      fix: 'check the vars, facts and regex matches that the path is built from',
    });
  }
  return trimmed;
}

/** Returns `/etc` for `/etc/hosts`, and `/` for `/etc`. */
export const parentDir = (path: string): string => path.slice(0, path.lastIndexOf('/')) || '/';
/** Returns `hosts` for `/etc/hosts`. */
export const baseName = (path: string): string => path.slice(path.lastIndexOf('/') + 1);

/** NAME_MAX from limits.h(0p), in bytes. */
const maxNameBytes = 255;

/** Returns the file name, or its sha256 if adding `extraBytes` would exceed NAME_MAX. */
function fitName(path: string, extraBytes: number): string {
  const name = baseName(path);
  return Buffer.byteLength(name) + extraBytes <= maxNameBytes ? name : hash('sha256', name);
}

/**
 * Returns the prefix for temporary files: `/etc/.hosts.konverge` for `/etc/hosts`. Callers append a dot and at most 40
 * bytes, and the next run removes leftovers. A name that is too long is replaced by its hash.
 */
export const tempPathPrefix = (path: string): string => `${parentDir(path)}/.${fitName(path, 50)}.konverge`;

/** Returns the path to which a backup appends `.20240131T120000Z~`. A name that is too long is replaced by its hash. */
export const backupPathPrefix = (path: string): string =>
  `${path.slice(0, path.lastIndexOf('/'))}/${fitName(path, '.20240131T120000Z~'.length)}`;
