import { createHash } from 'node:crypto';
import { createReadStream, existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { badInput } from '../core/errors.ts';
import { refuseNewerBundle } from './metadata.ts';

/** path in the bundle → sha256 */
export type Lock = ReadonlyMap<string, string>;

/** As sha256sum(1) writes and checks it, so that a bundle can be checked where there is nothing of ours. */
export const lockName = 'SHA256SUMS';

export const formatChecksums = (lock: Lock): string =>
  [...lock]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([path, sum]) => `${sum}  ${path}\n`)
    .join('');

export const parseChecksums = (text: string): Lock =>
  new Map([...text.matchAll(/^([0-9a-f]{64}) [ *](.+)$/gm)].map(([, sum = '', path = '']) => [path, sum]));

export function writeLock(folder: string, lock: Lock): void {
  const path = join(folder, lockName);
  writeFileSync(`${path}.new`, formatChecksums(lock));
  renameSync(`${path}.new`, path);
}

export async function hashFile(file: string): Promise<string> {
  const hash = createHash('sha256');
  await pipeline(createReadStream(file), hash);
  return hash.digest('hex');
}

/** What is not as the lock says, a line each; [] = every byte is. @throws BadInput when there is no lock, or the format is newer */
export async function verifyBundle(folder: string): Promise<readonly string[]> {
  refuseNewerBundle(folder);
  if (!existsSync(join(folder, lockName))) {
    throw badInput(`${folder} is no finished bundle: it has no ${lockName}`, {
      fix: 'make it with the same command without --verify; it goes on where it was',
    });
  }
  const damages: string[] = [];
  for (const [path, sum] of parseChecksums(readFileSync(join(folder, lockName), 'utf8'))) {
    const file = join(folder, path);
    if (!existsSync(file)) damages.push(`${path} is missing`);
    else if ((await hashFile(file)) !== sum) damages.push(`${path} is not what was put there`);
  }
  return damages;
}
