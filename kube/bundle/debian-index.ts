import { relative } from 'node:path';

/** A Debian archive: https://wiki.debian.org/DebianRepository/Format */
export interface DebianArchive {
  /** Its directory in the bundle. */
  readonly path: string;
  /** Release names such as `bookworm`, or `/` for a flat repository. */
  readonly suites: readonly string[];
  /** Empty for a flat repository. */
  readonly components: readonly string[];
  /** The file with its signing keys. */
  readonly signedBy: string;
}

export const releaseDir = (path: string, suite: string): string => (suite === '/' ? path : `${path}/dists/${suite}`);

/**
 * Returns the Packages indexes that apt fetches for a suite, with their checksums, from the text of its InRelease.
 * Like apt, it prefers xz to gz to no compression.
 */
export function parsePackageIndexes(
  release: string,
  arch: string,
  components: readonly string[],
): readonly { readonly name: string; readonly sha256: string }[] {
  const [, section = ''] = /^SHA256:\n((?: .*\n)+)/m.exec(release) ?? [];
  const checksums = new Map(
    [...section.matchAll(/^ ([0-9a-f]{64}) +\d+ (\S+)$/gm)].map(([, sha256 = '', name = '']) => [name, sha256]),
  );
  const indexes =
    components.length === 0 ? ['Packages'] : components.map((component) => `${component}/binary-${arch}/Packages`);
  return indexes.flatMap((index) => {
    const name = [`${index}.xz`, `${index}.gz`, index].find((file) => checksums.has(file));
    const sha256 = checksums.get(name ?? '');
    return name === undefined || sha256 === undefined ? [] : [{ name, sha256 }];
  });
}

/** Parses the output of apt-get(8) --print-uris for packages under `folder` into checksums by relative path. */
export function parsePrintedUris(text: string, folder: string): ReadonlyMap<string, string> {
  const matches = text.matchAll(/^'file:(\S+)' \S+ \d+ SHA256:([0-9a-f]{64})$/gm);
  return new Map([...matches].map(([, uri = '', sha256 = '']) => [relative(folder, decodeURIComponent(uri)), sha256]));
}

/** Renders sources.list(5) entries for archives under `folder`. */
export const renderAptSources = (folder: string, arch: string, archives: readonly DebianArchive[]): string =>
  archives
    .map(({ path, suites, components, signedBy }) =>
      [
        'Types: deb',
        `URIs: file:${encodeURI(folder)}/${path}`,
        `Suites: ${suites.join(' ')}`,
        ...(components.length === 0 ? [] : [`Components: ${components.join(' ')}`]),
        `Architectures: ${arch}`,
        `Signed-By: ${signedBy}`,
        // The indexes date from when the bundle was created, and may have expired.
        'Check-Valid-Until: no',
        '',
      ].join('\n'),
    )
    .join('\n');
