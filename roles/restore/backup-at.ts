import { createHash } from 'node:crypto';
import { closeSync, openSync, readSync } from 'node:fs';
import { resolve } from 'node:path';
import { badInput } from '../../lib/index.ts';

/** A backup on this machine, and its sum. @throws BadInput when it cannot be read */
export function resolveBackupFile(file: string): { readonly from: string; readonly sha256: string } {
  const from = resolve(file);
  const hash = createHash('sha256');
  const piece = Buffer.alloc(1_048_576);
  try {
    const handle = openSync(from, 'r');
    for (let read = readSync(handle, piece); read > 0; read = readSync(handle, piece)) {
      hash.update(piece.subarray(0, read));
    }
    closeSync(handle);
  } catch (cause) {
    throw badInput(`--from ${file} cannot be read`, { cause, fix: 'name a file that npx konverge backup has made' });
  }
  return { from, sha256: hash.digest('hex') };
}
