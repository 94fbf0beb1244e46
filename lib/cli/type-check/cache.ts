// Keeps the result of a type check for as long as its inputs have the same content.

import { createHash } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { z } from 'zod';
import { tryReadFile } from '../../core/paths.ts';
import { type CompilerError, compilerError } from './output.ts';

/** A file's path, its status and the digest of its content. The last two are empty if it is missing. */
type FileState = readonly [path: string, status: string, digest: string];

/** zod would take longer for the thousand files than reading their status does. */
const isFileList = (value: unknown): value is readonly FileState[] =>
  Array.isArray(value) && value.every((item) => Array.isArray(item) && item.every((part) => typeof part === 'string'));

const entrySchema = z.object({
  files: z.custom<readonly FileState[]>(isFileList),
  folders: z.array(z.tuple([z.string(), z.string()])),
  errors: z.array(compilerError),
});
type Entry = z.output<typeof entrySchema>;

export interface CheckInputs {
  readonly files: readonly string[];
  /** Folders in which a new source file or package could change the result. */
  readonly folders: readonly string[];
  /** When the compiler started, in milliseconds since the epoch. */
  readonly startedAt: number;
}

export interface TypeCache {
  /** Returns undefined if an input has changed. */
  read(): readonly CompilerError[] | undefined;
  write(inputs: CheckInputs, errors: readonly CompilerError[]): void;
}

const sha256 = (content: Buffer | string): string => createHash('sha256').update(content).digest('base64url');

/** Every write changes the ctime, which no program can set. So a file with the same status need not be read. */
function readStatus(path: string): string {
  const stats = statSync(path, { throwIfNoEntry: false });
  return stats === undefined ? '' : `${stats.ino} ${stats.size} ${stats.ctimeMs}`;
}

function readDigest(path: string): string {
  const content = tryReadFile(path);
  return content === undefined ? '' : sha256(content);
}

function digestFolder(path: string): string {
  const names = statSync(path, { throwIfNoEntry: false }) === undefined ? [] : readdirSync(path);
  const isInput = (name: string): boolean =>
    path.includes('/node_modules') ? !name.startsWith('.') : /\.[cm]?ts$/.test(name);
  return sha256(names.filter(isInput).toSorted().join('/'));
}

/** Opens the cache of one check of the project in `folder`. A cache that cannot be read or written only costs time. */
export function openTypeCache(folder: string, key: readonly string[]): TypeCache {
  const file = join(folder, '.konverge/types', `${sha256(key.join('\0')).slice(0, 16)}.json`);
  const save = (entry: Entry): void => {
    // A folder that root creates in another user's project would keep that user from writing journals.
    if (statSync(folder).uid !== process.geteuid?.()) return;
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    writeFileSync(file, JSON.stringify(entry), { mode: 0o600 });
  };
  return {
    read: () =>
      ignoreErrors(() => {
        const entry = entrySchema.parse(JSON.parse(readFileSync(file, 'utf8')));
        if (entry.folders.some(([path, digest]) => digestFolder(path) !== digest)) return undefined;
        const files = entry.files.map(([path, , digest]): FileState => [path, readStatus(path), digest]);
        const touched = files.filter(([, status], i) => status !== entry.files[i]?.[1]);
        if (touched.some(([path, , digest]) => readDigest(path) !== digest)) return undefined;
        if (touched.length > 0) ignoreErrors(() => save({ ...entry, files }));
        return entry.errors;
      }),
    write: ({ files, folders, startedAt }, errors) =>
      ignoreErrors(() => {
        const states = files.map((path): FileState => [path, readStatus(path), readDigest(path)]);
        // The compiler may have read such a file before it was saved.
        if (files.some((path) => (statSync(path, { throwIfNoEntry: false })?.ctimeMs ?? 0) >= startedAt)) return;
        save({ files: states, folders: folders.map((path) => [path, digestFolder(path)]), errors: [...errors] });
      }),
  };
}

function ignoreErrors<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch {
    return undefined;
  }
}
