import { badInput } from '../../core/errors.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import { rootCacheDir, rootStateDir, statePath } from '../../script/state-dir.ts';
import type { Change, Resource } from '../contract.ts';
import { declareDownload } from '../downloads.ts';
import { evidenceOf } from '../evidence.ts';
import { type ExitCodeErrors, runWithExitCodes } from '../exit-codes.ts';
import type { Source } from '../needs.ts';
import { toInstallIn } from '../needs-root.ts';
import { fileSubject } from '../subjects/subject.ts';
import { kindWithTraits } from '../traits.ts';
import { withClaims } from './claims.ts';
import { checkSource, defineSumOf, fetchErrors, fetchScript, fetchTimeout } from './fetch.ts';
import { defineKeepAttributes, keepAttributesOf } from './kept-attributes.ts';
import { chownAndChmod, formatMode } from './ownership.ts';
import { absolutePath, baseName, parentDir } from './paths.ts';
import { removal } from './removal.ts';
import {
  defineHomeDirs,
  defineSafePath,
  defineTempFiles,
  reportUntrusted,
  safePathErrors,
  throwIfUntrusted,
} from './safe-path.ts';
import { makeDirs, restoreLabel } from './selinux.ts';
import { noSourceReceipt, sourceReceipt } from './source-receipt.ts';
import { fileDownload, takeStaged } from './staged-downloads.ts';
import { defineMustStart, type StartCommand, startErrors } from './start-check.ts';

export interface ArchiveOptions extends Source {
  /** Unique on the host, and the file name of the receipt. Allowed: letters, digits and `._+-`. */
  readonly name: string;
  /** Maps each path in the archive (after `strip`) to a path below the target directory. */
  readonly members: Readonly<Record<string, string>>;
  /** The number of leading path components to drop. Default: 0. */
  readonly strip?: number;
  /** Default: 0755. */
  readonly mode?: number;
}

/** The host directories for archive state. */
export interface ArchiveDirs {
  /** Holds one receipt per archive, which records the installed files. */
  readonly receipts: string;
  /** Holds downloads until they are installed. */
  readonly cache: string;
}

export const archiveReceipts = `${rootStateDir}/archives`;

const defaultDirs: ArchiveDirs = { receipts: archiveReceipts, cache: rootCacheDir };

/**
 * Installs members of a tar archive below `dir` as regular files owned by root. The archive is not kept; drift is
 * detected with the receipt in /var/lib/konverge/archives/NAME. Nothing is installed until the checksum matches and
 * every member is found. Each file is renamed into place, so running programs are not affected.
 * @throws BadInput for an invalid source, name or member path
 * @example
 * ```ts
 * const urls = ['https://downloads.example.com/tool-1.2.0-linux-amd64.tar.gz'];
 * const sha256 = '0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef';
 * await ensure(archive('/usr/local/bin', { name: 'tool', urls, sha256, members: { 'bin/tool': 'tool' } }));
 * ```
 */
export const archive = (dir: string, options: ArchiveOptions): Resource<ArchiveState> =>
  archiveIn(defaultDirs, dir, options);

/** Like `archive`, for members that are programs. Nothing is installed unless `start` succeeds for each. */
export const programArchive = (dir: string, options: ArchiveOptions, start: StartCommand): Resource<ArchiveState> =>
  archiveIn(defaultDirs, dir, options, start);

export function archiveIn(
  dirs: ArchiveDirs,
  dir: string,
  options: ArchiveOptions,
  start?: StartCommand,
): Resource<ArchiveState> {
  const targetDir = absolutePath('archive', dir);
  const { name, sha256, mode = 0o755 } = options;
  checkSource(`archive ${name}`, options);
  if (!/^[A-Za-z0-9][\w.+-]{0,127}$/.test(name)) {
    throw badInput(`archive ${name}: the name must have at most 128 letters, digits and ._+-`, {
      fix: 'use the name of the program',
    });
  }
  if (Object.keys(options.members).length === 0)
    throw badInput(`archive ${name}: members is empty`, {
      fix: 'list the files to install and their destinations in members',
    });
  const members = identifyMembers(targetDir, options);
  const paths = [...members.keys()];
  const probe = { script: archiveProbe(statePath(`${dirs.receipts}/${name}`), paths), parse: parseArchive };
  const receipt = start === undefined ? sourceReceipt(`archive ${name}`, options) : noSourceReceipt;
  const installation = { ...options, mode, start };
  const unpackErrors = () => ({ ...safePathErrors(targetDir), ...exitCodeErrors(name), ...startErrors(name) });
  const download = fileDownload({
    title: name,
    source: options,
    isPending: async (read) => archiveChanges(await read(probe), sha256, members, mode, undefined).length > 0,
    verify: () => trialScript(targetDir, installation),
    errors: unpackErrors,
  });
  return receipt.track({
    ...declareDownload(download),
    ...kindWithTraits('archive', { hasOneContent: true, subjects: paths.map(fileSubject) }),
    id: name,
    needsRoot: () => toInstallIn(targetDir),
    probe,
    diff: (state, prior) => archiveChanges(state, sha256, members, mode, prior.unprivilegedUid),
    async apply(host) {
      const what = `install ${name}`;
      const errors = { ...unpackErrors(), ...fetchErrors(what) };
      const script = installScript(dirs, targetDir, installation, paths, receipt.write);
      await runWithExitCodes(host, script, errors, { what, timeout: fetchTimeout });
    },
    evidence: withClaims({ paths, digest: sha256 }, () =>
      paths.map((path) => ({ path, type: 'file', mode, owner: 'root', group: 'root' })),
    ),
    needs: { files: [{ urls: options.urls, sha256 }] },
  });
}

interface Installation extends ArchiveOptions {
  readonly mode: number;
  readonly start: StartCommand | undefined;
}

const listMembers = ({ members }: ArchiveOptions): readonly (readonly [from: string, to: string])[] =>
  Object.entries(members).map(([from, to]) => [from.replace(/^\.\//, ''), to]);

/** Maps each installed path to a digest of the member that it gets. */
const identifyMembers = (dir: string, options: ArchiveOptions): ReadonlyMap<string, string> =>
  new Map(
    listMembers(options).map(([from, to]) => {
      const path = absolutePath('archive', `${dir}/${to}`);
      return [path, evidenceOf([options.strip ?? 0, from, path]).digest.slice(0, 16)];
    }),
  );

const enterTarget = sh`enter_dir "$dir" create || case $? in 67) exit 67 ;; 69) echo 'Not a directory' >&2; exit 70 ;; *) exit 70 ;; esac`;

/**
 * Unpacks `$part` to `$x`, in the working directory, and checks all members.
 *
 * busybox tar does not detect the compression, so the script checks the magic numbers of gzip, bzip2 and xz. With -m
 * the mtimes are the installation time, which `service` uses to detect a pending restart.
 */
const unpackMembers = (options: Installation): Script => sh`trap 'exit 143' HUP INT TERM
remove_tree "./.konverge.$name" && open_stage ".konverge.$name" && x=$stage/members && mkdir "$x" || exit 70
case $(od -An -tx1 -N2 "$part" | tr -d ' ') in 1f8b) z=z ;; 425a) z=j ;; fd37) z=J ;; *) z= ;; esac
tar "-x\${z}omf" "$part" -C "$x" --strip-components ${options.strip ?? 0} || exit 71
set -- ${listMembers(options).flat()}
while [ $# -gt 0 ]; do
  if [ ! -f "$x/$1" ] || [ -h "$x/$1" ]; then
    echo "member $1 not found; the archive contains:" >&2; (cd "$x" && find . -type f | head -n 30) >&2; exit 72
  fi
  shift 2
done
${startMembers(options)}`;

function startMembers({ start, ...options }: Installation): Script {
  if (start === undefined) return sh``;
  const commands = listMembers(options).map(
    ([from, to]) => sh`chmod u+x "$x"/${from} && must_start ${start(sh`"$x"/${from}`, baseName(`/${to}`))}`,
  );
  return lines(defineMustStart, ...commands);
}

/** Does with `$part` what an installation does before it replaces the first file. */
const trialScript = (dir: string, options: Installation): Script => sh`${defineSafePath()}
${defineHomeDirs()}
${defineTempFiles()}
${removal}
name=${options.name} dir=${dir}
${enterTarget}
trap 'remove_tree "./.konverge.$name"' EXIT
${unpackMembers(options)}`;

function installScript(
  dirs: ArchiveDirs,
  dir: string,
  options: Installation,
  paths: readonly string[],
  recordSource: Script,
): Script {
  return sh`${defineSafePath()}
${defineHomeDirs()}
${defineTempFiles()}${defineKeepAttributes}
umask 077
${removal}
cache=${statePath(dirs.cache)} receipts=${statePath(dirs.receipts)} name=${options.name} dir=${dir}
mkdir -p "$cache" && ${makeDirs(sh`"$receipts"`)} || exit 70
${enterTarget}
part=$cache/$name-${options.sha256}.part
for old in "$cache/$name-"????????????????????????????????????????????????????????????????.part; do
  [ "$old" = "$part" ] || rm -f "$old"
done
${takeStaged(options.sha256)}
${fetchScript(options)}
r=$receipts/.$name.konverge.new
trap 'remove_tree "./.konverge.$name"; rm -f "$r"' EXIT
${unpackMembers(options)}
${installMembers(listMembers(options).flat(), options.mode, options.sha256)}
echo members ${[...identifyMembers(dir, options).values()]} >>"$r" || exit 73
${statIdentities(paths)} >>"$r"
sync -d "$r" || exit 73
mv -fT "$r" "$receipts/$name" && sync -d "$receipts" || exit 73
${recordSource}
rm -f "$part"`;
}

const installMembers = (pairs: readonly string[], mode: number, sha256: string): Script => sh`
echo archive ${sha256} >"$r" || exit 73
set -- ${pairs}
while [ $# -gt 0 ]; do
  to=$dir/$2
  sum=$(sum_of "$x/$1") && ${chownAndChmod({ mode, owner: 'root', group: 'root' }, sh`"$x/$1"`)} && sync -d "$x/$1" || exit 73
  (enter_dir "\${to%/*}" create && ${keepAttributesOf(sh`"\${to##*/}"`, sh`"$x/$1"`, sh`"$stage/attributes"`)} &&
    mv -fT "$x/$1" "./\${to##*/}" || exit
  [ "$kept" ] || ${restoreLabel(sh`"$to"`)}; exit 0) || case $? in 67) exit 67 ;; *) exit 73 ;; esac
  printf '%s  %s\n' "$sum" "$to" >>"$r" || exit 73
  shift 2
done`;

const exitCodeErrors = (name: string): ExitCodeErrors => ({
  70: { message: `${name}: cannot create a directory for the installation` },
  71: { message: `${name}: cannot unpack the archive; nothing was installed`, touched: false },
  72: {
    message: `${name}: a member is missing from the archive; nothing was installed`,
    fix: 'compare members with the file names in the archive',
    touched: false,
  },
  73: { message: `${name}: the installation did not finish`, touched: true },
});

export interface InstalledFile {
  readonly sha256: string | undefined;
  readonly mode: number;
  /** True for a regular file owned by root:root. */
  readonly isRootFile: boolean;
  /** The owner of a regular file. */
  readonly uid?: string | undefined;
}

export interface ArchiveState {
  /** The sha256 of the last installed archive, from the receipt. */
  readonly archive: string | undefined;
  /** The sha256 of each path at installation. */
  readonly receipt: ReadonlyMap<string, string>;
  /** The digests from `identifyMembers`. Receipts up to 0.20 have none. */
  readonly members?: readonly string[] | undefined;
  /** The current state of each path. */
  readonly files: ReadonlyMap<string, InstalledFile>;
}

/** Prints each file's inode, size and ctime. Only GNU stat(1) prints the ctime with nanoseconds. */
const statIdentities = (paths: readonly string[]): Script => sh`stat -c 'stat %i %s %.9Z %n' ${paths} 2>/dev/null`;

/** Defines `sums FILE…`. It skips all but regular files, because reading a pipe could block forever. */
const defineSums = sh`${defineSumOf}
sums() {
  for to; do enter_dir "\${to%/*}" && open_file "\${to##*/}" && sum=$(sum_of "$file") && printf '%s  %s\n' "$sum" "$to"; done
}`;

/**
 * Reads the receipt and the installed files. The receipt has the line `archive SHA256`, the members' checksums in
 * sha256sum(1) format, and their stat(1) output from right after installation.
 *
 * Hashing 150 MB on every run would be slow. As in git's index, files count as unmodified if their inode, size and
 * ctime match the receipt (every write updates the ctime), and are hashed only otherwise.
 */
const archiveProbe = (receipt: Script, paths: readonly string[]): Script => sh`${defineSafePath()}
${defineSums}
for dir in ${[...new Set(paths.map(parentDir))]}; do enter_dir "$dir" || [ $? != 67 ] || ${reportUntrusted}; done
receipt=
if [ -f ${receipt} ]; then receipt=$(cat ${receipt}); fi
printf '%s\n\n--\n' "$receipt"
current=$(${statIdentities(paths)})
case $current in
  *.[0-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9][0-9]\ *)
    case $receipt in
      *"$current"*) echo ${unmodifiedMarker} ;;
      *) sums ${paths} 2>/dev/null ;;
    esac ;;
  *) sums ${paths} 2>/dev/null ;;
esac
echo --
stat -c '%f %u:%g %n' ${paths} 2>/dev/null
exit 0`;

const unmodifiedMarker = 'unmodified';

function parseArchive(out: Buffer): ArchiveState {
  throwIfUntrusted(out);
  const [receipt = '', checksumOutput = '', stats = ''] = out.toString('utf8').split(/^--\n/m);
  const checksums = parseChecksums(checksumOutput.startsWith(unmodifiedMarker) ? receipt : checksumOutput);
  const files = [...stats.matchAll(/^([0-9a-f]+) (\d+:\d+) (.+)$/gm)].map(([, raw = '', owner, path = '']) => {
    const bits = Number.parseInt(raw, 16);
    const uid = (bits & 0o170000) === 0o100000 ? owner?.split(':')[0] : undefined;
    const isRootFile = uid !== undefined && owner === '0:0';
    return [path, { sha256: checksums.get(path), mode: bits & 0o7777, isRootFile, uid }] as const;
  });
  return {
    archive: /^archive ([0-9a-f]{64})$/m.exec(receipt)?.[1],
    receipt: parseChecksums(receipt),
    members: /^members (.+)$/m.exec(receipt)?.[1]?.split(' '),
    files: new Map(files),
  };
}

/** Parses sha256sum(1) output. If a name has backslashes, they are doubled and the line starts with one. */
const parseChecksums = (text: string): ReadonlyMap<string, string> =>
  new Map(
    [...text.matchAll(/^(\\?)([0-9a-f]{64}) [ *](.+)$/gm)].map(
      ([, escapeMark, checksum = '', path = '']) =>
        [escapeMark === '' ? path : path.replaceAll('\\\\', '\\'), checksum] as const,
    ),
  );

/** Compares the current files with an installation of the archive `sha256`. */
function archiveChanges(
  state: ArchiveState,
  sha256: string,
  members: ReadonlyMap<string, string>,
  mode: number,
  unprivilegedUid: string | undefined,
): readonly Change[] {
  const reinstall = (path: string, reason: string): readonly Change[] => [{ path: `reinstall ${path} (${reason})` }];
  const changes = [...members].flatMap(([path, member]): readonly Change[] => {
    const current = state.files.get(path);
    if (current === undefined) return [{ path: `install ${path}` }];
    const isOwn = unprivilegedUid !== undefined && current.uid === unprivilegedUid;
    if (!current.isRootFile && !isOwn) return reinstall(path, 'not a regular file owned by root');
    const recorded = state.receipt.get(path);
    if (recorded !== undefined && current.sha256 !== recorded) return reinstall(path, 'modified since installation');
    if (recorded === undefined && state.archive === sha256) return reinstall(path, 'not in the receipt');
    if (state.archive === sha256 && state.members?.includes(member) === false)
      return reinstall(path, 'from another member');
    return current.mode === mode
      ? []
      : [{ path: `${path} mode`, from: formatMode(current.mode), to: formatMode(mode) }];
  });
  if (state.archive === sha256) return changes;
  return [{ path: 'archive', from: state.archive?.slice(0, 12), to: sha256.slice(0, 12) }, ...changes];
}
