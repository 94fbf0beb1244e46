import { posix } from 'node:path';
import { badInput } from '../../core/errors.ts';
import type { LocalPath } from '../../local/role-files.ts';
import { type LocalFile, localFile } from '../../local/sources.ts';
import { systemDirectories } from '../../schema/system-directories.ts';
import { sections } from '../../script/sections.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import { shellFile } from '../../script/shell-file.ts';
import { rootStateDir, statePath } from '../../script/state-dir.ts';
import type { Change, Probe, Resource } from '../contract.ts';
import { evidenceOf } from '../evidence.ts';
import { type ExitCodeErrors, runWithExitCodes } from '../exit-codes.ts';
import type { Source } from '../needs.ts';
import { toInstallIn } from '../needs-root.ts';
import { trimmedLines } from '../parse.ts';
import { transferTimeout } from './atomic-write.ts';
import { filledDirectory, withClaims } from './claims.ts';
import { checkSource, defineSumOf, fetchErrors, fetchScript, fetchTimeout } from './fetch.ts';
import { chownAndChmod, chownArgument, validateOwnership } from './ownership.ts';
import { absolutePath } from './paths.ts';
import { defineSafePath, reportUntrusted, throwIfUntrusted } from './safe-path.ts';
import { makeDirs } from './selinux.ts';
import { noSourceReceipt, sourceReceipt } from './source-receipt.ts';
import { beginStaging, stagingErrors, stagingName } from './staging.ts';
import { unpackErrors, unpackScript } from './unpack.ts';

interface CommonUnarchiveOptions {
  /** Tells several archives in one directory apart. Required in a system directory such as `/usr/local`. */
  readonly name?: string;
  /** The number of leading path components to drop. Default: 0. */
  readonly strip?: number;
  /** A name or numeric id for the unpacked members. Default: root. The owners in the archive are ignored. */
  readonly owner?: string;
  readonly group?: string;
  /** Checks only this member, a path relative to the directory, and removes none. By default, any missing member is unpacked again. */
  readonly creates?: string;
  /** Accepts symlinks that are absolute or point outside the directory. */
  readonly externalLinks?: boolean;
}

/** The archive is `from` the controller, at `urls`, or a file that is already `onHost`. */
export type UnarchiveOptions = CommonUnarchiveOptions &
  ({ readonly from: LocalPath } | Source | { readonly onHost: string });

export interface UnarchiveState {
  /** The sha256 of the archive that was last unpacked completely, and the digest of the options. */
  readonly receipt: { readonly sha256: string; readonly settings: string } | undefined;
  /** The sha256 of the `onHost` archive, if it exists. */
  readonly sourceSha256: string | undefined;
  /** The first missing member. */
  readonly missing: string | undefined;
  readonly hasLeftovers: boolean;
}

type Origin =
  | { readonly kind: 'controller'; readonly sha256: string; readonly file: LocalFile }
  | ({ readonly kind: 'url' } & Source)
  | { readonly kind: 'host'; readonly sha256: undefined; readonly path: string };

const receipts = `${rootStateDir}/unarchive`;

/**
 * Unpacks a whole tar (plain, gzip, bzip2, xz, zstd) or zip archive into `dir`. A receipt records its checksum, and it is
 * unpacked again only if that changes or a member is missing. Nothing is changed unless the whole archive is acceptable.
 * The unmodified members of the previous archive that this one lacks are removed.
 * @throws BadInput unless there is exactly one valid source
 * @example
 * ```ts
 * await ensure(unarchive('/opt/shop', { from: 'shop-1.4.2.tar.gz', strip: 1, owner: 'shop' }));
 * ```
 */
export function unarchive(dir: string, options: UnarchiveOptions): Resource<UnarchiveState> {
  const dest = absolutePath('unarchive', dir);
  const { name, strip = 0, owner, group, externalLinks = false } = options;
  const id = name === undefined ? dir : `${dir}: ${name}`;
  checkOptions(`unarchive ${id}`, dest, options);

  const origin = originOf(`unarchive ${id}`, options);
  const key = evidenceOf([dest, name]).digest.slice(0, 32);
  const settings = evidenceOf([strip, owner, group]).digest.slice(0, 16);
  const source = origin.kind === 'url' ? sourceReceipt(`unarchive ${id}`, origin) : noSourceReceipt;

  return source.track({
    kind: 'unarchive',
    id,
    needsRoot: () => toInstallIn(dest, options),
    probe: receiptProbe(dest, key, origin, options.creates),
    diff: (state) => listChanges(state, origin.sha256 ?? state.sourceSha256, settings),
    async apply(host, { receipt }) {
      const what = `unpack into ${dest}`;
      const script = sh`${locateReceipt(key)}
${defineSumOf}
${makeDirs(sh`"\${receipt%/*}"`)} || exit 84
${obtainScript(origin, prepareDestination(dest, options))}
${unpackScript({ strip, externalLinks })}
${installScript(options, settings, receipt?.settings !== settings)} || exit
${source.write}`;

      const errors = { ...stagingErrors(dest), ...unpackErrors(dest), ...fetchErrors(what), ...exitCodeErrors(dest) };
      const stdin = origin.kind === 'controller' ? origin.file : undefined;
      const timeout = fetchTimeout + transferTimeout(stdin?.size ?? 0);
      const { stdout } = await runWithExitCodes(host, script, errors, { what, timeout, ...(stdin && { stdin }) });
      for (const text of describeKeptDirectories(dest, stdout.toString())) host.note?.(text, 'unarchive-owner-kept');
    },
    // The members are unknown on the controller, so the engine records each change for handlers.
    evidence: withClaims(evidenceOf([origin.kind === 'host' ? origin.path : origin.sha256, settings]), () => [
      filledDirectory(dest),
      ...(options.creates === undefined
        ? []
        : [{ path: posix.join(dest, options.creates), type: 'existing' } as const]),
    ]),
    ...(origin.kind === 'url' && { needs: { files: [{ urls: origin.urls, sha256: origin.sha256 }] } }),
  });
}

function checkOptions(what: string, dest: string, options: UnarchiveOptions): void {
  const { name, strip = 0, creates } = options;
  validateOwnership(options);
  if (!Number.isInteger(strip) || strip < 0)
    throw badInput(`${what}: strip is ${strip}`, { fix: 'use a whole number from 0 on' });
  if (creates !== undefined && creates.split('/').some((part) => part === '' || part === '..'))
    throw badInput(`${what}: creates is not a path inside the directory`, {
      fix: 'use a relative path such as bin/app',
    });
  if (name === undefined && systemDirectories.has(dest))
    throw badInput(`${what}: an archive in a system directory needs a name`, {
      fix: 'set `name` to the name of the program, without its version',
    });
}

function originOf(what: string, options: UnarchiveOptions): Origin {
  if (['from', 'urls', 'onHost'].filter((key) => key in options).length !== 1)
    throw badInput(`${what}: it needs exactly one source`, { fix: 'set `from`, `onHost`, or `urls` and `sha256`' });
  if ('onHost' in options) return { kind: 'host', sha256: undefined, path: absolutePath('unarchive', options.onHost) };
  if ('from' in options) {
    const file = localFile(what, options.from);
    return { kind: 'controller', sha256: file.sha256, file };
  }
  checkSource(what, options);
  return { kind: 'url', urls: options.urls, sha256: options.sha256 };
}

/** The receipt has the line `SHA256 SETTINGS`, and then one member a line. */
const locateReceipt = (key: string): Script => sh`receipt=${statePath(`${receipts}/${key}`)}`;

function receiptProbe(dest: string, key: string, origin: Origin, creates: string | undefined): Probe<UnarchiveState> {
  const hashSource = (path: string): Script => sh`${defineSumOf}
if enter_parent ${path} && open_file "$entry"; then sum=$(sum_of "$file") || exit; else [ $? != 67 ] || ${reportUntrusted}; fi`;
  const members = creates === undefined ? sh`while IFS= read -r member; do` : sh`for member in ./${creates}; do`;
  const enter = sh`${defineSafePath()}
${locateReceipt(key)}
sum=
${origin.kind === 'host' ? hashSource(origin.path) : sh``}
enter_dir ${dest} || { [ $? != 67 ] || ${reportUntrusted}; receipt=; }`;

  const scripts = {
    source: sh`printf '%s\n' "$sum"`,
    receipt: sh`[ -f "$receipt" ] || exit 0
read -r head <"$receipt"; printf '%s\n' "$head"`,
    leftovers: sh`[ ! -e ./${stagingName} ] || echo yes`,
    missing: sh`{
  read -r head
  ${members} if [ ! -e "$member" ] && [ ! -h "$member" ]; then printf '%s\n' "$member"; break; fi; done
} <"$receipt"`,
  };

  const { script, parse } = sections('unarchive', scripts, (output): UnarchiveState => {
    const [sha256, settings = ''] = output('receipt').trim().split(' ');
    return {
      receipt: sha256 ? { sha256, settings } : undefined,
      sourceSha256: output('source').trim() || undefined,
      missing: trimmedLines(output('missing'))[0]?.slice('./'.length),
      hasLeftovers: output('leftovers') !== '',
    };
  });

  return {
    script: lines(enter, script),
    parse(out) {
      throwIfUntrusted(out);
      return parse(out);
    },
  };
}

/** `sha256` is undefined for an archive on the host that does not exist: not yet, or no longer. */
function listChanges(state: UnarchiveState, sha256: string | undefined, settings: string): readonly Change[] {
  const { receipt, missing } = state;
  if (receipt === undefined) return [{ path: 'unpack archive', to: sha256?.slice(0, 12) }];
  if (sha256 !== undefined && sha256 !== receipt.sha256)
    return [{ path: 'archive', from: receipt.sha256.slice(0, 12), to: sha256.slice(0, 12) }];
  if (receipt.settings !== settings) return [{ path: 'unpack again (strip, owner or group changed)' }];
  if (missing !== undefined) return [{ path: `unpack again (${missing} is missing)` }];
  return state.hasLeftovers ? [{ path: 'unpack again (a run was interrupted)' }] : [];
}

/** A new directory gets its owner at once, because the run after an interrupted one finds it existing. */
const prepareDestination = (dest: string, { owner, group }: UnarchiveOptions): Script => sh`${beginStaging(dest, owner)}
[ "$dest" = "$existing" ] || ${chownAndChmod({ owner, group }, sh`.`)} || exit 74`;

/** Runs `prepare`, and sets `$archive` to the file and `$sum` to its checksum. A download can be resumed. */
function obtainScript(origin: Origin, prepare: Script): Script {
  if (origin.kind === 'controller') {
    return sh`${prepare}
archive=$stage/archive sum=${origin.sha256}
cat >"$archive" || exit 71`;
  }
  if (origin.kind === 'host') {
    return sh`${defineSafePath()}
enter_parent ${origin.path} && open_file "$entry" || case $? in 67) exit 67 ;; *) exit 85 ;; esac
exec 5<"$file"
archive=/proc/self/fd/5
sum=$(sum_of $archive) || exit 85
${prepare}`;
  }
  return sh`umask 077
part=$receipt.${origin.sha256}.part
for old in "$receipt".*.part; do [ "$old" = "$part" ] || rm -f "$old"; done
${fetchScript(origin)}
archive=$part sum=${origin.sha256}
${prepare}`;
}

const defineCreatedDirs = shellFile(new URL('./created-dirs.sh', import.meta.url));
const defineFormerMembers = shellFile(new URL('./former-members.sh', import.meta.url));

/** The record is beside the receipt, which earlier releases wrote without one. */
const updateDirectories = (hasNewSettings: boolean): Script => sh`${defineCreatedDirs()}
dirs=$receipt.dirs
[ -e "$dirs" ] || (umask 077; if [ -e "$receipt" ]; then echo partial; fi >"$dirs") || exit 84
record_new_dirs "$dirs" "$dest" "$([ "$dest" = "$existing" ] || echo new)" || exit 84
(umask 077; update_created_dirs "$dirs" "$dest") || exit 74
${hasNewSettings ? sh`print_unknown_dirs "$dirs" "$dest"` : sh``}`;

const maxNamedDirectories = 5;

function describeKeptDirectories(dest: string, output: string): readonly string[] {
  const paths = [...output.matchAll(/^kept (\..*)$/gm)].map(([, path = '']) => posix.join(dest, path)).toSorted();
  if (paths.length === 0) return [];
  const more = paths.length > maxNamedDirectories ? ` and ${paths.length - maxNamedDirectories} more` : '';
  return [
    `these directories keep another owner or group, because an earlier release did not record whether it created them: ${paths.slice(0, maxNamedDirectories).join(', ')}${more}; use directory() for those that belong to the archive`,
  ];
}

// The receipt is missing while members are moved, so that an interrupted run is repeated.
function installScript({ owner, group, creates }: UnarchiveOptions, settings: string, hasNewSettings: boolean): Script {
  const hasOwner = (owner ?? group) !== undefined;
  const chown = sh`chown -hR -- ${chownArgument({ owner, group })} .`;
  return sh`
${creates === undefined ? sh`` : sh`[ -e ./${creates} ] || [ -h ./${creates} ] || exit 86`}
${hasOwner ? chown : sh`:`} || exit 74
merge check "$top" "$dest" || exit
${updateDirectories(hasNewSettings)}
${defineFormerMembers()}
record_members "$receipt" "$dest" || exit 84
(umask 077; { echo "$sum" ${settings}; find . -mindepth 1 ! -path ${'*\n*'}; } >"$receipt.new") && rm -f "$receipt" || exit 84
merge move "$top" "$dest" || exit
${creates === undefined ? sh`remove_former_members "$receipt" "$dest" || exit 87` : sh``}
enter_dir "$dest" || exit
sync -f . && mv -f "$receipt.sums.new" "$receipt.sums" && mv -f "$receipt.new" "$receipt" || exit 84
rm -f "$receipt".*.part`;
}

const exitCodeErrors = (dir: string): ExitCodeErrors => ({
  84: { message: `cannot write the receipt for ${dir}` },
  85: {
    message: `the archive for ${dir} is not a readable file on the host`,
    fix: 'check `onHost`; for a file on the controller, use `from`',
    touched: false,
  },
  87: { message: `cannot remove the files of the previous archive from ${dir}`, touched: true },
  86: {
    message: `the archive lacks the member that \`creates\` names; nothing was unpacked into ${dir}`,
    fix: 'compare `creates` and `strip` with the names in the archive',
    touched: false,
  },
});
