import { existsSync, mkdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { commandFailed } from '../core/errors.ts';
import { fetchScript } from '../resources/files/fetch.ts';
import { lines, type Script, sh } from '../script/sh.ts';
import { hashFile, type Lock, lockName, parseChecksums } from './checksums.ts';
import { shell } from './local-shell.ts';
import { refuseNewerBundle } from './metadata.ts';

/** A file of a bundle, and who may have it. */
export interface BundleFile {
  readonly path: string;
  /** undefined = nobody has told it: the first one seen is kept */
  readonly sha256?: string | undefined;
  /** tried in order */
  readonly urls: readonly string[];
}

/** The folder that a bundle is made in. */
export interface Store {
  readonly folder: string;
  /** where what is under way gathers; it goes when the bundle is complete */
  readonly unfinished: string;
  /** Afterwards the file is there. What is there already is fetched only if it has changed. @throws CommandFailed when no source gave it */
  readonly fetch: (wanted: BundleFile) => Promise<void>;
  /** The file at `from`, which has this sum, takes its place in the bundle. */
  readonly put: (path: string, from: string, sha256: string) => void;
  /** Notes a file that is in its place, with its sum. */
  readonly keep: (path: string, sha256: string) => void;
  /** hears of each source that failed where another one did not */
  readonly warn: (line: string) => void;
  /** everything that was fetched, put or kept */
  readonly lock: () => Lock;
}

interface StoreOptions {
  readonly warn: Store['warn'];
  /** seconds that a source may stand still */
  readonly patience?: number;
}

/** @throws BadInput when the folder holds a bundle in a newer format */
export function openStore(folder: string, { warn: told, patience = 15 }: StoreOptions): Store {
  refuseNewerBundle(folder);
  const unfinished = join(folder, '.unfinished');
  mkdirSync(unfinished, { recursive: true });
  const before = lockBefore(folder);
  const kept = new Map<string, string>();
  const place = (path: string, from: string): void => {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    renameSync(from, join(folder, path));
  };
  return {
    folder,
    unfinished,
    warn: told,
    async fetch({ path, sha256, urls }) {
      // Lists of others name files.
      if (path.split('/').includes('..')) throw commandFailed(`${path} would lie outside of the bundle`);
      const file = join(folder, path);
      const found = existsSync(file) ? await hashFile(file) : undefined;
      if (found === undefined || found !== (sha256 ?? kept.get(path) ?? before.get(path) ?? found)) {
        const part = join(unfinished, path.replaceAll('/', '_'));
        const failures = await download(part, { path, sha256, urls }, patience);
        for (const each of failures) told(`${path}: ${each}; the next source had it`);
        place(path, part);
      }
      kept.set(path, sha256 ?? (await hashFile(file)));
    },
    put(path, from, sha256) {
      place(path, from);
      kept.set(path, sha256);
    },
    keep: (path, sha256) => kept.set(path, sha256),
    lock: () => kept,
  };
}

function lockBefore(folder: string): Lock {
  const path = join(folder, lockName);
  return existsSync(path) ? parseChecksums(readFileSync(path, 'utf8')) : new Map();
}

/** An empty folder for what a program needs on the way. */
export function scratch({ unfinished }: Store, name: string): string {
  const path = join(unfinished, name);
  rmSync(path, { recursive: true, force: true });
  mkdirSync(path, { mode: 0o700 });
  return path;
}

/** Ends the run's leftovers: what another run would have gone on with. */
export const tidy = ({ unfinished }: Store): void => rmSync(unfinished, { recursive: true, force: true });

/** What the sources said that failed before one gave the file. @throws CommandFailed with what all said */
async function download(
  part: string,
  { path, sha256, urls }: BundleFile,
  patience: number,
): Promise<readonly string[]> {
  // A run that was killed may have left a curl that still writes there: it is waited for.
  const alone = sh`part=${part}; exec 9>${`${part}.lock`} && flock 9 || exit 83`;
  const get = sha256 === undefined ? firstSeen(urls) : fetchScript({ urls, sha256, patience });
  const { code, stderr } = await shell(lines(alone, get));
  if (code === 0) return stderr.split('\n').filter((line) => line !== '');
  throw commandFailed(`${path}: no source gave it`, {
    said: stderr,
    fix: 'what is complete stays: run the same command again when the sources are well',
  });
}

const firstSeen = (urls: readonly string[]): Script => sh`
for url in ${urls}; do
  said=$(curl -fsSL --connect-timeout 20 --max-time 120 -o "$part" "$url" 2>&1) && exit 0
  printf '%s: %s\n' "$url" "$said" >&2
done
exit 82`;
