import { closeSync, createReadStream, createWriteStream, openSync, readSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { badInput } from '../core/errors.ts';
import { decryptStream, encryptStream, isAgeFile } from './age.ts';
import { findIdentities } from './identity.ts';

/**
 * Afterwards `file` holds all of `bytes`, mode 0600, encrypted where there are recipients; before that there is no such file.
 * Never held in memory as a whole. @throws what `bytes` throws; Error of age when one is no recipient
 */
export async function writeEncrypted(
  file: string,
  bytes: AsyncIterable<Uint8Array>,
  recipients: readonly string[],
): Promise<void> {
  const part = `${file}.part`;
  try {
    const plain = Readable.toWeb(Readable.from(bytes, { objectMode: false }));
    const stored = recipients.length === 0 ? plain : await encryptStream(plain, recipients);
    await pipeline(stored, createWriteStream(part, { mode: 0o600, flush: true }));
    await rename(part, file);
  } catch (error) {
    await rm(part, { force: true });
    throw error;
  }
}

/** The bytes of a file, decrypted where it is one of age. @throws BadInput when there is no such file, or no identity */
export async function readEncrypted(file: string): Promise<AsyncIterable<Uint8Array>> {
  const stored = Readable.toWeb(createReadStream(file));
  return isSealed(file) ? decryptStream(stored, findIdentities(process.env)) : stored;
}

function isSealed(file: string): boolean {
  const head = Buffer.alloc(200);
  try {
    const handle = openSync(file, 'r');
    readSync(handle, head);
    closeSync(handle);
  } catch (cause) {
    throw badInput(`${file} cannot be read`, { cause, fix: `ls -l ${file}` });
  }
  return isAgeFile(head);
}
