import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { badInput } from '../../lib/core/errors.ts';
import { tryReadFile } from '../../lib/core/paths.ts';
import { bundleMetadataName, checkFormatVersion } from '../../lib/core/stored-format.ts';
import { writeAndRename } from '../../lib/core/write-file.ts';
import { hashFile } from '../../lib/local/hash-file.ts';

/** SHA-256 checksums by path in the bundle. */
export type Checksums = ReadonlyMap<string, string>;

/** The file has the format of sha256sum(1), so a bundle can be verified without konverge. */
const checksumsName = 'SHA256SUMS';

export const formatChecksums = (checksums: Checksums): string =>
  [...checksums]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([path, sha256]) => `${sha256}  ${path}\n`)
    .join('');

export const parseChecksums = (text: string): Checksums =>
  new Map([...text.matchAll(/^([0-9a-f]{64}) [ *](.+)$/gm)].map(([, sha256 = '', path = '']) => [path, sha256]));

/** Returns undefined if the bundle has never been completed. */
export function readChecksums(folder: string): Checksums | undefined {
  const path = join(folder, checksumsName);
  return existsSync(path) ? parseChecksums(readFileSync(path, 'utf8')) : undefined;
}

export async function writeChecksums(folder: string, checksums: Checksums): Promise<void> {
  const path = join(folder, checksumsName);
  await writeAndRename(path, `${path}.new`, (temp) => writeFileSync(temp, formatChecksums(checksums)));
}

/** @throws BadInput if the folder holds a bundle in a newer format */
export function refuseNewerBundle(folder: string): void {
  const metadata = tryReadFile(join(folder, bundleMetadataName))?.toString('utf8') ?? '';
  const problem = checkFormatVersion('bundle', `the bundle in ${folder}`, metadata);
  if (problem !== undefined) throw badInput(problem.message, { fix: problem.fix });
}

/** Returns one line per missing or corrupt file. @throws BadInput if the bundle is incomplete or in a newer format */
export async function verifyBundle(folder: string): Promise<readonly string[]> {
  refuseNewerBundle(folder);
  const checksums = readChecksums(folder);
  if (checksums === undefined) {
    throw badInput(`${folder} is not a complete bundle: ${checksumsName} is missing`, {
      fix: 'run the same command without --verify to create or resume it',
    });
  }
  const problems: string[] = [];
  for (const [path, sha256] of checksums) {
    const file = join(folder, path);
    if (!existsSync(file)) problems.push(`${path} is missing`);
    else if ((await hashFile(file)) !== sha256) problems.push(`${path} has a wrong checksum`);
  }
  return problems;
}
