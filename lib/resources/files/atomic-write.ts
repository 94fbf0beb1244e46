import { createHash, randomBytes } from 'node:crypto';
import { isSecret, reveal, type Secret } from '../../core/secret.ts';
import { type Script, sh } from '../../script/sh.ts';
import type { Writer } from '../contract.ts';
import { runWithExitCodes } from '../exit-codes.ts';
import { chownAndChmod, formatMode, type Ownership } from './ownership.ts';
import { backupPathPrefix, parentDir, tempPathPrefix } from './paths.ts';
import { makeDirs } from './selinux.ts';
import { writeStages } from './write-stages.ts';

export type Content = string | Buffer | Secret<string>;

export interface WrittenFile extends Ownership {
  readonly content: Content;
  /** runs on the temp file; a non-zero exit leaves the target as it is */
  readonly validate?: ((candidate: string) => Script) | undefined;
  /** the old file is kept as `PATH.20240131T120000Z~`; a name that is too long for that is replaced by its sha256 */
  readonly backup?: boolean | undefined;
}

export interface RewrittenFile {
  readonly content: Buffer;
  /** what the new content was made of: if the file holds anything else by now, it is left alone */
  readonly before: Buffer;
  /** undefined = the mode stays too */
  readonly mode?: number | undefined;
}

export const contentToBuffer = (content: Content): Buffer => {
  if (isSecret<string>(content)) return Buffer.from(reveal(content));
  return typeof content === 'string' ? Buffer.from(content) : content;
};

/**
 * Afterwards `path` is a regular file with this content, mode and owner, durable on disk; at no time was anything else
 * than the old or the new content to be seen there. A symlink at `path` is replaced, what it leads to is not touched.
 * A bind-mounted path (EBUSY on rename: /etc/hosts in containers) is written in place instead.
 * Missing parent folders are made, 0755. One round trip.
 * @throws CommandFailed; unless it says otherwise the old file is intact
 */
export async function atomicWrite(host: Writer, path: string, wish: WrittenFile): Promise<void> {
  await write(host, path, wish, {
    fill: sh`(set -C; cat >"$t") || exit 71`,
    own: (target) => chownAndChmod(wish, target),
    unaltered: sh`:`,
  });
}

/**
 * The same for a file that others write too: owner, mode, ACLs, extended attributes and SELinux label stay as they are.
 * @throws CommandFailed, also when the file was altered meanwhile or is gone
 */
export async function atomicRewrite(host: Writer, path: string, wish: RewrittenFile): Promise<void> {
  const sum = createHash('sha256').update(wish.before).digest('hex');
  await write(host, path, wish, {
    // A copy with all that GNU cp(1) can copy, then other content: that keeps even what we do not know of.
    fill: sh`[ "$old" ] || exit 78
cp -a "$p" "$t" && cat >"$t" || exit 71`,
    own: (target) => (wish.mode === undefined ? sh`:` : sh`chmod ${formatMode(wish.mode)} ${target}`),
    unaltered: sh`[ "$(sha256sum <"$p" | cut -c 1-64)" = ${sum} ] || exit 78`,
  });
}

/** Sets mode and owner of the regular file at `path`, content and time of change untouched. */
export async function setOwnership(host: Writer, path: string, wish: Ownership): Promise<void> {
  const script = sh`
p=${path}
[ -f "$p" ] && [ ! -h "$p" ] || exit 69
${chownAndChmod(wish, sh`"$p"`)} || exit 74`;
  await runWithExitCodes(host, script, writeStages(path), { what: `chown and chmod ${path}` });
}

interface Way {
  /** makes the temp file `$t` of stdin */
  readonly fill: Script;
  readonly own: (target: Script) => Script;
  /** last look at the old file before it is replaced */
  readonly unaltered: Script;
}

async function write(
  host: Writer,
  path: string,
  wish: Pick<WrittenFile, 'content' | 'validate' | 'backup'>,
  way: Way,
): Promise<void> {
  // Random, as a local user must not be able to guess it; recognisable, so that the next run can clear it away.
  const temp = `${tempPathPrefix(path)}.${randomBytes(6).toString('hex')}`;
  const validate = wish.validate?.(temp);
  const script = sh`
umask 077
p=${path} d=${parentDir(path)} t=${temp}
[ -d "$d" ] || ${makeDirs(sh`"$d"`)} || exit 70
old=
if [ -h "$p" ]; then :; elif [ -f "$p" ]; then old=1; elif [ -e "$p" ]; then exit 69; fi
rm -f ${tempPathPrefix(path)}.*
trap 'rm -f "$t" "$t.old"' EXIT
trap 'exit 143' HUP INT TERM
${way.fill}
[ "$(wc -c <"$t")" -eq ${contentToBuffer(wish.content).length} ] || exit 72
${
  validate === undefined
    ? sh``
    : sh`( ${validate}
) </dev/null >&2 || exit 73`
}
${way.own(sh`"$t"`)} || exit 74
selinux=
if command -v selinuxenabled >/dev/null 2>&1 && selinuxenabled; then selinux=1; fi
if [ "$old$selinux" = 11 ]; then chcon --reference="$p" "$t"; fi
sync "$t" || exit 71
${wish.backup === true ? sh`if [ "$old" ]; then cp -a "$p" ${backupPathPrefix(path)}."$(date -u +%Y%m%dT%H%M%SZ)~" || exit 75; fi` : sh``}
${way.unaltered}
${renameScript(way)}`;
  await runWithExitCodes(host, script, writeStages(path, validate), { stdin: wish.content, what: `write ${path}` });
}

// `busy` is in the words of GNU mv (Device or resource busy) and of busybox (Resource busy). What is written in place can
// run out of space half-way: the old content is kept until that is done.
const renameScript = (way: Way): Script => sh`
if said=$(mv -fT "$t" "$p" 2>&1); then
  if [ "$selinux" ] && [ ! "$old" ]; then restorecon "$p"; fi
else
  case $said in *busy*) ;; *) printf '%s\n' "$said" >&2; exit 76 ;; esac
  cp "$p" "$t.old" && ${way.own(sh`"$p"`)} || exit 76
  if ! { cat "$t" >"$p" && sync "$p"; }; then cat "$t.old" >"$p" || exit 77; exit 76; fi
fi
sync "$d" || :`;
