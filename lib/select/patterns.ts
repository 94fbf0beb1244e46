import { isIPv6 } from 'node:net';
import { formatCount } from '../core/count.ts';
import { errorMessage } from '../core/errors.ts';
import { globMatcher } from '../core/glob.ts';
import { didYouMean } from '../core/suggest.ts';

export interface PatternContext {
  /** All host names, in inventory order. */
  readonly hosts: readonly string[];
  readonly groups: ReadonlyMap<string, readonly string[]>;
  /** Reads an `@file`. May throw. */
  readonly readFile?: (path: string) => string;
}

export interface PatternProblem {
  readonly message: string;
  readonly fix?: string;
}

export type Selection =
  | { readonly hosts: readonly string[]; readonly problems?: undefined }
  | { readonly hosts?: undefined; readonly problems: readonly PatternProblem[] };

type Resolution = { readonly hosts: readonly string[] } | { readonly problem: PatternProblem };

/**
 * Returns the hosts that a `--limit` pattern selects, in inventory order. Unions apply first, then every `&`, then
 * every `!`, regardless of their position. Exclusions alone start from all hosts, and an empty pattern means no limit.
 * Unlike in Ansible, an unknown name or an empty selection is an error, so a typo never widens a run.
 */
export function selectHosts(pattern: string, context: PatternContext): Selection {
  const problems: PatternProblem[] = [];
  const sets: Record<PatternItem['op'], ReadonlySet<string>[]> = { '+': [], '&': [], '!': [] };
  for (const { op, names } of expandFiles(parsePattern(pattern), context, problems)) {
    const results = names.map((name) => resolveName(name, context));
    problems.push(...results.flatMap((result) => ('problem' in result ? [result.problem] : [])));
    sets[op].push(new Set(results.flatMap((result) => ('hosts' in result ? result.hosts : []))));
  }
  if (problems.length > 0) return { problems };
  const hosts = context.hosts.filter(
    (host) =>
      (sets['+'].length === 0 || sets['+'].some((set) => set.has(host))) &&
      sets['&'].every((set) => set.has(host)) &&
      !sets['!'].some((set) => set.has(host)),
  );
  if (hosts.length > 0 || parsePattern(pattern).length === 0) return { hosts };
  return {
    problems: [{ message: `'${pattern}' selects no host`, fix: 'run with --list-hosts to see the available hosts' }],
  };
}

/** A pattern item with its `@file` expanded. */
interface ExpandedItem {
  readonly op: PatternItem['op'];
  readonly names: readonly string[];
}

/** Expands `@file` to the items on its lines, and `&@file` or `!@file` to the union of the names in it. */
function expandFiles(
  items: readonly PatternItem[],
  context: PatternContext,
  problems: PatternProblem[],
): readonly ExpandedItem[] {
  return items.flatMap(({ op, name }) => {
    if (!name.startsWith('@')) return [{ op, names: [name] }];
    const path = name.slice(1);
    const fileItems = readItems(path, context);
    if ('message' in fileItems) {
      problems.push(fileItems);
      return [];
    }
    if (op === '+') return fileItems.map((item) => ({ op: item.op, names: [item.name] }));
    problems.push(...fileItems.filter((item) => item.op !== '+').map((item) => nestedOperatorProblem(path, item)));
    return [{ op, names: fileItems.filter((item) => item.op === '+').map((item) => item.name) }];
  });
}

/** `#` starts a comment. A file without names is an error, because an empty limit would select every host. */
function readItems(path: string, { readFile }: PatternContext): readonly PatternItem[] | PatternProblem {
  try {
    const lines = readFile === undefined ? [] : readFile(path).split('\n');
    const items = lines.flatMap((line) => parsePattern(line.replace(/(^|\s)#.*/, '')));
    return items.length > 0 ? items : { message: `'${path}' contains no host names` };
  } catch (error) {
    return { message: `cannot read '${path}': ${errorMessage(error)}` };
  }
}

const nestedOperatorProblem = (path: string, { op, name }: PatternItem): PatternProblem => ({
  message: `'${op}${name}' in '${path}' is not allowed, because the file itself is prefixed with & or !`,
  fix: 'list only plain names in this file',
});

function resolveName(name: string, context: PatternContext): Resolution {
  const named = findExact(name, context);
  if (named !== undefined) return { hosts: named };
  if (name.startsWith('~')) return resolveRegex(name, context);
  const bracket = name.lastIndexOf('[');
  const slice = /^\[(-?\d+)(?:(:)(-?\d+)?)?\]$/.exec(name.slice(Math.max(0, bracket)));
  const sliced = slice === null ? undefined : findExact(name.slice(0, bracket), context);
  if (slice !== null && sliced !== undefined) return resolveSlice(name, slice, sliced);
  if (/[*?[]/.test(name)) return resolveMatches(name, globMatcher(name), context);
  const suggestion = didYouMean(name, [...context.hosts, ...context.groups.keys(), 'all']);
  const message = `no host or group is named '${name}'`;
  return { problem: suggestion === undefined ? { message } : { message, fix: suggestion } };
}

function findExact(name: string, context: PatternContext): readonly string[] | undefined {
  const group = context.groups.get(name);
  if (group !== undefined) return group;
  if (context.hosts.includes(name)) return [name];
  return name === 'all' ? context.hosts : undefined;
}

function resolveRegex(name: string, context: PatternContext): Resolution {
  try {
    // Anchored only at the start, like Python's re.match.
    const regex = new RegExp(`^(?:${name.slice(1)})`);
    return resolveMatches(name, (candidate) => regex.test(candidate), context);
  } catch (error) {
    return { problem: { message: `'${name}' is not a valid regular expression: ${String(error)}` } };
  }
}

function resolveMatches(
  name: string,
  matches: (name: string) => boolean,
  { hosts, groups }: PatternContext,
): Resolution {
  const inGroups = [...groups].filter(([group]) => matches(group)).flatMap(([, members]) => members);
  const matched = [...inGroups, ...hosts.filter(matches)];
  return matched.length > 0 ? { hosts: matched } : { problem: { message: `no host or group matches '${name}'` } };
}

/** Both ends of a slice are inclusive, and a negative index counts from the end. */
function resolveSlice(name: string, [, first, colon, last]: RegExpExecArray, members: readonly string[]): Resolution {
  const index = (text: string): number => (text.startsWith('-') ? members.length + Number(text) : Number(text));
  const start = index(String(first));
  const end = colon === undefined ? start : last === undefined ? members.length - 1 : index(last);
  const hosts = start < 0 ? [] : members.slice(start, Math.max(0, end + 1));
  if (hosts.length > 0) return { hosts };
  return {
    problem: {
      message: `'${name}' is out of range: the group has ${formatCount(members.length, 'host')}, and indexes start at 0`,
    },
  };
}

/** One item of a pattern: an operator and a name, glob, `~regex`, slice or `@file`. */
export interface PatternItem {
  /** `+` adds hosts, `&` intersects and `!` excludes. */
  readonly op: '+' | '&' | '!';
  readonly name: string;
}

/**
 * Splits a pattern such as `workers:&rack1:!wn2` at commas or, if there are none, at colons. Separators inside
 * brackets, braces, parentheses or a lone IPv6 address are ignored. Empty items are dropped.
 */
export function parsePattern(pattern: string): readonly PatternItem[] {
  const byComma = splitAt(pattern, ',');
  const parts = byComma.length > 1 ? byComma : isAddress(pattern) ? [pattern] : splitAt(pattern, ':');
  return parts.flatMap((part) => toItem(part.trim()));
}

function toItem(part: string): PatternItem[] {
  const op = part.startsWith('&') ? '&' : part.startsWith('!') ? '!' : '+';
  const name = stripBrackets((op === '+' ? part : part.slice(1)).trim());
  return name === '' ? [] : [{ op, name }];
}

const isAddress = (pattern: string): boolean => isIPv6(pattern.trim().replace(/^[!&]/, ''));

/** Removes the brackets that an IPv6 address needs next to other items: `[fe80::1]`. */
function stripBrackets(name: string): string {
  const inner = name.slice(1, -1);
  return name.startsWith('[') && name.endsWith(']') && isIPv6(inner) ? inner : name;
}

function splitAt(pattern: string, separator: ',' | ':'): readonly string[] {
  const parts = [''];
  let depth = 0;
  for (const char of pattern) {
    if ('[({'.includes(char)) depth += 1;
    if ('])}'.includes(char)) depth -= 1;
    if (char === separator && depth <= 0) parts.push('');
    else parts.push(`${parts.pop()}${char}`);
  }
  return parts;
}
