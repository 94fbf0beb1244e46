// Remembers that a type check has passed, for as long as its inputs have the same content. A failure is never kept.

import { createHash } from 'node:crypto';
import { type Dirent, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { tryReadFile } from '../../core/paths.ts';

export interface CheckInputs {
  /** Files whose content matters. */
  readonly file: readonly string[];
  /** Source files that matter only once they declare types for other files. */
  readonly unread: readonly string[];
  /** Folders in which a new source file or package could change the result. */
  readonly folder: readonly string[];
}

export interface TypeCache {
  hasPassed(): boolean;
  /** `startedAt` is when the compiler started, in milliseconds since the epoch. */
  recordPass(inputs: CheckInputs, startedAt: number): void;
}

const kinds = ['file', 'unread', 'folder'] as const;

/** The status is empty if the path is missing. */
type InputState = readonly [kind: keyof CheckInputs, path: string, status: string, digest: string];

/** zod would take longer for the thousand inputs than reading their status does. */
const isStateList = (value: unknown): value is readonly InputState[] =>
  Array.isArray(value) && value.length > 0 && value.every((item) => Array.isArray(item) && item.length === 4);

const sha256 = (content: Buffer | string): string => createHash('sha256').update(content).digest('base64url');

/** Whether a file declares types for other files without being imported, as register.ts does. */
export const isAmbient = (file: string): boolean =>
  /\.d\.[cm]?ts$/.test(file) || /^declare (?:module|global)\b/m.test(tryReadFile(file)?.toString() ?? '');

export const tryReadFolder = (path: string): readonly Dirent[] =>
  ignoreErrors(() => readdirSync(path, { withFileTypes: true })) ?? [];

/** Every write changes the ctime, which no program can set. So a path with the same status need not be read. */
function readStatus(path: string): string {
  const stats = statSync(path, { throwIfNoEntry: false });
  return stats === undefined ? '' : `${stats.ino} ${stats.size} ${stats.ctimeMs}`;
}

function listSourcesAndFolders(path: string): readonly string[] {
  const isInput = (entry: Dirent): boolean =>
    !entry.name.startsWith('.') && (!entry.isFile() || /\.[cm]?[jt]sx?$|^package\.json$/.test(entry.name));
  return tryReadFolder(path).flatMap((entry) => (isInput(entry) ? entry.name : []));
}

function readDigest(kind: keyof CheckInputs, path: string): string {
  if (kind === 'unread') return String(isAmbient(path));
  if (kind === 'folder') return sha256(listSourcesAndFolders(path).toSorted().join('/'));
  const content = tryReadFile(path);
  return content === undefined ? '' : sha256(content);
}

/** Opens the cache of one check of the project in `folder`. A cache that cannot be read or written only costs time. */
export function openTypeCache(folder: string, key: readonly string[]): TypeCache {
  const file = join(folder, '.konverge/types', `${sha256(key.join('\0')).slice(0, 16)}.json`);
  const save = (states: readonly InputState[]): void => {
    // A folder that root creates in another user's project would keep that user from writing journals.
    if (statSync(folder).uid !== process.geteuid?.()) return;
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    writeFileSync(file, JSON.stringify(states), { mode: 0o600 });
  };
  const hasPassed = (): boolean => {
    const saved: unknown = JSON.parse(readFileSync(file, 'utf8'));
    if (!isStateList(saved)) return false;
    const states = saved.map(([kind, path, , digest]): InputState => [kind, path, readStatus(path), digest]);
    const touched = states.filter(([, , status], i) => status !== saved[i]?.[2]);
    if (touched.some(([kind, path, , digest]) => readDigest(kind, path) !== digest)) return false;
    if (touched.length > 0) ignoreErrors(() => save(states));
    return true;
  };
  return {
    hasPassed: () => ignoreErrors(hasPassed) ?? false,
    recordPass: (inputs, startedAt) =>
      ignoreErrors(() => {
        const states = kinds.flatMap((kind) =>
          inputs[kind].map((path): InputState => [kind, path, readStatus(path), readDigest(kind, path)]),
        );
        if (!hasChangedSince(inputs, startedAt)) save(states);
      }),
  };
}

/** Whether a file was saved or added while the compiler ran, which may have missed that. */
function hasChangedSince({ file, unread, folder }: CheckInputs, startedAt: number): boolean {
  const isNew = (path: string): boolean => (statSync(path, { throwIfNoEntry: false })?.ctimeMs ?? 0) >= startedAt;
  // A log or a temporary file changes its folder too.
  const neighbors = folder.filter(isNew).flatMap((path) => tryReadFolder(path).map(({ name }) => join(path, name)));
  return [...file, ...unread, ...neighbors.filter((path) => /\.[cm]?tsx?$/.test(path))].some(isNew);
}

function ignoreErrors<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch {
    return undefined;
  }
}
