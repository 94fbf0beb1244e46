import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { commandFailed } from '../../lib/core/errors.ts';
import { hashFile } from '../../lib/local/hash-file.ts';
import { runLocal } from '../../lib/local/local-shell.ts';
import { fetchScript } from '../../lib/resources/files/fetch.ts';
import { withoutProgress } from '../../lib/resources/transfers/retry.ts';
import { lines, sh } from '../../lib/script/sh.ts';
import { type Checksums, readChecksums, refuseNewerBundle } from './checksums.ts';

export interface BundleFile {
  readonly path: string;
  /** Without a checksum, the first download is trusted and kept. */
  readonly sha256?: string | undefined;
  /** The sources, in order of preference. */
  readonly urls: readonly string[];
}

/** The directory in which a bundle is built. */
export interface Store {
  readonly folder: string;
  /** Holds partial downloads and temporary files until the bundle is complete. */
  readonly workDir: string;
  /** Downloads a file unless it is present and intact. @throws CommandFailed if every source fails */
  readonly fetch: (file: BundleFile) => Promise<void>;
  /** Moves the file at `from` into the bundle and records its checksum. */
  readonly put: (path: string, from: string, sha256: string) => void;
  /** Records the checksum of a file that is already in the bundle. */
  readonly keep: (path: string, sha256: string) => void;
  /** Reports a problem that did not stop the run, such as a failed source. */
  readonly warn: (line: string) => void;
  /** Returns the checksums of every file that was fetched, put or kept. */
  readonly lock: () => Checksums;
}

interface StoreOptions {
  readonly warn: Store['warn'];
  /** How long a download may stall before the next source is tried. */
  readonly stallSeconds?: number;
}

/** @throws BadInput if the folder holds a bundle in a newer format */
export function openStore(folder: string, { warn, stallSeconds = 15 }: StoreOptions): Store {
  refuseNewerBundle(folder);
  const workDir = join(folder, '.unfinished');
  mkdirSync(workDir, { recursive: true });
  const previous = readChecksums(folder);
  const checksums = new Map<string, string>();
  const put: Store['put'] = (path, from, sha256) => {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    renameSync(from, join(folder, path));
    checksums.set(path, sha256);
  };
  return {
    folder,
    workDir,
    warn,
    async fetch({ path, sha256, urls }) {
      // Paths come from repository indexes, which are untrusted.
      if (path.split('/').includes('..')) throw commandFailed(`${path} is outside the bundle`);
      const file = join(folder, path);
      const actual = existsSync(file) ? await hashFile(file) : undefined;
      if (actual !== undefined && actual === (sha256 ?? checksums.get(path) ?? previous?.get(path) ?? actual)) {
        checksums.set(path, actual);
        return;
      }
      const part = join(workDir, path.replaceAll('/', '_'));
      const failures = await download(part, { path, sha256, urls }, stallSeconds);
      for (const failure of failures) warn(`${path}: ${failure}; used the next source`);
      put(path, part, sha256 ?? (await hashFile(part)));
    },
    put,
    keep: (path, sha256) => checksums.set(path, sha256),
    lock: () => checksums,
  };
}

/** Returns the absolute path of the file with this checksum, or undefined if the bundle has none so far. */
export function findByChecksum({ folder, lock }: Store, sha256: string): string | undefined {
  const [path] = [...lock()].find(([, checksum]) => checksum === sha256) ?? [];
  return path === undefined ? undefined : join(folder, path);
}

/** Creates an empty private directory for a tool's temporary files. */
export function createScratchDir({ workDir }: Store, name: string): string {
  const path = join(workDir, name);
  rmSync(path, { recursive: true, force: true });
  mkdirSync(path, { mode: 0o700 });
  return path;
}

/** Returns the errors of the sources that failed before one succeeded. @throws CommandFailed if all fail */
async function download(
  part: string,
  { path, sha256, urls }: BundleFile,
  stallSeconds: number,
): Promise<readonly string[]> {
  // Wait for any curl from a killed run that is still writing to the file.
  const takeLock = sh`part=${part}; exec 9>${`${part}.lock`} && flock 9 || exit 83`;
  const script = fetchScript({ urls, sha256: sha256 ?? false }, stallSeconds);
  const { code, stderr } = await runLocal(lines(takeLock, script));
  const said = withoutProgress(stderr);
  if (code === 0) return said.split('\n').filter((line) => line !== '');
  throw commandFailed(`${path}: download failed from every source`, {
    said,
    fix: 'run the same command again when a source is available; completed downloads are kept',
  });
}
