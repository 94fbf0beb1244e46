import { type Script, sh } from '../../script/sh.ts';
import type { Change } from '../contract.ts';
import { defineSumOf } from './fetch.ts';
import { formatMode } from './ownership.ts';

export interface InstalledFile {
  readonly sha256: string | undefined;
  readonly mode: number;
  /** True for a regular file owned by root:root. */
  readonly isRootFile: boolean;
}

export interface ArchiveState {
  /** The sha256 of the last installed archive, from the receipt. */
  readonly archive: string | undefined;
  /** The sha256 of each path at installation. */
  readonly receipt: ReadonlyMap<string, string>;
  /** The current state of each path. */
  readonly files: ReadonlyMap<string, InstalledFile>;
}

/** Prints each file's inode, size and ctime. Only GNU stat(1) prints the ctime with nanoseconds. */
export const statIdentities = (paths: readonly string[]): Script =>
  sh`stat -c 'stat %i %s %.9Z %n' ${paths} 2>/dev/null`;

/** Defines `sums FILE…`. It skips all but regular files, because reading a pipe could block forever. */
const defineSums = sh`${defineSumOf}
sums() { for file; do [ -f "$file" ] && sum=$(sum_of "$file") && printf '%s  %s\n' "$sum" "$file"; done; }`;

/**
 * Reads the receipt and the installed files. The receipt has the line `archive SHA256`, the members' checksums in
 * sha256sum(1) format, and their stat(1) output from right after installation.
 *
 * Hashing 150 MB on every run would be slow. As in git's index, files count as unmodified if their inode, size and
 * ctime match the receipt (every write updates the ctime), and are hashed only otherwise.
 */
export const archiveProbe = (receipt: string, paths: readonly string[]): Script => sh`
${defineSums}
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

export function parseArchive(out: Buffer): ArchiveState {
  const [receipt = '', checksumOutput = '', stats = ''] = out.toString('utf8').split(/^--\n/m);
  const checksums = parseChecksums(checksumOutput.startsWith(unmodifiedMarker) ? receipt : checksumOutput);
  const files = [...stats.matchAll(/^([0-9a-f]+) (\d+:\d+) (.+)$/gm)].map(([, raw = '', owner, path = '']) => {
    const bits = Number.parseInt(raw, 16);
    const isRootFile = (bits & 0o170000) === 0o100000 && owner === '0:0';
    return [path, { sha256: checksums.get(path), mode: bits & 0o7777, isRootFile }] as const;
  });
  return {
    archive: /^archive ([0-9a-f]{64})$/m.exec(receipt)?.[1],
    receipt: parseChecksums(receipt),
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
export function archiveChanges(
  state: ArchiveState,
  { sha256, paths, mode }: { readonly sha256: string; readonly paths: readonly string[]; readonly mode: number },
): readonly Change[] {
  const reinstall = (path: string, reason: string): readonly Change[] => [{ path: `reinstall ${path} (${reason})` }];
  const changes = paths.flatMap((path): readonly Change[] => {
    const current = state.files.get(path);
    if (current === undefined) return [{ path: `install ${path}` }];
    if (!current.isRootFile) return reinstall(path, 'not a regular file owned by root');
    const recorded = state.receipt.get(path);
    if (recorded !== undefined && current.sha256 !== recorded) return reinstall(path, 'modified since installation');
    if (recorded === undefined && state.archive === sha256) return reinstall(path, 'not in the receipt');
    return current.mode === mode
      ? []
      : [{ path: `${path} mode`, from: formatMode(current.mode), to: formatMode(mode) }];
  });
  if (state.archive === sha256) return changes;
  const from = state.archive === undefined ? {} : { from: state.archive.slice(0, 12) };
  return [{ path: 'archive', ...from, to: sha256.slice(0, 12) }, ...changes];
}
