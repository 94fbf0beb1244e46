// Decides which entries of group_vars and host_vars hold vars, and explains those that look as if they did.

import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { type Diagnostic, errorMessage } from '../core/errors.ts';

/** A file or directory that is not read. */
export interface SkippedPath extends Diagnostic {
  readonly path: string;
  /** The user certainly expects it to be read. */
  readonly isError: boolean;
  /** The user probably expects it to be read. */
  readonly isFault?: boolean;
}

const varsExtension = /\.(?:ya?ml|json)(?:\.age)?$/i;
const backupSuffix = /(?:~|#|\.(?:bak|backup|orig|old|rej|save|swp|tmp|~\d+~))$/i;
/** Hidden files, examples, documentation and code. */
const unrelated = /^\.|^(?:schema\.json|README|LICEN[CS]E|Makefile)$|\.(?:md|[cm]?[jt]s|example|sample|dist|template)$/;

/** Returns `web` for `web.yaml`, `web.YML`, `web.json` or `web.yaml.age`, and undefined for another extension. */
export const varsFileStem = (name: string): string | undefined =>
  varsExtension.test(name) ? name.replace(varsExtension, '') : undefined;

/** Whether the entry is not meant to be read, such as a backup next to its original. */
export const isUnrelated = (name: string, siblings: readonly string[]): boolean =>
  unrelated.test(name) ||
  (backupSuffix.test(name) && siblings.includes(name.replace(backupSuffix, '').replace(/^#/, '')));

/** Explains why a file without the extension of a vars file is not read. Returns undefined if it is no vars file at all. */
export function describeMisnamed(path: string, name: string, stems: readonly string[]): SkippedPath | undefined {
  const stem =
    /^#?(.+?)\.ya?ml\b/i.exec(name)?.[1] ??
    stems.findLast((known) => name.toLowerCase().startsWith(`${known.toLowerCase()}.`));
  if (stem === undefined) return undefined;
  return {
    path,
    message: 'is not read, because its name does not end in .yaml, .yml or .json',
    fix: `rename it to ${stem}.yaml, or move it out of this folder`,
    // Notepad and TextEdit append an extension, which file managers hide.
    isError: /\.ya?ml(?:\.(?:txt|rtf|docx?)|[\s.]+)$/i.test(name),
  };
}

/** Lists a directory, or reports why it cannot be listed. */
export function listNames(path: string, skipped: SkippedPath[]): readonly string[] {
  try {
    return readdirSync(path).toSorted();
  } catch (error) {
    skipped.push(unreadable(path, errorMessage(error)));
    return [];
  }
}

const unreadable = (path: string, reason: string): SkippedPath => ({
  path,
  message: `cannot be read: ${reason}`,
  fix: 'check its permissions, and the target if it is a symbolic link',
  isError: true,
});

/** Real layouts have one or two levels. A symbolic link to a parent directory has no end. */
const maxDepth = 5;

/** Returns the file itself, or the vars files below a directory in alphabetical order. As in Ansible, they need no extension. */
export const listVarsFiles = (path: string, skipped: SkippedPath[]): readonly string[] =>
  listFiles(path, skipped, (folder, name, siblings) => {
    if (isUnrelated(name, siblings)) return false;
    if (varsExtension.test(name) || /^[^.~#]+(?:\.age)?$/.test(name)) return true;
    const misnamed = describeMisnamed(join(folder, name), name, []);
    if (misnamed !== undefined) skipped.push(misnamed);
    return false;
  });

/** Returns the file itself, or the files below a directory in alphabetical order. `includes` selects the entries. */
export function listFiles(
  path: string,
  skipped: SkippedPath[],
  includes: (folder: string, name: string, siblings: readonly string[]) => boolean,
  depth = 0,
): readonly string[] {
  const kind = getKind(path);
  if (kind === 'file') return [path];
  if (kind !== 'directory' || depth > maxDepth) {
    skipped.push(unreadable(path, kind === 'directory' ? `it is more than ${maxDepth} directories deep` : kind.reason));
    return [];
  }
  const names = listNames(path, skipped);
  return names.flatMap((name) =>
    includes(path, name, names) ? listFiles(join(path, name), skipped, includes, depth + 1) : [],
  );
}

/** Follows symbolic links. Reading a named pipe would block. */
export function getKind(path: string): 'file' | 'directory' | { readonly reason: string } {
  try {
    const stats = statSync(path, { throwIfNoEntry: false });
    if (stats === undefined) return { reason: 'it is a symbolic link to a file that does not exist' };
    if (stats.isDirectory()) return 'directory';
    return stats.isFile() ? 'file' : { reason: 'it is not a regular file' };
  } catch (error) {
    return { reason: errorMessage(error) };
  }
}
