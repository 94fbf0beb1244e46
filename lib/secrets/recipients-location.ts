// Finds the list of readers that applies to a file.

import { existsSync, lstatSync, readdirSync, realpathSync } from 'node:fs';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import { readTextFile } from '../core/input-file.ts';
import { editDistance } from '../core/suggest.ts';

/** One public key per line, and `#` comments. It applies to its directory and to those below. */
export const recipientsFile = '.age-recipients';

export const displayPath = (path: string): string => relative(process.cwd(), path) || '.';

/** Follows symbolic links. The file itself may be missing. */
export function resolveLinks(path: string): string {
  if (existsSync(path)) return realpathSync(path);
  return join(resolveLinks(dirname(resolve(path))), basename(path));
}

/** Whether `path` is `folder` or below it. */
export const isWithin = (path: string, folder: string): boolean => relative(folder, path).split(sep)[0] !== '..';

/** Returns `folder` and its parents, up to `root` if that is one of them. */
function listFoldersUpwards(folder: string, root: string): readonly string[] {
  const isLast = folder === root || folder === dirname(folder);
  return isLast ? [folder] : [folder, ...listFoldersUpwards(dirname(folder), root)];
}

/** A broken link counts, because the next list above may have more readers. */
function findListIn(folder: string): string | undefined {
  const file = join(folder, recipientsFile);
  return existsSync(`${folder}/`) && lstatSync(file, { throwIfNoEntry: false }) !== undefined ? file : undefined;
}

function findNearest(folder: string, root: string, findIn: (folder: string) => string | undefined): string {
  for (const candidate of listFoldersUpwards(folder, root)) {
    const list = findIn(candidate);
    if (list !== undefined) return list;
  }
  return join(root, recipientsFile);
}

/**
 * Returns the nearest list above the real location of `file`, so that it has the same readers under all its names.
 * Within the project `root`, the search ends there. Without a result, the list of `root` applies, which may be missing.
 */
export const recipientsFileOf = (file: string, root: string): string =>
  recipientsFileIn(dirname(resolveLinks(file)), root);

/** Like `recipientsFileOf`, for any file in `folder`. */
export const recipientsFileIn = (folder: string, root: string): string =>
  findNearest(resolveLinks(folder), resolveLinks(root), findListIn);

/** Returns the list that a user expects from the path of a file: it follows no link, and may be misspelled or misplaced. */
export function expectedListOf(file: string, root: string): string {
  const project = resolveLinks(root);
  const findIn = (folder: string): string | undefined =>
    findListIn(folder) ??
    (isWithin(project, folder) ? undefined : (findMisspelledListIn(folder) ?? findListBeside(folder)));
  return findNearest(dirname(resolve(file)), project, findIn);
}

const varsFolders = ['group_vars', 'host_vars'];

/** If an inventory has no list, that of one of its vars folders is probably meant for the other too. */
function findListBeside(folder: string): string | undefined {
  const inventory = dirname(folder);
  if (!varsFolders.includes(basename(folder)) || findListIn(inventory) !== undefined) return undefined;
  return varsFolders.map((name) => findListIn(join(inventory, name))).find((list) => list !== undefined);
}

function findMisspelledListIn(folder: string): string | undefined {
  try {
    return readdirSync(folder)
      .filter(resemblesListName)
      .map((name) => join(folder, name))
      .find((file) => /^\s*age1/m.test(readTextFile(file).text ?? ''));
  } catch {
    return undefined;
  }
}

/** True for `age-recipients`, `.age_recipient` and `.age-recipients.txt`, but not for a backup or an example. */
function resemblesListName(name: string): boolean {
  const letters = name.toLowerCase().replaceAll(/\.txt$|[._ -]/g, '');
  return /^[a-z]+$/.test(letters) && editDistance(letters, 'agerecipients') <= 2;
}

/** Returns what to pass to `rekey` for a file: its group_vars or host_vars if the same list applies there, or the file. */
export function rekeyPathOf(file: string, list: string): string {
  const real = resolveLinks(file);
  const folders = listFoldersUpwards(dirname(real), dirname(list));
  return folders.find((folder) => varsFolders.includes(basename(folder))) ?? real;
}
