// Reads the third-party repositories that stay at the end of the replaced files.

import { type Context, lines, type Probe, type Script, sh } from '../../lib/index.ts';
import { hasHeader, isPublicMode, named, withQuery } from '../../lib/internal.ts';
import {
  type AptSource,
  findDebianUris,
  isEnabledSection,
  listOtherSections,
  parseSourceLines,
  parseSourceStanzas,
  selectsPackages,
} from './other-repos.ts';
import { type RepoEntry, type RepoFile, unreadableProbe } from './unreadable-repos.ts';

/** What a replaced file keeps. */
export interface Kept {
  /** The text to append to the new content. */
  readonly text: string;
  /** The file's mode, if that text is private. A URL may have a token in its path. */
  readonly privateMode: number | undefined;
  /** Set if the file has settings of the operator that cannot be kept. */
  readonly losesSettings?: boolean;
}

export const nothingKept: Kept = { text: '', privateMode: undefined };

interface FoundFiles {
  readonly files: readonly RepoFile[];
  /** The contents of the files that match `others`. */
  readonly rest: string;
}

const printContents = (pattern: Script): Script =>
  sh`for path in ${pattern}; do cat "$path" 2>/dev/null; printf '\n\n'; done; printf '\0'`;

function filesProbe(paths: readonly string[], others: Script = sh``): Probe<FoundFiles> {
  const script = lines(
    ...paths.map((path) => printContents(sh`${path}`)),
    printContents(others),
    sh`for path in ${paths}; do stat -L -c %a "$path" 2>/dev/null || echo; done`,
  );

  const parse = (out: Buffer): FoundFiles => {
    const parts = out.toString().split('\0');
    const modes = parts[paths.length + 1]?.split('\n') ?? [];
    const files = paths.map((path, i) => {
      const mode = Number.parseInt(modes[i] ?? '', 8);
      return { path, content: parts[i] ?? '', mode: Number.isNaN(mode) ? 0o644 : mode };
    });
    return { files, rest: parts[paths.length] ?? '' };
  };
  const probe = { script: named('repository-files', script), parse, assumed: parse(Buffer.of()) };
  return withQuery({ kind: 'fixed', output: '' }, probe);
}

/**
 * A host with a frozen mirror is usually offline, and one unreadable repository fails each update. That is decided once,
 * when the file is first replaced, so that a later outage removes nothing.
 */
async function keep(
  { read, note }: Context,
  file: RepoFile,
  entries: readonly RepoEntry[],
  frozen: boolean,
): Promise<Kept> {
  const { path, content, mode } = file;
  const enabled = hasHeader(content) ? [] : entries.filter(({ isEnabled }) => isEnabled);
  const unreadable = frozen && enabled.length > 0 ? await read(unreadableProbe(file, enabled)) : [];
  const kept = entries.filter((entry) => !unreadable.some(({ text }) => text === entry.text));

  const listNames = (some: readonly RepoEntry[]): string => [...new Set(some.map(({ name }) => name))].join(', ');
  if (unreadable.length > 0)
    note(
      `the host cannot read ${listNames(unreadable)}, so ${path} no longer has it; the previous file is kept as ${path}.TIME~`,
    );
  const staying = enabled.filter((entry) => kept.includes(entry));
  if (staying.length > 0)
    note(
      `${path} keeps ${listNames(staying)} beside the mirror; remove that from the file if the host cannot reach it`,
    );

  return {
    text: kept.map(({ text }) => `\n${text}\n`).join(''),
    privateMode: kept.length === 0 || isPublicMode(mode) ? undefined : mode & 0o640,
  };
}

/** Returns what each file keeps. */
export async function readKeptDnfRepos(
  context: Context,
  paths: readonly string[],
  frozen: boolean,
): Promise<readonly Kept[]> {
  const { files } = await context.read(filesProbe(paths));
  const kept: Kept[] = [];
  for (const file of files) {
    const entries = listOtherSections(file.content).map((text) => ({
      text,
      name: text.slice(0, text.indexOf(']') + 1),
      isEnabled: isEnabledSection(text),
    }));
    kept.push({ ...(await keep(context, file, entries, frozen)), losesSettings: selectsPackages(file.content) });
  }
  return kept;
}

/** Notes name a source without its path, which may have a token. */
const hostOf = (uri = ''): string => uri.replace(/\/.*/, '');

/** Returns what each file keeps. */
export async function readKeptAptRepos(
  context: Context,
  paths: readonly string[],
  mirrors: readonly string[],
  frozen: boolean,
): Promise<readonly Kept[]> {
  const others = sh`/etc/apt/sources.list.d/*.list /etc/apt/sources.list.d/*.sources`;
  const { files, rest } = await context.read(filesProbe(paths, others));
  const sourcesOf = ({ path, content }: RepoFile): readonly AptSource[] =>
    path.endsWith('.list') ? parseSourceLines(content) : parseSourceStanzas(content);
  const all = [...files.toReversed().flatMap(sourcesOf), ...parseSourceLines(rest), ...parseSourceStanzas(rest)];
  const debian = findDebianUris(all, mirrors, context.facts.os.codename ?? '');

  const kept: Kept[] = [];
  for (const file of files) {
    const sources = sourcesOf(file);
    if (sources.some(({ uris }) => uris.some((uri) => uri === debian.assumed))) {
      const name = isPublicMode(file.mode) ? debian.assumed : hostOf(debian.assumed);
      context.note(
        `the mirror replaces ${name}, which seems to be Debian's archive; the previous file is kept as ${file.path}.TIME~`,
      );
    }
    const entries = sources
      .filter(({ uris }) => !uris.some((uri) => debian.uris.includes(uri)))
      .map(({ text, uris }) => ({ text, name: hostOf(uris[0]), isEnabled: !/^Enabled:\s*no\b/im.test(text) }));
    kept.push(await keep(context, file, entries, frozen));
  }
  return kept;
}
