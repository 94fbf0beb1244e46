import { createHash } from 'node:crypto';
import { closeSync, openSync, readSync } from 'node:fs';
import { resolve } from 'node:path';
import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { badInput } from '../../lib/index.ts';
import { checkFormatVersion, readEncrypted } from '../../lib/internal.ts';

/** Returns the absolute path and sha256 of a backup on the controller. @throws BadInput if it cannot be read */
export function resolveBackupFile(file: string): { readonly from: string; readonly sha256: string } {
  const from = resolve(file);
  const hash = createHash('sha256');
  const chunk = Buffer.alloc(1_048_576);
  try {
    const handle = openSync(from, 'r');
    for (let read = readSync(handle, chunk); read > 0; read = readSync(handle, chunk)) {
      hash.update(chunk.subarray(0, read));
    }
    closeSync(handle);
  } catch (cause) {
    throw badInput(`--from ${file} cannot be read`, { cause, fix: 'pass a file created by npx konverge backup' });
  }
  return { from, sha256: hash.digest('hex') };
}

const blockSize = 512;

/**
 * Reads the start of a backup on the controller.
 * @throws BadInput if its format is newer than this konverge supports
 */
export async function refuseNewerBackup(file: string): Promise<void> {
  // A damaged archive or a missing identity is reported where the backup is unpacked and verified in full: see stage.ts.
  const about = await readBackupEntry(file, 'about.json').catch(() => undefined);
  const newer = checkFormatVersion('backup', `the backup ${file}`, about ?? '');
  if (newer !== undefined) throw badInput(newer.message, { fix: newer.fix });
}

/** Returns a small file of a backup. konverge writes the snapshot last, so its size does not matter. */
export async function readBackupEntry(file: string, name: string): Promise<string | undefined> {
  const tar = pipeline(Readable.from(await readEncrypted(file)), createGunzip(), () => undefined);
  return readTarEntry(tar, name, name === 'about.json' ? undefined : 'snapshot.db');
}

/**
 * Reads a tar stream up to a small file and returns its text. Headers have the name at 0 and the octal size at 124:
 * tar(5).
 */
async function readTarEntry(
  tar: AsyncIterable<Uint8Array>,
  name: string,
  lastEntry?: string,
): Promise<string | undefined> {
  let pending = Buffer.alloc(0);
  let nextHeader = 0;
  for await (const chunk of tar) {
    pending = Buffer.concat([pending, chunk]);
    while (pending.length >= nextHeader + blockSize) {
      const size = Number.parseInt(pending.toString('latin1', nextHeader + 124, nextHeader + 136), 8);
      if (!(size >= 0)) return undefined;
      const start = nextHeader + blockSize;
      const [entry] = pending.toString('latin1', nextHeader, nextHeader + 100).split('\0');
      if (entry === lastEntry) return undefined;
      if (entry === name) {
        if (pending.length < start + size) break;
        return pending.toString('utf8', start, start + size);
      }
      nextHeader = start + Math.ceil(size / blockSize) * blockSize;
    }
    const skipped = Math.min(nextHeader, pending.length);
    pending = pending.subarray(skipped);
    nextHeader -= skipped;
  }
  return undefined;
}
