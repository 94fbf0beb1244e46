import { memoize } from '../../core/memoize.ts';
import { batchable } from '../../script/batch.ts';
import { withParts } from '../../script/joined-probes.ts';
import { createMarker } from '../../script/marker.ts';
import { lines, type ProbeBatch, type Script, sh } from '../../script/sh.ts';
import { shellFile } from '../../script/shell-file.ts';
import { ancestorsOf } from './path-ancestors.ts';
import { defineSafePath, reportUntrusted } from './safe-path.ts';

/** Account names may contain spaces (`domain users`) but not colons (passwd(5)). */
export const statFormat = '%f %u %g %U:%G';

/** Larger files are only compared by sha256 and have no diff. */
export const maxDiffBytes = 128 * 1024;

export interface PathQuery {
  readonly path: string;
  /** Describes the target of a trusted symlink instead of the link, unless it dangles. */
  readonly follow?: boolean;
  /** Prints the sha256sum(1) line of a regular file. */
  readonly checksum?: boolean;
  /** With `checksum`, instead of `extra`: also prints `content` and the content of a small file that has another sha256. */
  readonly expected?: string | undefined;
  /** Prints `directory HEX_MODE` for each one above a regular file, and `content`, before the checksum and `extra`. */
  readonly directories?: boolean;
  /** Precedes the `statFormat` line with the output of `print_parents`, if another user may have created the path. */
  readonly parents?: boolean;
  /** Runs last for a regular file, which it reads as `$p`. */
  readonly extra?: Script | undefined;
  /** Runs first, and prints something else than the state of the path. */
  readonly before?: Script;
}

const queriesByScript = new WeakMap<Script, PathQuery>();

const toKey = ({ path, follow, checksum, expected, directories, parents, extra, before }: PathQuery): string =>
  [path, follow, checksum, expected, directories, parents, extra?.text, before?.text].join('\0');

/** Whether a directory above the path may keep other users out. All can enter / and /etc. */
export const mayBeInPrivateDirectory = (path: string): boolean => !/^(?:\/etc)?\/[^/]*$/.test(path);

/** Returns the query that `pathScript` built this script from. */
export const pathQueryOf = (script: Script): PathQuery | undefined => queriesByScript.get(script);

/**
 * Builds a probe that prints `absent` or `unreadable`, or `symlink` and the target, or `untrusted` and the reason, or a `statFormat`
 * line and what the query asks for. Such probes are combined when they share a round trip. Hosts with the same query
 * share one script, because the engine looks probes up by their text.
 */
export const pathScript: (query: PathQuery) => Script = memoize(
  (query: PathQuery) => {
    const { before, ...rest } = query;
    const script = before?.kind ? withParts(batchedScript(query), [before, pathScript(rest)]) : batchedScript(query);
    queriesByScript.set(script, query);
    return script;
  },
  toKey,
  1024,
);

const defineInspectFunctions = shellFile(new URL('./inspect-path.sh', import.meta.url));
export const defineParents: () => Script = shellFile(new URL('./parents.sh', import.meta.url));
export const defineIsHidden: () => Script = shellFile(new URL('./hidden-path.sh', import.meta.url));
const defineTableFunctions = shellFile(new URL('./path-tables.sh', import.meta.url));

/** Defines the functions of inspect-path.sh, and what they need. */
const defineInspect = (): Script =>
  lines(
    defineSafePath(),
    defineParents(),
    defineIsHidden(),
    defineInspectFunctions(),
    sh`report_untrusted() ${reportUntrusted}`,
    sh`nl=${'\n'} stat_format=${statFormat} max_diff_bytes=${maxDiffBytes}`,
  );

/**
 * Starts in the file's directory, and so finds the real ancestors of a path with links. One that is hidden counts as 0.
 * Like `listDirectories`, it leaves out the root above them.
 */
export const printDirectories: Script = sh`up=.; set -- .
while [ -d "$up/.." ] && ! [ "$up/.." -ef "$up" ]; do up=$up/..; [ "$up" -ef / ] || set -- "$@" "$up"; done
stat -c 'directory %f' "$@" 2>/dev/null || echo directory 0; echo content
`;

function inspect(query: PathQuery): Script {
  const { path, follow = false, checksum = false, expected = '', directories, parents = false, extra } = query;
  const above = directories === true ? printDirectories : sh``;
  return sh`p=${path}
inspect_path ${checksum || extra !== undefined ? 'read' : ''} ${follow ? 'follow' : ''} ${parents ? 'parents' : ''}
${checksum ? sh`${above}print_checksum ${expected}` : sh``}
${checksum ? sh`` : above}${extra ?? sh``}`;
}

const runBefore = ({ before }: PathQuery): Script =>
  before === undefined
    ? sh``
    : sh`( ${before}
) || exit`;

const batchedScript = batchable<PathQuery>(
  (query) => lines(runBefore(query), defineInspect(), inspect(query)),
  buildBatch,
);

/**
 * Runs stat, sha256sum and readlink once for many paths, and prints their tables. A path that only root can change, and about
 * which the tables say enough, starts no further process: `listed` holds, and the controller puts its output together.
 */
function buildBatch(queries: readonly PathQuery[]): ProbeBatch {
  const marker = `${createMarker()}\n`;
  return {
    script: lines(sh`marker=${marker}`, inspectAllOnce(queries)),
    answers(out) {
      const parts = out.toString('latin1').split(marker);
      const groups = toGroups(queries);
      if (parts.length !== 3 * (groups.length + queries.length) + 1) return undefined;
      return groups.flatMap((group) => assembleAnswers(group, parts.splice(0, 3 * (1 + group.length))));
    },
  };
}

/** The shell searches a whole table for each path, so each group of this size has its own tables. */
const groupSize = 128;

const toGroups = (queries: readonly PathQuery[]): readonly (readonly PathQuery[])[] =>
  Array.from({ length: Math.ceil(queries.length / groupSize) }, (_, i) =>
    queries.slice(i * groupSize, (i + 1) * groupSize),
  );

/** Most hosts have the same queries. Only the marker differs between them. */
const inspectAllOnce = memoize(inspectAll, (queries) => queries.map(toKey).join('\0'));

function inspectAll(queries: readonly PathQuery[]): Script {
  return lines(defineInspect(), defineTableFunctions(), ...toGroups(queries).map(inspectGroup));
}

function inspectGroup(queries: readonly PathQuery[]): Script {
  const scripts = queries.map((query) => {
    const { path, checksum = false } = query;
    return sh`${runBefore(query)}
printf %s "$marker"
if listed ${path} ${checksum ? 'sum' : ''} ${readsOnlyEntry(query) ? ['link'] : []}; then printf %s "$marker"; ${readListed(query)}
else ( ${inspect(query)}
) || exit; printf %s "$marker"; fi
printf %s "$marker"`;
  });
  return lines(printTables(queries), ...scripts);
}

/** Prints what the tables lack about a listed file. */
function readListed(query: PathQuery): Script {
  if (printsChangedContent(query)) return sh`[ ! -f "$p" ] || print_if_changed ${query.expected ?? ''} || exit`;
  if (query.extra === undefined) return sh``;
  return sh`[ ! -f "$p" ] || ( ${query.extra}
) || exit`;
}

const printsChangedContent = ({ checksum, expected }: PathQuery): boolean =>
  checksum === true && expected !== undefined;

/** Whether the query neither follows a link nor opens a file. */
const readsOnlyEntry = ({ follow, checksum, extra }: PathQuery): boolean =>
  follow !== true && checksum !== true && extra === undefined;

const printTables = (queries: readonly PathQuery[]): Script => sh`
read_stats ${[...new Set(queries.flatMap(({ path }) => [path, ...ancestorsOf(path)]))]}
read_sums ${[...new Set(queries.flatMap(({ path, checksum }) => (checksum === true ? path : [])))]}
printf %s "$stats" "$marker" "$sums" "$marker"
print_targets ${[...new Set(queries.filter(readsOnlyEntry).map(({ path }) => path))]}
printf %s "$marker"`;

/** `parts` holds the three tables, then for each query the output of `before`, of `inspect` and of `readListed`. */
function assembleAnswers(queries: readonly PathQuery[], parts: readonly string[]): readonly (Buffer | undefined)[] {
  const stats = parseTable(parts[0], '//');
  const sums = parseTable(parts[1], '  ');
  const targets = parseTargets(parts[2]);
  const fromTables = ({ path, checksum, directories }: PathQuery): string | undefined => {
    const key = Buffer.from(path).toString('latin1');
    const stat = stats.get(key);
    if (stat === undefined) return 'absent\n';
    if (stat.startsWith('a')) return targets.has(key) ? `symlink\n${targets.get(key)}\n` : undefined;
    if (!stat.startsWith('8')) return `${stat}\n`;
    const head = `${stat}\n${directories === true ? listDirectories(key, stats) : ''}`;
    if (checksum !== true) return head;
    const sum = sums.get(key);
    return sum === undefined || sum.startsWith('\\') ? undefined : `${head}${sum}  -\n`;
  };
  return queries.map((query, i) => {
    const [before = '', inspected = '', read = ''] = parts.slice(3 * i + 3, 3 * i + 6);
    const state = inspected === '' ? fromTables(query) : inspected;
    const isTooLarge = printsChangedContent(query) && read.length > 'content\n'.length + maxDiffBytes;
    return state === undefined ? undefined : Buffer.from(before + state + (isTooLarge ? '' : read), 'latin1');
  });
}

/** Returns the output of `printDirectories` for a listed path, which has no link among its ancestors. */
function listDirectories(path: string, stats: ReadonlyMap<string, string>): string {
  const modes = ancestorsOf(path).map((directory) => stats.get(directory)?.split(' ', 1)[0] ?? '0');
  return `${modes.map((mode) => `directory ${mode}\n`).join('')}content\n`;
}

/** Maps each link to its target, from the output of `print_targets`. */
function parseTargets(text = ''): ReadonlyMap<string, string | undefined> {
  const fields = text.split('\0').slice(0, -1);
  return new Map(fields.slice(fields.length / 2).map((path, i) => [path, fields[i]]));
}

function parseTable(text: string | undefined, separator: string): ReadonlyMap<string, string> {
  const table = new Map<string, string>();
  for (const line of text?.split('\n') ?? []) {
    const end = line.indexOf(separator);
    if (end !== -1) table.set(line.slice(end + separator.length), line.slice(0, end));
  }
  return table;
}
