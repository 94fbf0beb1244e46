import { globMatcher } from '../../core/glob.ts';

/**
 * Matches `excludepkgs = a, b c` or its old name `exclude` in dnf.conf(5). Values may be globs. The `s` flag allows
 * CRLF.
 */
const excludeOption = /^\s*(?:excludepkgs|exclude)\s*[=:]\s*(.*)$/s;
const sectionHeader = /^\s*\[([^\]]+)\]/;

/** One exclude option in `[main]`, including its continuation lines, which start with whitespace. */
interface ExcludeOption {
  readonly start: number;
  readonly end: number;
  readonly patterns: readonly string[];
}

const splitPatterns = (text: string): readonly string[] => text.split(/[ \t\r,]+/).filter((word) => word !== '');

function findExcludes(lines: readonly string[]): { readonly main: number; readonly options: readonly ExcludeOption[] } {
  const options: ExcludeOption[] = [];
  let main = -1;
  let inMain = false;
  for (const [i, line] of lines.entries()) {
    const name = sectionHeader.exec(line)?.[1];
    if (name !== undefined) inMain = name === 'main';
    if (name === 'main') main = i;
    const value = inMain ? excludeOption.exec(line)?.[1] : undefined;
    if (value === undefined) continue;
    let end = i + 1;
    while (/^[ \t]+[^ \t\r]/.test(lines[end] ?? '')) end += 1;
    options.push({ start: i, end, patterns: splitPatterns([value, ...lines.slice(i + 1, end)].join(' ')) });
  }
  return { main, options };
}

function matchAny(patterns: readonly string[]): (name: string) => boolean {
  const matchers = patterns.map((pattern) => globMatcher(pattern, '!^'));
  return (name) => matchers.some((matches) => matches(name));
}

/** Returns a predicate for the packages that `[main]` excludes, which is how dnf holds a package. */
export const parseDnfExcludes = (configuration: string): ((name: string) => boolean) =>
  matchAny(findExcludes(configuration.split('\n')).options.flatMap(({ patterns }) => patterns));

/** Returns those of `others` that `[main]` excludes with a pattern that matches none of `names`. */
export function listSeparatelyExcluded(
  configuration: string,
  names: readonly string[],
  others: readonly string[],
): readonly string[] {
  const patterns = findExcludes(configuration.split('\n')).options.flatMap((option) => option.patterns);
  return others.filter(matchAny(patterns.filter((pattern) => !names.some(matchAny([pattern])))));
}

export interface Exclusion {
  readonly names: readonly string[];
  /** True to exclude the names, false to stop excluding them. */
  readonly held: boolean;
  /** All installed packages. When one is released from a glob such as `kube*`, the other matches stay excluded. */
  readonly installed?: readonly string[];
}

/** Adds the names to the excludes in `[main]`, or removes them. The rest of the file is preserved byte for byte. */
export function withExcludes(configuration: string, { names, held, installed = [] }: Exclusion): string {
  const lines = configuration.split('\n');
  const { main, options } = findExcludes(lines);
  const current = options.flatMap(({ patterns }) => patterns);
  const release = (pattern: string): readonly string[] =>
    names.some(matchAny([pattern]))
      ? installed.filter((name) => matchAny([pattern])(name) && !names.includes(name))
      : [pattern];
  const patterns = held ? [...current, ...names.filter((name) => !matchAny(current)(name))] : current.flatMap(release);
  if (patterns.join(' ') === current.join(' ')) return configuration;
  for (const { start, end } of options.toReversed()) lines.splice(start, end - start);
  // Use the line ending of the first line.
  const end = lines[0]?.endsWith('\r') ? '\r' : '';
  const newLines = patterns.length === 0 ? [] : [`excludepkgs=${patterns.join(' ')}${end}`];
  if (main === -1) return [`[main]${end}`, ...newLines, ...lines].join('\n');
  lines.splice(options[0]?.start ?? main + 1, 0, ...newLines);
  return lines.join('\n');
}
