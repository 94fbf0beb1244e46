import { badInput, refused } from '../../core/errors.ts';
import type { Secret } from '../../core/secret.ts';
import { lines, type Script, sh } from '../../script/sh.ts';
import type { AnyResource, PriorChanges, Probe, Resource } from '../contract.ts';
import { type Download, declareDownload } from '../downloads.ts';
import { type ExitCodeErrors, runWithExitCodes } from '../exit-codes.ts';
import type { HttpHeaders } from '../http-headers.ts';
import type { Source } from '../needs.ts';
import { toManageFile } from '../needs-root.ts';
import { fileSubject } from '../subjects/subject.ts';
import { kindWithTraits, traitsOf } from '../traits.ts';
import { withAccessNotes } from './access-notes.ts';
import { setOwnership, writeErrors } from './atomic-write.ts';
import { withClaims } from './claims.ts';
import { type EffectiveOwnership, effectiveOwnership, existing, namedOwnership } from './effective-ownership.ts';
import {
  checkSource,
  checkUrls,
  defineSumOf,
  type FetchSource,
  fetchErrors,
  fetchScript,
  fetchTimeout,
  headersInput,
} from './fetch.ts';
import { checkUnnamedAttributes } from './ignored-attributes.ts';
import { defineKeepAttributes, keepAttributesOf } from './kept-attributes.ts';
import { chownAndChmod, formatOwnership, ownershipChanges, resolveOwnership } from './ownership.ts';
import { type FileState, parseFileState, typeChange } from './path-probe.ts';
import { pathScript } from './path-script.ts';
import { absolutePath, baseName, tempPathPrefix } from './paths.ts';
import { defineSafePath, defineTempFiles, enterParentOf } from './safe-path.ts';
import { restoreLabel } from './selinux.ts';
import { hasOtherContent, noSourceReceipt, sourceReceipt } from './source-receipt.ts';
import { fileDownload, takeStaged } from './staged-downloads.ts';
import { defineMustStart, type StartCommand, startErrors } from './start-check.ts';

export interface DownloadOptions extends FetchSource {
  /** The hex checksum of the file. With `false`, any content is accepted, and only a missing file or a new URL is downloaded. */
  readonly sha256: string | false;
  /** Request headers, which need curl. They appear in no command line, and a Secret follows no redirect to another server. */
  readonly headers?: HttpHeaders;
  /** By default, a new file gets 0644, and an existing one keeps its mode. */
  readonly mode?: number;
  /** A name or numeric id. By default, a new file belongs to root, and an existing one keeps its owner. */
  readonly owner?: string;
  readonly group?: string;
}

/**
 * Downloads a file with the host's curl or wget. Data is written to `.NAME.konverge.SHA.part` in
 * the same directory, where a later run resumes it, and is renamed into place only if the checksum matches.
 * @throws BadInput for a URL that is not http(s) or an invalid sha256
 * @example
 * ```ts
 * const urls = ['https://downloads.example.com/tool-1.2.0-linux-amd64'];
 * const sha256 = '0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef';
 * await ensure(download('/usr/local/bin/tool', { urls, sha256, mode: 0o755 }));
 * ```
 */
export function download(path: string, options: DownloadOptions): Resource<FileState> {
  return buildDownload(path, options, { hasReceipt: true });
}

/** Like `download`, for the file of a built-in role. Its URL changes with the mirror, which is no reason to download it again. */
export const mirroredDownload = (path: string, options: DownloadOptions): Resource<FileState> =>
  buildDownload(path, options, {});

/** Like `mirroredDownload`, for a program, which is installed only if `start` succeeds. */
export const programDownload = (
  path: string,
  options: DownloadOptions,
  start: StartCommand | undefined,
): Resource<FileState> => buildDownload(path, options, { start });

function buildDownload(
  path: string,
  options: DownloadOptions,
  { start, hasReceipt = false }: { readonly start?: StartCommand | undefined; readonly hasReceipt?: boolean },
): Resource<FileState> {
  const target = absolutePath('download', path);
  const { urls, sha256 } = options;
  const headers = checkRequest(path, options);
  const version = sha256 === false ? 'without a checksum' : `sha256 ${abbreviate(sha256)}`;
  const hasContent = (state: FileState): boolean =>
    state.type === 'file' && (sha256 === false ? !hasOtherContent(state) : state.sha256 === sha256);

  const initial = resolveOwnership(options, 0o644);
  const named = namedOwnership(options);
  const declared = { ...named, defaultMode: initial.mode };
  const ownershipFor = (state: FileState, prior: PriorChanges): EffectiveOwnership =>
    effectiveOwnership(declared, prior, existing(state, 'file'));

  const probe = withAccessNotes(
    { script: pathScript({ path: target, parents: true, extra: checksumScript }), parse: parseFileState },
    target,
    initial,
  );
  const receipt = hasReceipt
    ? sourceReceipt(`download ${target}`, { urls, sha256, headers, path: target })
    : noSourceReceipt;
  const canStage = sha256 !== false && headers === undefined;

  return receipt.track({
    ...(canStage && declareDownload(describeDownload(target, { urls, sha256 }, probe, start))),
    ...kindWithTraits('download', { paths: 'manage', hasOneContent: true, subjects: [fileSubject(target)] }),
    id: path,
    needsRoot: (changes) => toManageFile(target, options, changes),
    ...checkUnnamedAttributes(probe, [{ path: target, declared, select: (state) => state }]),
    diff(state, prior) {
      if (state.type === 'absent')
        return [{ path: 'download file', to: `${formatOwnership(ownershipFor(state, prior))} ${version}` }];
      if (state.type !== 'file') return [typeChange(state, 'file')];
      const attributeChanges = ownershipChanges(state, ownershipFor(state, prior));
      if (hasContent(state)) return attributeChanges;
      if (sha256 === false) return [{ path: 'download from the new URL' }, ...attributeChanges];
      return [{ path: 'sha256', from: abbreviate(state.sha256), to: abbreviate(sha256) }, ...attributeChanges];
    },
    explain: refuseDirectory(target),
    async apply(host, state, prior) {
      const desired = ownershipFor(state, prior);
      if (hasContent(state)) return setOwnership(host, target, desired, state);
      const what = `download ${baseName(target)}`;
      const errors = downloadErrors(what, target);
      const script = lines(
        downloadScript(target, { ...options, start }, desired, headers !== undefined),
        receipt.write,
      );
      await runWithExitCodes(host, script, errors, { what, timeout: fetchTimeout, ...(headers && { stdin: headers }) });
    },
    evidence: withClaims({ paths: [target], digest: sha256 || '' }, () => [
      { path: target, type: 'file', ...named, content: sha256 || undefined },
    ]),
    needs: { files: sha256 === false ? [] : [{ urls, sha256 }] },
  });
}

const downloadErrors = (what: string, path: string): ExitCodeErrors => ({
  ...writeErrors(path),
  ...fetchErrors(what),
  ...startErrors(baseName(path)),
  71: { message: `cannot move the download to ${path}; the path is unchanged`, touched: false },
});

/** Returns the headers as the script reads them. @throws BadInput */
function checkRequest(path: string, options: DownloadOptions): Secret<string> | undefined {
  const { urls, sha256 } = options;
  if (sha256 === false) checkUrls(`download ${path}`, urls);
  else checkSource(`download ${path}`, { urls, sha256 });
  const headers = headersInput(`download ${path}`, options.headers ?? {});
  if (headers !== undefined && urls.some((url) => url.includes('@'))) {
    throw badInput(`download ${path}: headers cannot be combined with an @ in a URL`, {
      fix: 'send credentials in an Authorization header, and write any other @ as %40',
    });
  }
  return headers;
}

/** Returns an `explain`, because `refuse` would also stop a call in which an earlier resource removes the directory. */
const refuseDirectory =
  (target: string): NonNullable<AnyResource['explain']> =>
  async (_host, changes, run) => {
    const isDirectory = changes.some(({ path, from }) => path === 'type' && from === 'directory');
    if (!isDirectory || run === undefined || (run.check && run.earlier.some(mayRemoveDirectory))) return changes;
    throw refused(`${target} is not a regular file, but a directory`, {
      fix: `name the file in it, such as ${target}/NAME`,
    });
  };

/** Under `--check`, the host does not show what it would have done. */
function mayRemoveDirectory(resource: AnyResource): boolean {
  const { paths, installsPackages } = traitsOf(resource);
  return (
    installsPackages !== true &&
    resource.kind !== 'directory' &&
    paths !== 'write' &&
    paths !== 'edit' &&
    paths !== 'manage'
  );
}

const checksumScript = sh`${defineSumOf}
sum_of "$p"`;

const abbreviate = (sha256: string | undefined): string => `${sha256?.slice(0, 12)}`;

const describeDownload = (path: string, source: Source, probe: Probe<FileState>, start?: StartCommand): Download =>
  fileDownload({
    title: baseName(path),
    source,
    async isPending(read) {
      const state = await read(probe);
      return state.type !== 'file' || state.sha256 !== source.sha256;
    },
    verify: () => (start === undefined ? sh`` : trialScript(path, start)),
    errors: () => ({ ...writeErrors(path), ...startErrors(baseName(path)) }),
  });

/** Starts the temporary file `$t`. */
const startTempFile = (path: string, start: StartCommand): Script => sh`${defineMustStart}
chmod u+x "$t" && must_start ${start(sh`"$t"`, baseName(path))}`;

/** Starts a copy of `$part` in the directory of `path`. */
const trialScript = (path: string, start: StartCommand): Script => sh`${defineSafePath()}
${defineTempFiles()}
${enterParentOf(path, 'root')}
temp=${`${baseName(tempPathPrefix(path))}.trial`}
trap 'remove_temp "$temp"' EXIT
trap 'exit 143' HUP INT TERM
temp_file "$temp" && cat "$part" >"$t" || exit 83
${startTempFile(path, start)}`;

function downloadScript(
  path: string,
  source: FetchSource & { readonly start: StartCommand | undefined },
  ownership: EffectiveOwnership,
  hasHeaders: boolean,
): Script {
  const prefix = baseName(tempPathPrefix(path));
  return sh`${defineSafePath()}
${defineTempFiles()}${defineKeepAttributes}
umask 077
${enterParentOf(path, ownership.owner)}
if [ -e "./$name" ] && [ ! -f "./$name" ] && [ ! -h "./$name" ]; then exit 69; fi
temp=${`${prefix}.${(source.sha256 || 'unverified').slice(0, 12)}.part`}
for old in ${prefix}.*; do [ "$old" = "$temp" ] || remove_temp "$old"; done
trap '[ ! -d "./$temp" ] || rmdir "./$temp" 2>/dev/null' EXIT
temp_file "$temp" || case $? in 67) exit 67 ;; *) exit 83 ;; esac
part=$t
${source.sha256 === false ? sh`` : takeStaged(source.sha256)}
${fetchScript(source, undefined, hasHeaders)}
${source.start === undefined ? sh`` : startTempFile(path, source.start)}
touch "$part" && ${chownAndChmod(ownership, sh`"$part"`)} || exit 71
${keepAttributesOf(sh`${baseName(path)}`, sh`"$part"`, sh`"$part.old"`)} || exit 71
sync -d "$part" && mv -fT "$part" ./${baseName(path)} || exit 71
[ "$kept" ] || ${restoreLabel(sh`${path}`)}
sync -d . || :`;
}
