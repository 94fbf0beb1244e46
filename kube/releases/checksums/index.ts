import { getOwn, groupBy } from '../../../lib/core/objects.ts';
import { compareVersions, minorVersion } from '../../../lib/core/version.ts';
import { calico, calicoTypha } from './calico.ts';
import { programs, type Row } from './programs.ts';

/** A sha256 per CPU architecture, or a single one for an architecture-independent file. */
export type Checksum = string | { readonly amd64?: string | undefined; readonly arm64?: string | undefined };

/** The checksums of an artifact by version. */
type Sums = Readonly<Record<string, Checksum>>;

const groupByVersion = (rows: readonly Row[]): Sums =>
  Object.fromEntries(
    [...groupBy(rows, ([version]) => version)].map(([version, files]) => [
      version,
      Object.fromEntries(files.map(([, arch, sha256]) => [arch, sha256])),
    ]),
  );

export const sums: Readonly<Record<string, Sums>> = {
  calico,
  'calico-typha': calicoTypha,
  ...Object.fromEntries(Object.entries(programs).map(([name, rows]) => [name, groupByVersion(rows)])),
};

/** The built-in checksums, by keys such as `containerd-1.6.33`. */
export const knownChecksums: ReadonlyMap<string, Checksum> = new Map(
  Object.entries(sums).flatMap(([name, versions]) =>
    Object.entries(versions).map(([version, checksum]) => [`${name}-${version}`, checksum] as const),
  ),
);

export const knownChecksum = (key: string): Checksum | undefined => knownChecksums.get(key);

/** Returns the newest release of the minor version of `version` that has a built-in checksum. `name` is a key of `sums`. */
export const newestKnownPatch = (name: string, version: string): string | undefined =>
  Object.keys(getOwn(sums, name) ?? {})
    .filter((known) => minorVersion(known) === minorVersion(version))
    .toSorted(compareVersions)
    .at(-1);
