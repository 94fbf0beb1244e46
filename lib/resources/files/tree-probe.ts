import { posix } from 'node:path';
import { globMatcher } from '../../core/glob.ts';
import { groupBy } from '../../core/objects.ts';
import { trimTrailingSlashes } from '../../core/paths.ts';
import type { LocalEntry } from '../../local/local-tree.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { Probe } from '../contract.ts';
import { type Node, type ParentDirectory, parseParents, parseStatLine } from './path-probe.ts';
import { defineParents, statFormat } from './path-script.ts';
import { defineSafePath, reportUntrusted, throwIfUntrusted } from './safe-path.ts';
import { stagingName } from './staging.ts';
import { fromByteString } from './text-lines.ts';

export type TreeNode = (Node & { readonly sha256?: string }) | { readonly type: 'symlink'; readonly target: string };

export interface TreeState {
  /** The entries of the source that exist on the host, by relative path. The destination itself is `.`. */
  readonly nodes: ReadonlyMap<string, TreeNode>;
  /** The destination and the directories above it. */
  readonly parents?: readonly ParentDirectory[];
  /** With `prune`: all paths on the host, as byte strings, except those inside excluded directories. */
  readonly found: readonly string[];
  /** Whether an interrupted run has left its temporary files. */
  readonly hasLeftovers: boolean;
}

/** A pattern without a slash matches a name at any depth, and any other matches the whole relative path. */
function parsePattern(pattern: string): { readonly glob: string; readonly isName: boolean } {
  const trimmed = trimTrailingSlashes(pattern);
  return { glob: trimmed.replace(/^\.?\//, ''), isName: !trimmed.includes('/') };
}

export function exclusionMatcher(patterns: readonly string[]): (path: string) => boolean {
  const matchers = patterns.map(parsePattern).map(({ glob, isName }) => ({ isName, matches: globMatcher(glob, '!^') }));
  return (path) => matchers.some(({ isName, matches }) => matches(isName ? posix.basename(path) : path));
}

const findTests = (patterns: readonly string[]): readonly string[] =>
  patterns
    .map(parsePattern)
    .flatMap(({ glob, isName }) => (isName ? ['-o', '-name', glob] : ['-o', '-path', `./${glob}`]));

/** Groups the names of relative paths by their directory. */
export function groupByDirectory(paths: readonly string[]): ReadonlyMap<string, readonly string[]> {
  const groups = [...groupBy(paths, (path) => posix.dirname(path))];
  return new Map(groups.map(([dir, members]) => [dir, members.map((path) => posix.basename(path))]));
}

interface TreeQuery {
  readonly entries: readonly LocalEntry[];
  readonly prune: boolean;
  readonly exclude: readonly string[];
}

/**
 * Reads the whole tree with one stat(1) and one sha256sum(1). `each_dir ACTION` calls the action in each directory, with
 * its relative path and the names in it. Without `prune`, root's symlink may stand in for a directory.
 */
export function treeProbe(dest: string, { entries, prune, exclude }: TreeQuery): Probe<TreeState> {
  const names = groupByDirectory(entries.map(({ path }) => path));
  const dirs = ['.', ...entries.flatMap(({ type, path }) => (type === 'directory' ? path : []))];
  const visits = dirs.map((dir) => sh`visit "$1" ${dir === '.' ? '' : `/${dir}`} ${names.get(dir) ?? []}`);
  const script = sh`${defineSafePath()}
enter_dir ${dest} || case $? in 67) ${reportUntrusted} ;; 69) echo other; exit ;; *) echo absent; exit ;; esac
root=$PWD
visit() {
  action=$1 dir=.$2 real=\${root%/}$2; shift 2
  ${prune ? sh`cd_real "$real" "$real" || return 0` : sh`enter_dir "$real" || { [ $? != 67 ] || ${reportUntrusted}; return 0; }`}
  $action "$@"
}
each_dir() { ${lines(...visits)}
  enter_dir "$root"
}
${defineActions}
${defineParents()}
each_dir :
echo directory
[ ! -O / ] || { print_parents; echo; }
[ ! -e ./${stagingName} ] || echo leftovers
each_dir list_entries | xargs -0 -r stat -c ${`stat ${statFormat}//%n`} || exit
each_dir list_files | xargs -0 -r sha256sum || exit
each_dir print_links
echo found
${prune ? sh`find . -mindepth 1 \( -path ./${stagingName} ${findTests(exclude)} \) -prune -print0 -o -print0` : sh``}`;
  return { script, parse: parseTree };
}

const defineActions: Script = sh`
list_entries() {
  printf '%s\0' "$dir/."
  for name; do if [ -e "./$name" ] && [ ! -h "./$name" ]; then printf '%s\0' "$dir/$name"; fi; done
}
list_files() { for name; do if [ -f "./$name" ] && [ ! -h "./$name" ]; then printf '%s\0' "$dir/$name"; fi; done; }
print_links() {
  for name; do
    if [ -h "./$name" ]; then printf 'link %s//' "$dir/$name"; readlink -n "./$name" | tr '\n' '?'; echo; fi
  done
}`;

function parseTree(out: Buffer): TreeState {
  throwIfUntrusted(out);
  const text = out.toString('latin1');
  if (text === 'absent\n') return { nodes: new Map(), found: [], hasLeftovers: false };
  if (text === 'other\n') return { nodes: new Map([['.', notADirectory]]), found: [], hasLeftovers: false };
  const end = text.indexOf('\nfound\n');
  if (end === -1) throw new TypeError('the list of files is incomplete');
  const rows = fromByteString(text.slice(0, end)).split('\n');
  const found = text.slice(end + '\nfound\n'.length).split('\0');
  return {
    nodes: parseNodes(rows),
    parents: parseParents(rows.find((row) => row.startsWith('parents ')) ?? ''),
    found: found.slice(0, -1).map((path) => path.slice('./'.length)),
    hasLeftovers: rows.includes('leftovers'),
  };
}

/** Returns the state of an entry, with the directories above it if it is a file of another user than root. */
export function nodeAt({ nodes, parents = [] }: TreeState, path: string): TreeNode | undefined {
  const node = nodes.get(path);
  if (node?.type !== 'file' || node.uid === '0') return node;

  const inner: ParentDirectory[] = [];
  for (let dir = posix.dirname(path); dir !== '.'; dir = posix.dirname(dir)) {
    const parent = nodes.get(dir);
    if (parent?.type === 'directory') inner.push(parent);
  }
  return { ...node, parents: [...inner, ...parents] };
}

const notADirectory: TreeNode = { type: 'file', mode: 0, uid: '', gid: '', owner: '', group: '' };

/** sha256sum(1) doubles the backslashes in a name, and then starts the line with one. */
function parseNodes(rows: readonly string[]): ReadonlyMap<string, TreeNode> {
  const nodes = new Map<string, TreeNode>();
  for (const row of rows) {
    const [, stat, statPath = ''] = /^stat (.*?)\/\/(.*)$/s.exec(row) ?? [];
    if (stat !== undefined) nodes.set(posix.normalize(statPath), parseStatLine(stat));
    const [, escaped, sha256, name = ''] = /^(\\?)([0-9a-f]{64}) {2}\.\/(.*)$/s.exec(row) ?? [];
    const path = escaped === '\\' ? name.replaceAll('\\\\', '\\') : name;
    const node = nodes.get(path);
    if (sha256 !== undefined && node?.type === 'file') nodes.set(path, { ...node, sha256 });
    // A trusted link to a directory has been listed as that directory.
    const [, link, target = ''] = /^link \.\/(.*?)\/\/(.*)$/s.exec(row) ?? [];
    if (link !== undefined && !nodes.has(link)) nodes.set(link, { type: 'symlink', target });
  }
  return nodes;
}
