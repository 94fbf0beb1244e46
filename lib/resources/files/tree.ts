import { isUtf8 } from 'node:buffer';
import { posix } from 'node:path';
import { badInput, refused } from '../../core/errors.ts';
import { memoize } from '../../core/memoize.ts';
import { groupBy } from '../../core/objects.ts';
import { localTree } from '../../local/local-tree.ts';
import type { LocalPath } from '../../local/role-files.ts';
import type { LocalFile } from '../../local/sources.ts';
import { systemDirectories } from '../../schema/system-directories.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { Resource, Subject, Writer } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import { type ExitCodeErrors, runWithExitCodes } from '../exit-codes.ts';
import { toWriteIn } from '../needs-root.ts';
import { withOwnFaults } from '../own-faults.ts';
import { undoneBy } from '../rollback/undo.ts';
import { fileSubject } from '../subjects/subject.ts';
import { kindWithTraits } from '../traits.ts';
import { transferTimeout } from './atomic-write.ts';
import { type PathClaim, type PathFacts, withClaims } from './claims.ts';
import { namedOwnership } from './effective-ownership.ts';
import { hasPrivateKey, withExposureCheck } from './exposure.ts';
import { checkUnnamedAttributes, type ManagedFile } from './ignored-attributes.ts';
import {
  chownAndChmod,
  chownArgument,
  type OwnershipOptions,
  resolveOwnership,
  setOwners,
  updateOwnership,
  withSearchBits,
} from './ownership.ts';
import { maxDiffBytes } from './path-script.ts';
import { absolutePath } from './paths.ts';
import { removal } from './removal.ts';
import { beginStaging, requireProgram, stagingErrors, stagingName } from './staging.ts';
import { tarStream } from './tar-stream.ts';
import { fromByteString } from './text-lines.ts';
import { type DesiredTree, declaredOwnership, ownershipOf, planTree, type TreePlan } from './tree-plan.ts';
import { exclusionMatcher, groupByDirectory, nodeAt, type TreeState, treeProbe } from './tree-probe.ts';
import { undoTree } from './tree-undo.ts';

export interface TreeOptions {
  /** The directory on the controller whose entries are copied. A relative path starts in the role's `files/`. */
  readonly from: LocalPath;
  /** Removes what the source lacks, except for excluded paths. Default: false. */
  readonly prune?: boolean;
  /** Globs for paths that are neither copied nor pruned: a name at any depth (`*.log`), or a path (`/cache`, `a/b`). */
  readonly exclude?: readonly string[];
  /** Copies a symlink in the source as a symlink (the default), or as what it points to. */
  readonly links?: 'preserve' | 'follow';
  /** The mode of files. An executable file also gets `x` where it has `r`. By default, a new file gets 0644. */
  readonly mode?: number;
  /** By default, a new directory gets the mode of an executable file, and an existing one keeps its mode. */
  readonly directoryMode?: number;
  /** A name or numeric id. By default, new paths belong to root, and existing ones keep their owner. */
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
  const named = namedOwnership(options);
  const desired: DesiredTree = { ...ownership, named, dest, entries, prune, isExcluded };
  // Only with `prune` does the mtime of a directory show a change of this resource, a removal.
  const watched = entries
    .filter(({ type }) => prune || type !== 'directory')
    .map((entry) => posix.join(dest, entry.path));

  const resource: Resource<TreeState> = {
    ...kindWithTraits('tree', { paths: 'sync', needsStamp: true, subjects: listSubjects(desired) }),
    id: path,
    needsRoot: () => toWriteIn(dest, options),
    ...checkUnnamedAttributes(treeProbe(dest, { entries, prune, exclude }), listFiles(desired)),
    diff: (state, { unprivilegedUid }) => planTree({ ...desired, unprivilegedUid }, state).changes,
    apply: (host, state, { unprivilegedUid }) => applyTree(host, { ...desired, unprivilegedUid }, state),
    evidence: withClaims(evidenceOf([digest, ownership, prune], prune ? [dest, ...watched] : watched), () =>
      listClaims(desired),
    ),
    ...undoneBy((state: TreeState) => undoTree(dest, planTree(desired, state), state)),
  };
  return withOwnFaults(withExposureCheck(resource, listPrivateKeys(desired)), faults);
}

const listFiles = (desired: DesiredTree): readonly ManagedFile<TreeState>[] =>
  desired.entries
    .filter((entry) => entry.type === 'file')
    .map((entry) => ({
      path: posix.join(desired.dest, entry.path),
      declared: declaredOwnership(entry, desired),
      select: (state) => nodeAt(state, entry.path),
    }));

/** Each source is searched once, however many hosts and passes use it. */
const searchSource = memoize(
  (file: LocalFile) => ({ isPrivateKey: file.size <= maxDiffBytes && hasPrivateKey(file.read()) }),
  ({ sha256 }) => sha256,
  100_000,
);

/** Lists the private keys that would get the default mode in a directory that all can enter. */
function listPrivateKeys({ dest, entries, named, newDirectories }: DesiredTree): readonly string[] {
  if (named.mode !== undefined || (newDirectories.mode & 0o001) === 0) return [];
  return entries.flatMap((entry) =>
    entry.type === 'file' && searchSource(entry.file).isPrivateKey ? posix.join(dest, entry.path) : [],
  );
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
    const { mode, owner, group } = declaredOwnership(entry, desired);
    return { path, type: 'file', mode, owner, group, content: file.sha256, text };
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
  const sent = plan.send.map((entry) => ({ ...entry, ...ownershipOf(entry, nodeAt(state, entry.path), desired) }));
  const stdin = tarStream(sent);
  const options = { stdin, what: `copy files to ${dest}`, timeout: transferTimeout(stdin.size) };
  const replacing = sent.filter(({ path }) => state.nodes.has(path));
  const script = applyScript(desired, plan, !state.nodes.has('.'), keepOwners(replacing));
  await runWithExitCodes(host, script, exitCodeErrors(dest), options);
}

/** Gives the new versions of existing files their owners. */
function keepOwners(files: readonly (OwnershipOptions & { readonly path: string })[]): Script {
  const byOwners = [...groupBy(files, chownArgument)].filter(([owners]) => owners !== '');
  const commands = byOwners.map(
    ([owners, members]) =>
      sh`(cd "$new" && printf './%s\0' ${members.map(({ path }) => path)} | xargs -0 chown -h -- ${owners}) || exit 74`,
  );
  return lines(...commands);
}

// `cat` waits for the end of the stream, which only comes if the controller has sent all of it unchanged.
function applyScript(desired: DesiredTree, plan: TreePlan, isNew: boolean, setKeptOwners: Script): Script {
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
${setKeptOwners}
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
