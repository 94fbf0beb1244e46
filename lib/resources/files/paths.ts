import { createHash } from 'node:crypto';
import { badInput } from '../../core/errors.ts';
import { trimTrailingSlashes } from '../../core/paths.ts';

/**
 * The path itself, without a slash at its end.
 * @throws BadInput unless it is absolute, free of `.`, `..` and `undefined` parts, and on one line
 */
export function absolutePath(kind: string, path: string): string {
  const clean = path === '/' ? path : trimTrailingSlashes(path);
  const parts = clean.split('/').slice(1);
  const odd = !clean.startsWith('/') || /[\n\0]/.test(clean) || parts.some((part) => part === '..' || part === '.');
  if (odd)
    throw badInput(`${kind} ${path}: the path must be absolute, without . and .. in it`, {
      fix: 'write it out from /',
    });
  // What a template literal makes of a value that is not there.
  if (parts.some((part) => /^(undefined|null|NaN)$|\[object /.test(part))) {
    throw badInput(`${kind} ${path}: a part of the path was put together from a value that is not there`, {
      fix: 'see what the path is made of: a var, a field of facts, a match',
    });
  }
  return clean;
}

/** `/etc` for `/etc/hosts`, `/` for `/etc` */
export const parentDir = (path: string): string => path.slice(0, path.lastIndexOf('/')) || '/';
/** `hosts` for `/etc/hosts` */
export const baseName = (path: string): string => path.slice(path.lastIndexOf('/') + 1);

/** The longest name that a file may have, in bytes: NAME_MAX of limits.h(0p). */
const longest = 255;

/** The name of the file, or its hash where it leaves no room for so many bytes more. */
function shortName(path: string, more: number): string {
  const name = baseName(path);
  return Buffer.byteLength(name) + more <= longest ? name : createHash('sha256').update(name).digest('hex');
}

/**
 * `/etc/.hosts.konverge` for `/etc/hosts`: what is not finished yet lies beside its path under this name, a dot and something
 * more (at most 40 bytes), and the next run clears it away. Of a name that is too long for that the hash stands there.
 */
export const tempPathPrefix = (path: string): string => `${parentDir(path)}/.${shortName(path, 50)}.konverge`;

/** `/etc/hosts`, to which `.20240131T120000Z~` is added for what was there before; the same with names that are too long. */
export const backupPathPrefix = (path: string): string =>
  `${path.slice(0, path.lastIndexOf('/'))}/${shortName(path, '.20240131T120000Z~'.length)}`;
