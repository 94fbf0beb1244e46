import { hash, randomBytes } from 'node:crypto';
import { type ByteStream, isByteStream } from '../../core/byte-stream.ts';
import { checkHostData } from '../../core/host-data.ts';
import { isSecret, reveal, type Secret } from '../../core/secret.ts';
import { acceptDump } from '../../core/secret-mask.ts';
import { assertScript, type Script, sh } from '../../script/sh.ts';
import { shellFile } from '../../script/shell-file.ts';
import { stopOnFailure } from '../../script/stop-on-failure.ts';
import type { Writer } from '../contract.ts';
import { type ExitCodeErrors, runWithExitCodes } from '../exit-codes.ts';
import type { EffectiveOwnership } from './effective-ownership.ts';
import { defineHasAcl, defineKeepAttributes } from './kept-attributes.ts';
import { chownAndChmod, type OwnershipOptions, ownershipChanges, updateOwnership } from './ownership.ts';
import type { PathState } from './path-probe.ts';
import { backupPathPrefix, baseName, parentDir, tempPathPrefix } from './paths.ts';
import { defineSafePath, defineTempFiles, enterParentOf, safePathErrors } from './safe-path.ts';

export type Content = string | Buffer | Secret<string>;

/** Returns a script that checks the new content in the temporary file `candidate`. A non-zero exit rejects it. */
export type Validator = (candidate: string) => Script;

/** @throws BadInput if the validator returns no script, or puts the mask of a secret into it */
export function checkValidator(what: string, validate: Validator | undefined): void {
  if (validate === undefined) return;
  const result: unknown = validate('/candidate');
  // A string is inserted as one word, which works if that is the name of a program.
  if (typeof result !== 'string' || /\s/.test(result)) assertScript(`${what}: the result of validate`, result);
}

export interface WriteRequest extends EffectiveOwnership {
  readonly content: Content | ByteStream;
  readonly validate?: Validator | undefined;
  /**
   * Keeps the old file as `PATH.20240131T120000Z~`. If that name is too long, the file name's sha256 is used.
   * No backup of the path stays more readable than the new file.
   */
  readonly backup?: boolean | undefined;
}

interface RewriteRequest {
  readonly content: Buffer;
  /** The content that the edit was based on. If the file has changed since, it is not written. */
  readonly before: Buffer;
  /** Default: keep the current mode. */
  readonly mode?: number | undefined;
  readonly validate?: Validator | undefined;
}

interface WrittenContent extends Pick<WriteRequest, 'content'> {
  readonly path: string;
}

const writes = new WeakMap<Script, WrittenContent>();

/** Returns what a script of `atomicWrite` or `atomicRewrite` writes, for tests of roles. */
export const writtenContent = (script: Script): WrittenContent | undefined => writes.get(script);

/** Returns the timeout in seconds for a script that transfers `size` bytes, at no less than 50 kB/s. */
export const transferTimeout = (size: number): number => Math.min(300 + Math.floor(size / 50_000), 86_400);

/** Returns the content to write to a file with this mode. @throws BadInput for the mask of a secret */
export function checkContent(what: string, content: Content, mode: number): Content {
  const accepted = (mode & 0o004) === 0 ? content : acceptDump(what, content);
  checkHostData(what, accepted);
  return accepted;
}

export const contentToBuffer = (content: Content): Buffer => {
  if (isSecret<string>(content)) return Buffer.from(reveal(content));
  return typeof content === 'string' ? Buffer.from(content) : content;
};

/**
 * Writes a file atomically and durably, in one round trip: readers see either the old or the new content. A symlink at
 * `path` is replaced and its target is not touched. A bind-mounted path such as /etc/hosts in a container (EBUSY on
 * rename) is written in place instead. Missing parent directories are created with mode 0755. The old file's extended
 * attributes are kept, and so is its ACL unless the content is a Secret.
 * @throws CommandFailed; the old file is intact unless the message says otherwise
 */
export async function atomicWrite(host: Writer, path: string, desired: WriteRequest): Promise<void> {
  await write(host, path, desired, replacement(desired));
}

const replacement = (ownership: EffectiveOwnership): WriteStrategy => ({
  createTemp: sh`(set -C; cat >"$t") || exit 71`,
  ownership,
  checkUnmodified: sh`:`,
});

/**
 * Like `atomicWrite`, for a file that other programs also manage. Preserves the owner, mode, ACLs, extended attributes
 * and SELinux label.
 * @throws CommandFailed, including when the file was modified or removed in the meantime
 */
export async function atomicRewrite(host: Writer, path: string, desired: RewriteRequest): Promise<void> {
  await write(host, path, desired, rewriting(desired));
}

function rewriting({ before, mode }: RewriteRequest): WriteStrategy {
  const checksumLine = `${hash('sha256', before)}  -`;
  return {
    // Overwriting a `cp -a` copy preserves every attribute that GNU cp(1) supports.
    createTemp: sh`[ "$old" ] || exit 78
cp -aL "$old" "$t" && cat >"$t" || exit 71`,
    ownership: { mode },
    checkUnmodified: sh`[ "$(sha256sum <"$old")" = ${checksumLine} ] && [ "$old" -ef "./$name" ] || exit 78`,
  };
}

type NewOwnership = EffectiveOwnership & Pick<WriteRequest, 'backup'>;

/**
 * Sets the mode and owner of a regular file without changing its content or mtime. If `current` shows that only the mode
 * differs, chown(1) is not called, because it would clear the file's capabilities.
 */
export async function setOwnership(
  host: Writer,
  path: string,
  desired: NewOwnership,
  current?: PathState,
): Promise<void> {
  const script = setOwnershipScript(path, desired, current);
  await runWithExitCodes(host, script, writeErrors(path), { what: `chown and chmod ${path}` });
}

function setOwnershipScript(path: string, { backup, ...desired }: NewOwnership, current?: PathState): Script {
  const { mode, ...owners } = desired;
  const hasOwners = current?.type === 'file' && ownershipChanges(current, owners).length === 0;
  return sh`${defineSafePath()}
p=${path}
enter_dir ${parentDir(path)} && open_file ${baseName(path)} || case $? in 67) exit 67 ;; *) exit 69 ;; esac
${updateOwnership(hasOwners ? { mode } : desired, sh`"$file"`)} || exit 74${
    backup === true
      ? sh`
${defineHasAcl}
${restrictBackups(path, sh`"$file"`, false)}`
      : sh``
  }`;
}

interface WriteStrategy {
  /** Creates the temporary file `$t` from stdin. */
  readonly createTemp: Script;
  readonly ownership: OwnershipOptions;
  /** Checks the old file right before it is replaced. */
  readonly checkUnmodified: Script;
}

type NewContent = Pick<WriteRequest, 'content' | 'validate' | 'backup'>;

async function write(host: Writer, path: string, desired: NewContent, strategy: WriteStrategy): Promise<void> {
  const { content } = desired;
  const { script, size, temp } = buildWrite(path, desired, strategy);
  writes.set(script, { path, content });
  const options = { stdin: content, what: `write ${path}`, timeout: transferTimeout(size) };
  await runWithExitCodes(host, script, writeErrors(path, desired.validate?.(temp)), options);
}

function buildWrite(
  path: string,
  desired: NewContent,
  strategy: WriteStrategy,
): { readonly script: Script; readonly size: number; readonly temp: string } {
  const { content } = desired;
  const size = isByteStream(content) ? content.size : contentToBuffer(content).length;
  // The suffix is random so that local users cannot guess it. The prefix lets the next run clean up leftovers.
  const temp = `${tempPathPrefix(path)}.${randomBytes(6).toString('hex')}`;

  const script = sh`${defineSafePath()}
${defineTempFiles()}${defineKeepAttributes}
umask 077
${enterParentOf(path, strategy.ownership.owner)}
old= dir_stat=$(stat -c '%f %u %g' .)
if [ -h "./$name" ]; then :; elif [ -e "./$name" ]; then open_file "$name" $dir_stat || exit; old=$file; fi
remove_temp ${baseName(tempPathPrefix(path))}.*
temp=${baseName(temp)}
trap 'remove_temp "$temp"' EXIT
trap 'exit 143' HUP INT TERM
temp_file "$temp" $dir_stat || exit
${strategy.createTemp}
[ "$(wc -c <"$t")" -eq ${size} ] || exit 72
${desired.validate === undefined ? sh`` : validateScript(toChecked(path, desired.validate), temp)}
${chownAndChmod(strategy.ownership, sh`"$t"`)} || exit 74
[ ! "$old" ] || keep_attributes "$old" "$t" "$t.old" ${isSecret(content) ? 'no-acl' : ''} || exit 74
selinux=
if command -v selinuxenabled >/dev/null 2>&1 && selinuxenabled; then selinux=1; fi
if [ "$old" ] && [ "$selinux" ]; then chcon --reference="$old" "$t"; fi
sync -d "$t" || exit 71
${desired.backup === true ? backupScript(path, isSecret(content)) : sh``}
${strategy.checkUnmodified}
${renameScript(strategy)}`;
  return { script, size, temp };
}

/**
 * The candidate lies next to the file, where relative includes work. If another user could replace it or a directory
 * above it, the validator gets a path through a descriptor instead.
 */
const validateScript = (validate: Validator, temp: string): Script => sh`
above=$PWD
while [ "$above" ] && [ -O "$above" ]; do above=\${above%/*}; done
if [ "$t" = "./$temp" ] && { [ ! "$above" ] || [ ! -O / ]; }; then ( cd /; ${validate(temp)}
); else ( exec 5<"$t"; cd /; ${validate('/proc/self/fd/5')}
); fi </dev/null >&2
case $? in 0) ;; *) exit 73 ;; esac`;

/** A validator in JavaScript may return the name of a program. */
const toChecked =
  (path: string, validate: Validator): Validator =>
  (candidate) =>
    stopOnFailure(`validate of ${path}`, sh`${validate(candidate)}`);

const defineBackups = shellFile(new URL('./backups.sh', import.meta.url));

/** Sets `$access` to the arguments that describe `file`. A Secret does not get the ACL of the old file. */
const restrictBackups = (path: string, file: Script, losesAcl: boolean): Script => sh`${defineBackups()}
access="$(stat -L -c '%a %u %g' ${file}) "${losesAcl ? 'no-acl' : ''}
restrict_backups ${baseName(backupPathPrefix(path))} $access`;

const backupScript = (path: string, losesAcl: boolean): Script => sh`
${restrictBackups(path, sh`"$t"`, losesAcl)}
if [ "$old" ]; then
  cp -aL "$old" "$t.old" && restrict_copy "$t.old" $access &&
    mv -fT "$t.old" ./${baseName(backupPathPrefix(path))}."$(date -u +%Y%m%dT%H%M%SZ)~" || exit 75
fi`;

// `busy` matches both GNU mv ("Device or resource busy") and busybox ("Resource busy"). An in-place write can run out
// of space, so the old content is kept until it succeeds. Without -d, sync(1) of uutils flushes all file systems.
const renameScript = (strategy: WriteStrategy): Script => sh`
if error=$(mv -fT "$t" "./$name" 2>&1); then
  if [ "$selinux" ] && [ ! "$old" ]; then restorecon "$p"; fi
else
  case $old:$error in ?*:*busy*) ;; *) printf '%s\n' "$error" >&2; exit 76 ;; esac
  cp "$old" "$t.old" && ${updateOwnership(strategy.ownership, sh`"$old"`)} || exit 76
  if ! { cat "$t" >"$old" && sync -d "$old"; }; then cat "$t.old" >"$old" || exit 77; exit 76; fi
fi
sync -d . || :`;

const validationFailed = 'validation failed';

/** Whether a file's `validate` has rejected its content. */
export const isValidationError = ({ message }: Error): boolean => message.startsWith(`${validationFailed};`);

/** Returns the errors for the exit codes of the write script. */
export function writeErrors(path: string, validate?: Script): ExitCodeErrors {
  const intact = { touched: false };
  return {
    ...safePathErrors(path),
    69: {
      message: `${path} is not a regular file`,
      fix: 'inspect the path, then move it or remove it with absent()',
      ...intact,
    },
    70: { message: `cannot create directory ${parentDir(path)}` },
    71: {
      message: `cannot write a temporary file next to ${path}; the file is unchanged`,
      statesImpact: true,
      ...intact,
    },
    72: {
      message: `the upload of ${path} was incomplete; the file is unchanged`,
      statesImpact: true,
      fix: 'run again',
      ...intact,
    },
    73: {
      message: `${validationFailed}; ${path} is unchanged`,
      statesImpact: true,
      fix: 'fix the template or its vars and run again',
      ...(validate === undefined ? {} : { ran: validate.text.trim() }),
      ...intact,
    },
    74: { message: `cannot set the owner or mode of ${path}`, ...intact },
    75: { message: `cannot back up ${path}; the file is unchanged`, statesImpact: true, ...intact },
    76: { message: `cannot replace ${path}; the file is unchanged`, statesImpact: true, ...intact },
    77: { message: `${path} is a mount point and writing it in place failed; it may be incomplete`, touched: true },
    78: { message: `${path} was modified by another process and was not written`, fix: 'run again', ...intact },
  };
}
