import { closeSync, createReadStream, createWriteStream, openSync, readSync } from 'node:fs';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { badInput } from '../core/errors.ts';
import { writeAndRename } from '../core/write-file.ts';
import { decryptStream, encryptStream, isAgeFile } from './age.ts';
import { findIdentities } from './identity.ts';

/**
 * Streams `bytes` to `file` with mode 0600, encrypted if there are recipients. The file appears only when it is complete.
 * @throws any error of `bytes`; Error if a recipient is invalid
 */
export async function writeEncrypted(
  file: string,
  bytes: AsyncIterable<Uint8Array>,
  recipients: readonly string[],
): Promise<void> {
  await writeAndRename(file, `${file}.part`, async (part) => {
    const plain = Readable.toWeb(Readable.from(bytes, { objectMode: false }));
    const stored = recipients.length === 0 ? plain : await encryptStream(plain, recipients);
    await pipeline(stored, createWriteStream(part, { mode: 0o600, flush: true }));
  });
}

/** Streams a file, and decrypts it if it is an age file. @throws BadInput if the file or the identity is missing */
export async function readEncrypted(file: string): Promise<AsyncIterable<Uint8Array>> {
  const stored = Readable.toWeb(createReadStream(file));
  return isEncrypted(file) ? decryptStream(stored, findIdentities(process.env)) : stored;
}

function isEncrypted(file: string): boolean {
  const head = Buffer.alloc(200);
  try {
    const handle = openSync(file, 'r');
    readSync(handle, head);
    closeSync(handle);
  } catch (cause) {
    throw badInput(`${file} cannot be read`, { cause, fix: `check the path and permissions: ls -l ${file}` });
  }
  return isAgeFile(head);
}
