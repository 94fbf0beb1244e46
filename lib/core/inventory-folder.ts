import { getAtPath, isObject } from './objects.ts';

/** Kept beside the var `checksums`, like the pins, so that it follows every copy of the vars without appearing in them. */
const foldersByChecksums = new WeakMap<object, string>();

export function attachFolder(vars: unknown, folder: string): void {
  const checksums = getAtPath(vars, ['checksums']);
  if (isObject(checksums)) foldersByChecksums.set(checksums, folder);
}

/** Returns the directory of the inventory file that these vars were loaded from, or else the working directory. */
export const getInventoryFolder = ({ checksums }: { readonly checksums: object }): string =>
  foldersByChecksums.get(checksums) ?? '.';
