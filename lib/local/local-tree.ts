import { hash } from 'node:crypto';
import { lstatSync, readdirSync, readlinkSync, type Stats, statSync } from 'node:fs';
import { join } from 'node:path';
import { badInput } from '../core/errors.ts';
import { type Fault, fault } from '../core/faults.ts';
import { type LocalPath, resolveSource } from './role-files.ts';
import { type LocalFile, readingSource, recordSource, toLocalFile } from './sources.ts';

/** An entry below a directory. `path` is relative to it. */
export type LocalEntry = { readonly path: string } & (
  | { readonly type: 'directory' }
  | { readonly type: 'file'; readonly file: LocalFile; readonly isExecutable: boolean }
  | { readonly type: 'symlink'; readonly target: string }
);

export interface LocalTree {
  /** Sorted by name, each directory before its entries. */
  readonly entries: readonly LocalEntry[];
  /** The sha256 of all names, types, contents, executable bits and link targets. */
  readonly digest: string;
  /** What is wrong with a copy that keeps the modes. */
  readonly faults: readonly Fault[];
}

export interface ListOptions {
  readonly isExcluded: (path: string) => boolean;
  readonly followLinks: boolean;
}

/** Lists and hashes a directory on the controller. @throws BadInput if it, or an entry of it, cannot be copied */
export function localTree(what: string, from: LocalPath, options: ListOptions): LocalTree {
  const root = resolveSource(what, from);
  const stats = readingSource(what, root, () => statSync(root));
  if (!stats.isDirectory()) {
    throw badInput(`${what}: ${root} is not a directory`, { fix: 'name a directory, or copy a file with file()' });
  }
  const entries = [...walk({ ...options, what, root }, '', [stats])];
  const noModes = fault('tree-modes', {
    message: `${what}: every file in ${root} has mode 0777, as on a Windows drive in WSL, so all would become executable`,
    fix: 'move the project to a Linux file system, or correct the modes with chmod',
  });
  const digest = hash('sha256', JSON.stringify(entries.map(describe)));
  // Several resources may copy different parts of one directory.
  recordSource(`${root} ${digest}`, digest);
  return { entries, digest, faults: hasNoModes(root, stats, entries) ? [noModes] : [] };
}

const isOpenToAll = ({ mode }: Stats): boolean => (mode & 0o777) === 0o777;

/** A file system that stores no modes reports 0777 for every path. */
function hasNoModes(root: string, stats: Stats, entries: readonly LocalEntry[]): boolean {
  if (!isOpenToAll(stats)) return false;
  const files = entries.filter(({ type }) => type === 'file');
  return files.length > 0 && files.every(({ path }) => isOpenToAll(statSync(join(root, path))));
}

/** Matches the files that macOS's Finder and Windows write beside the user's own. */
const desktopMetadata = /^\.DS_Store$|:Zone\.Identifier$/;

function describe(entry: LocalEntry): readonly unknown[] {
  if (entry.type === 'file') return [entry.path, entry.file.sha256, entry.isExecutable];
  return entry.type === 'symlink' ? [entry.path, entry.target] : [entry.path];
}

interface Walk extends ListOptions {
  readonly what: string;
  readonly root: string;
}

function* walk(options: Walk, dir: string, parents: readonly Stats[]): Generator<LocalEntry> {
  const { what, root } = options;
  for (const name of readingSource(what, join(root, dir), () => readdirSync(join(root, dir))).toSorted()) {
    const path = join(dir, name);
    if (options.isExcluded(path) || desktopMetadata.test(name)) continue;
    const source = join(root, path);
    const reject = (reason: string): Error =>
      badInput(`${what}: ${JSON.stringify(source)} ${reason}`, { fix: 'rename or remove it, or list it in `exclude`' });
    if (/[\n\r]/.test(name)) throw reject('has a line break in its name');
    const stats = readingSource(what, source, () => (options.followLinks ? statSync(source) : lstatSync(source)));
    if (stats.isFile()) {
      const file = readingSource(what, source, () => toLocalFile(source, stats));
      yield { path, type: 'file', file, isExecutable: (stats.mode & 0o100) !== 0 };
    } else if (stats.isSymbolicLink()) {
      const target = readlinkSync(source);
      if (target.includes('\n')) throw reject('has a line break in its target');
      yield { path, type: 'symlink', target };
    } else if (stats.isDirectory()) {
      if (parents.some(({ dev, ino }) => dev === stats.dev && ino === stats.ino)) throw reject('is a loop of symlinks');
      yield { path, type: 'directory' };
      yield* walk(options, path, [...parents, stats]);
    } else throw reject('is a device, socket or pipe');
  }
}
