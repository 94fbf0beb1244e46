// Reads the third-party repositories that stay at the end of the replaced files.

import { type Context, lines, type Probe, type Script, sh } from '../../lib/index.ts';
import { named, withQuery } from '../../lib/internal.ts';
import {
  type AptSource,
  findDebianUris,
  listOtherSections,
  parseSourceLines,
  parseSourceStanzas,
} from './other-repos.ts';

/** Returns one text for each shell pattern. */
const contentsProbe = (patterns: readonly Script[]): Probe<readonly string[]> =>
  withQuery(
    { kind: 'fixed', output: '' },
    {
      script: named(
        'repository-files',
        lines(
          ...patterns.map(
            (pattern) => sh`for path in ${pattern}; do cat "$path" 2>/dev/null; printf '\n\n'; done; printf '\0'`,
          ),
        ),
      ),
      parse: (out: Buffer) => out.toString().split('\0'),
      assumed: [],
    },
  );

const asSuffix = (entries: readonly string[]): string => entries.map((text) => `\n${text}\n`).join('');

/** Returns the text to append to each file. */
export async function readKeptDnfRepos({ read }: Context, paths: readonly string[]): Promise<readonly string[]> {
  const contents = await read(contentsProbe(paths.map((path) => sh`${path}`)));
  return contents.map((content) => asSuffix(listOtherSections(content)));
}

interface AptFiles {
  readonly list: string;
  readonly sources: string;
}

/** Returns the text to append to each file. */
export async function readKeptAptRepos(
  { read, note, facts }: Context,
  paths: AptFiles,
  mirrors: readonly string[],
): Promise<AptFiles> {
  const others = sh`/etc/apt/sources.list.d/*.list /etc/apt/sources.list.d/*.sources`;
  const [list = '', sources = '', rest = ''] = await read(
    contentsProbe([sh`${paths.list}`, sh`${paths.sources}`, others]),
  );
  const [entries, stanzas] = [parseSourceLines(list), parseSourceStanzas(sources)];
  const all = [...stanzas, ...entries, ...parseSourceLines(rest), ...parseSourceStanzas(rest)];
  const debian = findDebianUris(all, mirrors, facts.os.codename ?? '');
  const keep = (path: string, found: readonly AptSource[]): string => {
    if (found.some(({ uris }) => uris.some((uri) => uri === debian.assumed)))
      note(
        `the mirror replaces ${debian.assumed}, which seems to be Debian's archive; the previous file is kept as ${path}.TIME~`,
      );
    return asSuffix(found.flatMap(({ text, uris }) => (uris.some((uri) => debian.uris.includes(uri)) ? [] : text)));
  };
  return { list: keep(paths.list, entries), sources: keep(paths.sources, stanzas) };
}
