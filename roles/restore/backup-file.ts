import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { badInput } from '../../lib/index.ts';
import { checkFormatVersion, readEncrypted } from '../../lib/internal.ts';

const blockSize = 512;

/** Reads the start of a backup on the controller. @throws BadInput when its format is newer than this konverge reads */
export async function refuseNewerBackup(file: string): Promise<void> {
  // A damaged archive or a missing identity is reported where the backup is unpacked and verified in full: see stage.ts.
  const about = await readAbout(file).catch(() => undefined);
  const newer = checkFormatVersion('backup', `the backup ${file}`, about ?? '');
  if (newer !== undefined) throw badInput(newer.message, { fix: newer.fix });
}

/** konverge writes about.json first, so the size of the snapshot does not matter. */
async function readAbout(file: string): Promise<string | undefined> {
  const tar = pipeline(Readable.from(await readEncrypted(file)), createGunzip(), () => undefined);
  return tarEntry(tar, 'about.json');
}

/** The text of a small file in a tar stream, which is read no further. A header has the name at 0 and the octal size at 124: tar(5). */
async function tarEntry(tar: AsyncIterable<Uint8Array>, name: string): Promise<string | undefined> {
  let pending = Buffer.alloc(0);
  let nextHeader = 0;
  for await (const chunk of tar) {
    pending = Buffer.concat([pending, chunk]);
    while (pending.length >= nextHeader + blockSize) {
      const size = Number.parseInt(pending.toString('latin1', nextHeader + 124, nextHeader + 136), 8);
      if (!(size >= 0)) return undefined;
      const start = nextHeader + blockSize;
      if (pending.toString('latin1', nextHeader, nextHeader + name.length + 1) === `${name}\0`) {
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
