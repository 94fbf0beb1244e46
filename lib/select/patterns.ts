import { globMatcher } from '../core/glob.ts';
import { didYouMean } from '../core/suggest.ts';
import { type PatternItem, parsePattern } from './pattern-items.ts';

export interface PatternContext {
  /** every host's name, in inventory order */
  readonly hosts: readonly string[];
  readonly groups: ReadonlyMap<string, readonly string[]>;
  /** the text of an `@file`; may throw */
  readonly readFile?: (path: string) => string;
}

export interface PatternProblem {
  readonly message: string;
  readonly fix?: string;
}

export type Selection =
  | { readonly hosts: readonly string[]; readonly problems?: undefined }
  | { readonly hosts?: undefined; readonly problems: readonly PatternProblem[] };

type Found = { readonly hosts: readonly string[] } | { readonly problem: PatternProblem };

/**
 * The hosts that a `--limit` pattern selects, in inventory order: unions first, then every `&`, then every `!`,
 * whatever their order. Nothing but exclusions means all hosts less these; an empty pattern means no limit.
 * Unlike Ansible's, a name nobody knows and a selection without hosts are problems: a typo never widens a run.
 */
export function selectHosts(pattern: string, world: PatternContext): Selection {
  const problems: PatternProblem[] = [];
  const sets: Record<PatternItem['op'], ReadonlySet<string>[]> = { '+': [], '&': [], '!': [] };
  for (const { op, names } of withFiles(parsePattern(pattern), world, problems)) {
    const found = names.map((name) => find(name, world));
    problems.push(...found.flatMap((each) => ('problem' in each ? [each.problem] : [])));
    sets[op].push(new Set(found.flatMap((each) => ('hosts' in each ? each.hosts : []))));
  }
  if (problems.length > 0) return { problems };
  const hosts = world.hosts.filter(
    (host) =>
      (sets['+'].length === 0 || sets['+'].some((set) => set.has(host))) &&
      sets['&'].every((set) => set.has(host)) &&
      !sets['!'].some((set) => set.has(host)),
  );
  if (hosts.length > 0 || parsePattern(pattern).length === 0) return { hosts };
  return { problems: [{ message: `'${pattern}' selects no host`, fix: 'see --list-hosts for what there is' }] };
}

/** An item whose `@file` has been read. */
interface Names {
  readonly op: PatternItem['op'];
  readonly names: readonly string[];
}

/** `@file` stands for the items of its lines, `&@file` and `!@file` for the union of the names in it. */
function withFiles(items: readonly PatternItem[], world: PatternContext, problems: PatternProblem[]): readonly Names[] {
  return items.flatMap(({ op, name }) => {
    if (!name.startsWith('@')) return [{ op, names: [name] }];
    const path = name.slice(1);
    const inside = itemsOfFile(path, world);
    if ('message' in inside) {
      problems.push(inside);
      return [];
    }
    if (op === '+') return inside.map((each) => ({ op: each.op, names: [each.name] }));
    problems.push(...inside.filter((each) => each.op !== '+').map((each) => twice(path, each)));
    return [{ op, names: inside.filter((each) => each.op === '+').map((each) => each.name) }];
  });
}

/** `#` begins a comment. A file without a name is a problem: as no limit at all it would widen the run to everything. */
function itemsOfFile(path: string, { readFile }: PatternContext): readonly PatternItem[] | PatternProblem {
  try {
    const lines = readFile === undefined ? [] : readFile(path).split('\n');
    const items = lines.flatMap((line) => parsePattern(line.replace(/(^|\s)#.*/, '')));
    return items.length > 0 ? items : { message: `'${path}' names no host` };
  } catch (error) {
    return { message: `cannot read '${path}': ${error instanceof Error ? error.message : String(error)}` };
  }
}

const twice = (path: string, { op, name }: PatternItem): PatternProblem => ({
  message: `'${op}${name}' in '${path}' has no meaning, as the file itself is given with & or !`,
  fix: 'list plain names in such a file',
});

function find(name: string, world: PatternContext): Found {
  const named = exactly(name, world);
  if (named !== undefined) return { hosts: named };
  if (name.startsWith('~')) return byRegex(name, world);
  const bracket = name.lastIndexOf('[');
  const slice = /^\[(-?\d+)(?:(:)(-?\d+)?)?\]$/.exec(name.slice(Math.max(0, bracket)));
  const sliced = slice === null ? undefined : exactly(name.slice(0, bracket), world);
  if (slice !== null && sliced !== undefined) return bySlice(name, slice, sliced);
  if (/[*?[]/.test(name)) return matching(name, globMatcher(name), world);
  const near = didYouMean(name, [...world.hosts, ...world.groups.keys(), 'all']);
  const message = `no host or group is named '${name}'`;
  return { problem: near === undefined ? { message } : { message, fix: near } };
}

function exactly(name: string, world: PatternContext): readonly string[] | undefined {
  const group = world.groups.get(name);
  if (group !== undefined) return group;
  if (world.hosts.includes(name)) return [name];
  return name === 'all' ? world.hosts : undefined;
}

function byRegex(name: string, world: PatternContext): Found {
  try {
    // Anchored at the start only, as Python's re.match is.
    const regex = new RegExp(`^(?:${name.slice(1)})`);
    return matching(name, (each) => regex.test(each), world);
  } catch (error) {
    return { problem: { message: `'${name}' is not a regular expression: ${String(error)}` } };
  }
}

function matching(name: string, isMeant: (name: string) => boolean, { hosts, groups }: PatternContext): Found {
  const inGroups = [...groups].filter(([group]) => isMeant(group)).flatMap(([, members]) => members);
  const found = [...inGroups, ...hosts.filter(isMeant)];
  return found.length > 0 ? { hosts: found } : { problem: { message: `nothing matches '${name}'` } };
}

/** Both ends belong to a slice; a negative index counts from the end. */
function bySlice(name: string, [, first, colon, last]: RegExpExecArray, members: readonly string[]): Found {
  const index = (text: string): number => (text.startsWith('-') ? members.length + Number(text) : Number(text));
  const start = index(String(first));
  const end = colon === undefined ? start : last === undefined ? members.length - 1 : index(last);
  const hosts = start < 0 ? [] : members.slice(start, Math.max(0, end + 1));
  if (hosts.length > 0) return { hosts };
  return { problem: { message: `'${name}' is past the end: the group has ${members.length} hosts, the first is [0]` } };
}
