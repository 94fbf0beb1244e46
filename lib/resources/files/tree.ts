import { isUtf8 } from 'node:buffer';
import { posix } from 'node:path';
import { badInput, refused } from '../../core/errors.ts';
import { type LocalEntry, localTree } from '../../local/local-tree.ts';
import type { LocalPath } from '../../local/role-files.ts';
import { systemDirectories } from '../../schema/system-directories.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { Change, Resource, Subject, Writer } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import { type ExitCodeErrors, runWithExitCodes } from '../exit-codes.ts';
import { toWriteIn } from '../needs-root.ts';
import { undoneBy } from '../rollback/undo.ts';
import { fileSubject } from '../subjects/subject.ts';
import { kindWithTraits } from '../traits.ts';
import { transferTimeout } from './atomic-write.ts';
import { type PathClaim, type PathFacts, withClaims } from './claims.ts';
import {
  chownAndChmod,
  effectiveOwnership,
  type Ownership,
  type OwnershipOptions,
  ownershipChanges,
  resolveOwnership,
  setOwners,
  updateOwnership,
  withSearchBits,
} from './ownership.ts';
import { describeType } from './path-probe.ts';
import { maxDiffBytes } from './path-script.ts';
import { absolutePath } from './paths.ts';
import { removal } from './removal.ts';
import { beginStaging, requireProgram, stagingErrors, stagingName } from './staging.ts';
import { tarStream } from './tar-stream.ts';
import { fromByteString, toByteString } from './text-lines.ts';
import { exclusionMatcher, groupByDirectory, type TreeNode, type TreeState, treeProbe } from './tree-probe.ts';
import { type TreeSteps, undoTree } from './tree-undo.ts';

export interface TreeOptions {
  /** The directory on the controller whose entries are copied. A relative path starts in the role's `files/`. */
  readonly from: LocalPath;
  /** Removes what the source lacks, except for excluded paths. Default: false. */
  readonly prune?: boolean;
  /** Globs for paths that are neither copied nor pruned: a name at any depth (`*.log`), or a path (`/cache`, `a/b`). */
  readonly exclude?: readonly string[];
  /** Copies a symlink in the source as a symlink (the default), or as what it points to. */
  readonly links?: 'preserve' | 'follow';
  /** The mode of files. An executable file also gets `x` where it has `r`. Default: 0644. */
  readonly mode?: number;
  /** By default, a new directory gets the mode of an executable file, and an existing one keeps its mode. */
  readonly directoryMode?: number;
  /** A name or numeric id. By default, files and new directories belong to root, and existing directories stay. */
  readonly owner?: string;
  readonly group?: string;
}

/**
 * Copies the entries of a directory on the controller into `path`. Files are compared by checksum in one round trip, and
 * those that differ are sent as one stream. Nothing is changed until all have arrived; then each is renamed into place.
 * @throws BadInput if the source cannot be read, and for `prune` in a system directory
 * @example
 * ```ts
 * await ensure(tree('/var/www/shop', { from: 'public', prune: true, exclude: ['*.map'] }));
 * ```
 */
export function tree(path: string, options: TreeOptions): Resource<TreeState> {
  const dest = absolutePath('tree', path);
  const { prune = false, exclude = [], links = 'preserve' } = options;
  if (prune && systemDirectories.has(dest))
    throw badInput(`tree ${path}: refusing to prune a system directory`, { fix: 'use a subdirectory, or omit prune' });
  if (links !== 'preserve' && links !== 'follow')
    throw badInput(`tree ${path}: links is not valid`, { fix: "use 'preserve' or 'follow'" });

  const ownership = resolveTreeOwnership(path, options);
  const isExcluded = exclusionMatcher([...exclude, `/${stagingName}`]);
  const { entries, digest, faults } = localTree(`tree ${path}`, options.from, {
    isExcluded,
    followLinks: links === 'follow',
  });
  const desired: DesiredTree = { ...ownership, dest, entries, prune, isExcluded };
  // Only with `prune` does the mtime of a directory show a change of this resource, a removal.
  const watched = entries
    .filter(({ type }) => prune || type !== 'directory')
    .map((entry) => posix.join(dest, entry.path));

  return {
    ...kindWithTraits('tree', { paths: 'sync', needsStamp: true, subjects: listSubjects(desired) }),
    id: path,
    faults,
    needsRoot: () => toWriteIn(dest, options),
    probe: treeProbe(dest, { entries, prune, exclude }),
    diff: (state, { unprivilegedUid }) => planTree({ ...desired, unprivilegedUid }, state).changes,
    apply: (host, state, { unprivilegedUid }) => applyTree(host, { ...desired, unprivilegedUid }, state),
    evidence: withClaims(evidenceOf([digest, ownership, prune], prune ? [dest, ...watched] : watched), () =>
      listClaims(desired),
    ),
    ...undoneBy((state: TreeState) => undoTree(dest, planTree(desired, state), state)),
  };
}

/** Configuration is in force as long as it exists. Other trees are often releases, whose old files are meant to stay. */
const listSubjects = ({ dest, entries }: DesiredTree): readonly Subject[] =>
  /^\/etc(\/|$)/.test(dest)
    ? entries.flatMap(({ type, path }) => (type === 'directory' ? [] : fileSubject(`${dest}/${path}`)))
    : [];

function listClaims(desired: DesiredTree): readonly PathClaim[] {
  const { dest, entries, prune, isExcluded } = desired;
  const isKept = (relative: string): boolean =>
    relative !== '.' && (isExcluded(relative) || isKept(posix.dirname(relative)));
  const below = (path: string): PathFacts | undefined =>
    isKept(posix.relative(dest, path)) ? undefined : { type: 'absent' };
  const directory = (path: string): PathClaim => ({
    path,
    type: 'directory',
    ...(!systemDirectories.has(path) && desired.existingDirectories),
  });
  const claims = entries.map((entry): PathClaim => {
    const path = posix.join(dest, entry.path);
    if (entry.type === 'directory') return directory(path);
    if (entry.type === 'symlink') return { path, type: 'symlink', content: entry.target };
    const { file } = entry;
    const text = file.size > maxDiffBytes ? undefined : () => file.read().toString('latin1');
    return { path, type: 'file', ...desired.files, mode: modeOf(entry, desired), content: file.sha256, text };
  });
  return [{ ...directory(dest), below: prune ? below : undefined }, ...claims];
}

function resolveTreeOwnership(
  path: string,
  { mode, directoryMode, owner, group }: TreeOptions,
): Pick<DesiredTree, 'files' | 'newDirectories' | 'existingDirectories'> {
  const files = resolveOwnership({ mode, owner, group }, 0o644);
  if (files.mode > 0o777) {
    throw badInput(`tree ${path}: mode must not make every file setuid, setgid or sticky`, {
      fix: 'install such a file with file(); for directories, use directoryMode',
    });
  }
  const existingDirectories = { mode: directoryMode, owner, group };
  return {
    files,
    existingDirectories,
    newDirectories: resolveOwnership(existingDirectories, withSearchBits(files.mode)),
  };
}

async function applyTree(host: Writer, desired: DesiredTree, state: TreeState): Promise<void> {
  const { dest } = desired;
  const plan = planTree(desired, state);
  const [conflict] = plan.conflicts;
  if (conflict !== undefined) {
    throw refused(`${posix.join(dest, conflict)}: a file is where a directory belongs, or the reverse`, {
      fix: 'inspect the path, then move it, remove it with absent(), or set prune: true to replace it',
    });
  }
  const stdin = tarStream(plan.send.map((entry) => ({ ...entry, mode: modeOf(entry, desired) })));
  const options = { stdin, what: `copy files to ${dest}`, timeout: transferTimeout(stdin.size) };
  await runWithExitCodes(host, applyScript(desired, plan, !state.nodes.has('.')), exitCodeErrors(dest), options);
}

// `cat` waits for the end of the stream, which only comes if the controller has sent all of it unchanged.
function applyScript(desired: DesiredTree, plan: TreePlan, isNew: boolean): Script {
  const removals = [...groupByDirectory(plan.remove)].map(
    ([dir, names]) => sh`prune ${byteWord(dir)} ${names.map(byteWord).reduce((all, word) => sh`${all} ${word}`)}`,
  );
  const adjustments = plan.adjust.map(
    (dir) => sh`adjust ${dir} && { is_system || ${updateOwnership(desired.existingDirectories, sh`.`)}; } || exit 74`,
  );
  return sh`command -v python3 >/dev/null 2>&1 || ${requireProgram('tar')}
${removal}
${beginStaging(desired.dest, desired.newDirectories.owner)}
is_system() { for system_dir in ${[...systemDirectories]}; do [ "$PWD" != "$system_dir" ] || return 0; done; return 1; }
${desired.prune ? sh`! is_system || exit 68` : sh``}
${isNew ? sh`is_system || ${chownAndChmod(desired.newDirectories, sh`.`)} || exit 74` : sh``}
${plan.send.length === 0 ? sh`:` : extract} && cat >/dev/null || exit 71
${setOwners(desired.files, sh`"$new"`, ['-hR'])} || exit 74
${defineSteps}
${desired.prune ? sh`` : sh`merge check "$new" "$dest" || exit`}
${lines(...removals)}
${lines(...adjustments)}
merge move "$new" "$dest"`;
}

const extractWithPython = `
import sys, tarfile, time
archive = tarfile.open(fileobj=sys.stdin.buffer, mode="r|")
archive.extraction_filter = lambda member, path: member
def touched():
    for member in archive:
        member.mtime = time.time()
        yield member
archive.extractall(sys.argv[1], touched(), numeric_owner=True)`;

/** A minimal installation of the RHEL family has no tar, but dnf needs Python. */
const extract = sh`if command -v tar >/dev/null 2>&1; then tar -xopmf - -C "$new"
else python3 -I -c ${extractWithPython} "$new"; fi`;

/** `prune DIR NAME…` removes entries of a directory, and follows no link at all to get there. */
const defineSteps = sh`
adjust() { enter_dir "\${dest%/}/$1" || exit; }
prune() {
  dir=$dest/$1; shift
  cd_real "\${dir%/.}" "\${dir%/.}" || exit 67
  for name; do if is_dir "./$name"; then remove_tree "./$name" || exit 77; fi; done
  printf './%s\0' "$@" | xargs -0 rm -f || exit 77
}`;

/** Quotes a byte string. A script is UTF-8, so printf(1) spells a name that is not. */
function byteWord(bytes: string): Script {
  const raw = Buffer.from(bytes, 'latin1');
  if (isUtf8(raw)) return sh`${fromByteString(bytes)}`;
  return sh`"$(printf ${[...raw].map((byte) => `\\${byte.toString(8).padStart(3, '0')}`).join('')})"`;
}

const exitCodeErrors = (dest: string): ExitCodeErrors => ({
  ...stagingErrors(dest),
  68: {
    message: `${dest} resolves to a system directory, which is never pruned`,
    fix: 'point the symlink at a dedicated directory, or omit prune',
    touched: false,
  },
  77: { message: `cannot prune ${dest}`, fix: 'unmount what is mounted there, or list it in `exclude`' },
});

interface DesiredTree {
  readonly dest: string;
  readonly entries: readonly LocalEntry[];
  readonly files: Ownership;
  readonly newDirectories: Ownership;
  /** Only what was asked for: a default must not open up a directory that is already there. */
  readonly existingDirectories: OwnershipOptions;
  readonly unprivilegedUid?: string | undefined;
  readonly prune: boolean;
  readonly isExcluded: (path: string) => boolean;
}

interface TreePlan extends TreeSteps {
  readonly changes: readonly Change[];
  /** The paths that have the wrong type and may not be removed. */
  readonly conflicts: readonly string[];
}

const modeOf = (entry: LocalEntry, { files, newDirectories }: DesiredTree): number => {
  if (entry.type === 'file') return entry.isExecutable ? withSearchBits(files.mode) : files.mode;
  return entry.type === 'directory' ? newDirectories.mode : 0o777;
};

/** Compares the source with the host. Pure. */
function planTree(desired: DesiredTree, state: TreeState): TreePlan {
  const { extra, kept } = findExtra(desired, state);
  const changes: Change[] = extra.map((path) => ({ path: `remove ${fromByteString(path)}` }));
  const send: LocalEntry[] = [];
  const remove = [...extra];
  const adjust: string[] = [];
  const conflicts: string[] = [];

  for (const entry of [{ path: '.', type: 'directory' } as const, ...desired.entries]) {
    const node = state.nodes.get(entry.path);
    const differences = compareEntry(entry, node, desired);
    if (differences.length === 0) continue;
    changes.push(...differences);

    const isDirectory = entry.type === 'directory';
    if (isDirectory && node?.type === 'directory') {
      adjust.push(entry.path);
      continue;
    }

    if (entry.path !== '.') send.push(entry);
    if (node === undefined || isDirectory === (node.type === 'directory')) continue;
    const mayRemove = desired.prune && entry.path !== '.' && !kept.has(toByteString(entry.path));
    if (mayRemove) remove.push(toByteString(entry.path));
    else conflicts.push(entry.path);
  }

  if (state.hasLeftovers) changes.push({ path: 'remove the temporary files of an interrupted run' });
  return { changes, send, remove, adjust, conflicts };
}

function compareEntry(entry: LocalEntry, node: TreeNode | undefined, desired: DesiredTree): readonly Change[] {
  const { path } = entry;
  const about = (change: Change): Change => (path === '.' ? change : { ...change, path: `${path} ${change.path}` });
  if (node === undefined) {
    if (path === '.') return [{ path: 'create directory' }];
    return [{ path: `create ${path}${entry.type === 'directory' ? '/' : ''}` }];
  }
  if (entry.type === 'symlink' && node.type === 'symlink')
    return node.target === entry.target ? [] : [about({ path: 'target', from: node.target, to: entry.target })];
  if (entry.type === 'file' && node.type === 'file') {
    if (node.sha256 !== entry.file.sha256) return [{ path: `update ${path}` }];
    const owners = effectiveOwnership(desired.files, desired.existingDirectories, desired, node);
    return ownershipChanges(node, { ...owners, mode: modeOf(entry, desired) }).map(about);
  }
  if (entry.type === 'directory' && node.type === 'directory') {
    if (systemDirectories.has(posix.join(desired.dest, path))) return [];
    return ownershipChanges(node, desired.existingDirectories).map(about);
  }
  return [about({ path: 'type', from: describeType(node), to: entry.type })];
}

/** Returns the topmost paths that the source lacks, and the paths to keep because they are or hold excluded ones. */
function findExtra(
  { entries, isExcluded }: DesiredTree,
  { found }: TreeState,
): { readonly extra: readonly string[]; readonly kept: ReadonlySet<string> } {
  const kept = new Set([stagingName]);
  const excluded = new Set(found.filter((path) => isExcluded(fromByteString(path))));
  for (const path of excluded) for (let at = path; at !== '.'; at = posix.dirname(at)) kept.add(at);
  const desired = new Map(entries.map(({ path, type }) => [toByteString(path), type]));
  const isStaying = (dir: string): boolean =>
    dir === '.' || desired.get(dir) === 'directory' || (kept.has(dir) && !excluded.has(dir));
  const extra = found.filter((path) => !desired.has(path) && !kept.has(path) && isStaying(posix.dirname(path)));
  return { extra: extra.toSorted(), kept };
}
