import { createHash } from 'node:crypto';
import {
  closeSync,
  createReadStream,
  existsSync,
  openSync,
  readFileSync,
  readSync,
  type Stats,
  statSync,
} from 'node:fs';
import { join } from 'node:path';
import type { ByteStream } from '../core/byte-stream.ts';
import { badInput, errorMessage } from '../core/errors.ts';
import { readTextFile } from '../core/input-file.ts';
import { wholeRunState } from '../core/run.ts';
import { requireText } from '../core/text.ts';
import { type LocalPath, resolveSource } from './role-files.ts';

/** A regular file on the controller. Its stream fails if the content no longer has the checksum. */
export interface LocalFile extends ByteStream {
  readonly path: string;
  readonly sha256: string;
  /** Reads the whole file into memory. */
  read(): Buffer;
}

const chunkSize = 256 * 1024;
const getUsedSources = wholeRunState(() => new Map<string, string>());

/** Returns the digest of each file and directory that a resource has named as its source so far, by path. */
export const sourceDigests = (): ReadonlyMap<string, string> => getUsedSources();

export const recordSource = (path: string, digest: string): void => void getUsedSources().set(path, digest);

/** Resolves and hashes the source of a resource. @throws BadInput unless it is a readable regular file */
export function localFile(what: string, from: LocalPath): LocalFile {
  const path = resolveSource(what, from);
  const stats = readingSource(what, path, () => statSync(path));
  if (!stats.isFile()) {
    throw badInput(`${what}: ${path} is not a regular file`, { fix: 'name a file, or copy a directory with tree()' });
  }
  const file = readingSource(what, path, () => toLocalFile(path, stats));
  recordSource(path, file.sha256);
  return file;
}

/** @throws BadInput if the source does not exist */
export function isLocalDirectory(what: string, from: LocalPath): boolean {
  const path = resolveSource(what, from);
  return readingSource(what, path, () => statSync(path)).isDirectory();
}

/** Returns the text of the file `name` in a directory, if it exists. @throws BadInput if it cannot be read */
export function readOptionalFile(what: string, directory: LocalPath, name: string): string | undefined {
  const path = join(resolveSource(what, directory), name);
  return existsSync(path) ? requireText(`${what}: ${path}`, readTextFile(path)) : undefined;
}

/** Turns a file system error of `read` into BadInput. */
export function readingSource<Result>(what: string, path: string, read: () => Result): Result {
  try {
    return read();
  } catch (cause) {
    throw badInput(`${what}: cannot read ${path} on the controller (${errorMessage(cause).split(',', 1).join('')})`, {
      fix: "check the name and permissions; a relative path starts in the role's files/ directory",
      cause,
    });
  }
}

export function toLocalFile(path: string, stats: Stats): LocalFile {
  const sha256 = hashFile(path, stats);
  return {
    path,
    sha256,
    size: stats.size,
    read: () => readFileSync(path),
    async *chunks() {
      const hash = createHash('sha256');
      // Opening a stream takes longer than reading a small file.
      const parts = stats.size <= chunkSize ? [readFileSync(path)] : readInChunks(path);
      for await (const chunk of parts) {
        hash.update(chunk);
        yield chunk;
      }
      if (hash.digest('hex') !== sha256) throw new Error(`${path} was modified during the run`);
    },
  };
}

const readInChunks = (path: string): AsyncIterable<Buffer> => createReadStream(path, { highWaterMark: chunkSize });

const checksums = new Map<string, { readonly identity: string; readonly sha256: string }>();
let buffer: Buffer | undefined;

/** Timestamps advance once per kernel tick, so a file that is younger could change again without a new ctime. */
const minAgeMs = 20;

/** Returns the sha256 of a file, in constant memory. A file is hashed once, however many hosts and passes use it. */
export function hashFile(path: string, stats: Stats = statSync(path)): string {
  const identity = `${stats.ino} ${stats.size} ${stats.ctimeMs}`;
  const cached = checksums.get(path);
  if (cached?.identity === identity) return cached.sha256;
  const isSettled = Math.abs(Date.now() - stats.ctimeMs) > minAgeMs;
  const hash = createHash('sha256');
  buffer ??= Buffer.allocUnsafe(chunkSize);
  const fd = openSync(path, 'r');
  try {
    for (let size = readSync(fd, buffer); size > 0; size = readSync(fd, buffer)) hash.update(buffer.subarray(0, size));
  } finally {
    closeSync(fd);
  }
  const sha256 = hash.digest('hex');
  if (isSettled) checksums.set(path, { identity, sha256 });
  return sha256;
}
