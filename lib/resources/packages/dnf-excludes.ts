import { globMatcher } from '../../core/glob.ts';

/** dnf.conf(5) is an INI file: `[main]`, then `excludepkgs = a, b c` (or its old name `exclude`), globs allowed. `s`, as lines may end in CRLF. */
const option = /^\s*(?:excludepkgs|exclude)\s*[=:]\s*(.*)$/s;
const section = /^\s*\[([^\]]+)\]/;

/** A line of `[main]` that continues an option starts with a blank. */
interface Excludes {
  readonly start: number;
  readonly end: number;
  readonly words: readonly string[];
}

const wordsOf = (text: string): readonly string[] => text.split(/[\s,]+/).filter((word) => word !== '');

function find(lines: readonly string[]): { readonly main: number; readonly found: readonly Excludes[] } {
  const found: Excludes[] = [];
  let main = -1;
  let inside = false;
  for (const [i, line] of lines.entries()) {
    const name = section.exec(line)?.[1];
    if (name !== undefined) inside = name === 'main';
    if (name === 'main') main = i;
    const value = inside ? option.exec(line)?.[1] : undefined;
    if (value === undefined) continue;
    let end = i + 1;
    while (/^\s+\S/.test(lines[end] ?? '')) end += 1;
    found.push({ start: i, end, words: wordsOf([value, ...lines.slice(i + 1, end)].join(' ')) });
  }
  return { main, found };
}

function covers(patterns: readonly string[]): (name: string) => boolean {
  const matchers = patterns.map((pattern) => globMatcher(pattern, '!^'));
  return (name) => matchers.some((matches) => matches(name));
}

/** Which names `[main]` of this dnf.conf excludes from every transaction: dnf's way to hold a package. */
export const parseDnfExcludes = (configuration: string): ((name: string) => boolean) =>
  covers(find(configuration.split('\n')).found.flatMap(({ words }) => words));

export interface Exclusion {
  readonly names: readonly string[];
  /** false: the names are to be excluded no longer */
  readonly held: boolean;
  /** names of all installed packages: when one is released from `kube*`, the others that this covers stay excluded */
  readonly installed?: readonly string[];
}

/** The same dnf.conf with these names excluded in `[main]` (or no longer); all else stays as it is, byte for byte. */
export function withExcludes(configuration: string, { names, held, installed = [] }: Exclusion): string {
  const lines = configuration.split('\n');
  const { main, found } = find(lines);
  const old = found.flatMap(({ words }) => words);
  const rest = (pattern: string): readonly string[] =>
    names.some(covers([pattern]))
      ? installed.filter((name) => covers([pattern])(name) && !names.includes(name))
      : [pattern];
  const words = held ? [...old, ...names.filter((name) => !covers(old)(name))] : old.flatMap(rest);
  if (words.join(' ') === old.join(' ')) return configuration;
  for (const { start, end } of found.toReversed()) lines.splice(start, end - start);
  // Lines end as the first one does.
  const end = lines[0]?.endsWith('\r') ? '\r' : '';
  const wished = words.length === 0 ? [] : [`excludepkgs=${words.join(' ')}${end}`];
  if (main === -1) return [`[main]${end}`, ...wished, ...lines].join('\n');
  lines.splice(found[0]?.start ?? main + 1, 0, ...wished);
  return lines.join('\n');
}
