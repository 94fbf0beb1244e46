import { relative } from 'node:path';

/** Suites of one archive: https://wiki.debian.org/DebianRepository/Format */
export interface DebianArchive {
  /** its folder in the bundle */
  readonly path: string;
  /** a release (`bookworm`), or `/` for a flat repository */
  readonly suites: readonly string[];
  /** none for a flat repository */
  readonly components: readonly string[];
  /** a file with the keys that sign it */
  readonly signedBy: string;
}

export const releaseFolder = (path: string, suite: string): string => (suite === '/' ? path : `${path}/dists/${suite}`);

/**
 * The lists of packages that apt fetches of a suite, with their sums, from the text of its InRelease. Of the ways in which a
 * list is packed, the one that apt takes: xz before gz before none.
 */
export function parsePackageIndexes(
  release: string,
  arch: string,
  components: readonly string[],
): readonly { readonly name: string; readonly sha256: string }[] {
  const [, sums = ''] = /^SHA256:\n((?: .*\n)+)/m.exec(release) ?? [];
  const listed = new Map(
    [...sums.matchAll(/^ ([0-9a-f]{64}) +\d+ (\S+)$/gm)].map(([, sum = '', name = '']) => [name, sum]),
  );
  const lists = components.length === 0 ? ['Packages'] : components.map((each) => `${each}/binary-${arch}/Packages`);
  return lists.flatMap((list) => {
    const name = [`${list}.xz`, `${list}.gz`, list].find((each) => listed.has(each));
    const sha256 = listed.get(name ?? '');
    return name === undefined || sha256 === undefined ? [] : [{ name, sha256 }];
  });
}

/** What apt-get(8) prints with --print-uris of packages below a folder of this machine: path in that folder → sha256. */
export function parsePrintedUris(text: string, folder: string): ReadonlyMap<string, string> {
  const found = text.matchAll(/^'file:(\S+)' \S+ \d+ SHA256:([0-9a-f]{64})$/gm);
  return new Map([...found].map(([, at = '', sum = '']) => [relative(folder, decodeURIComponent(at)), sum]));
}

/** sources.list(5) for archives that lie in this folder. */
export const sourcesText = (folder: string, arch: string, archives: readonly DebianArchive[]): string =>
  archives
    .map(({ path, suites, components, signedBy }) =>
      [
        'Types: deb',
        `URIs: file:${encodeURI(folder)}/${path}`,
        `Suites: ${suites.join(' ')}`,
        ...(components.length === 0 ? [] : [`Components: ${components.join(' ')}`]),
        `Architectures: ${arch}`,
        `Signed-By: ${signedBy}`,
        // Of the day that the bundle was made, which may be long ago.
        'Check-Valid-Until: no',
        '',
      ].join('\n'),
    )
    .join('\n');
