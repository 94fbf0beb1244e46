import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { tryReadFile } from '../core/paths.ts';
import { badInput } from '../core/errors.ts';
import { konvergeVersion } from '../core/package-version.ts';
import { bundleMetadataName, checkFormatVersion, formatVersions } from '../core/stored-format.ts';

/** Writes the versions of the format and of konverge to `file`. No timestamp: equal bundles have equal checksums. */
export function writeMetadata(file: string): void {
  writeFileSync(file, `${JSON.stringify({ schema: formatVersions.bundle, konverge: konvergeVersion })}\n`);
}

/** @throws BadInput when the folder holds a bundle in a newer format */
export function refuseNewerBundle(folder: string): void {
  const metadata = tryReadFile(join(folder, bundleMetadataName))?.toString('utf8') ?? '';
  const newer = checkFormatVersion('bundle', `the bundle in ${folder}`, metadata);
  if (newer !== undefined) throw badInput(newer.message, { fix: newer.fix });
}
