import { sh } from '../../script/sh.ts';
import type { Resource } from '../contract.ts';
import { type ExitCodeErrors, runWithExitCodes } from '../exit-codes.ts';
import { setOwnership } from './atomic-write.ts';
import { checkSource, fetchErrors, fetchScript, fetchTimeout, type Source } from './fetch.ts';
import { type FileState, parseFileState } from './file-state.ts';
import { chownAndChmod, formatOwnership, ownershipChanges, resolveOwnership } from './ownership.ts';
import { inspectPath, typeChange } from './path-probe.ts';
import { absolutePath, baseName, parentDir, tempPathPrefix } from './paths.ts';
import { makeDirs, restoreLabel } from './selinux.ts';
import { defineSumOf } from './sum.ts';

export interface DownloadOptions extends Source {
  /** default 0644 */
  readonly mode?: number;
}

/**
 * A regular file, root:root, with this sha256. The bytes gather under `.NAME.konverge.SHA.part` beside it, where a later run
 * goes on with them, and get the name only when the checksum is right. Done by the host's curl or wget.
 * @throws BadInput for a url that is not http(s), or no full sha256
 */
export function download(path: string, options: DownloadOptions): Resource<FileState> {
  const at = absolutePath('download', path);
  checkSource(`download ${path}`, options);
  const { sha256 } = options;
  const wish = resolveOwnership(options.mode === undefined ? {} : { mode: options.mode }, 0o644);
  return {
    kind: 'download',
    id: path,
    probe: { script: inspectPath(at, checksum), parse: parseFileState },
    diff(state) {
      if (state.type === 'absent') return [{ path: 'file', to: `${formatOwnership(wish)} sha256 ${short(sha256)}` }];
      if (state.type !== 'file') return [typeChange(state, 'file')];
      const ofOwner = ownershipChanges(state, wish);
      if (state.sha256 === sha256) return ofOwner;
      return [{ path: 'sha256', from: short(state.sha256), to: short(sha256) }, ...ofOwner];
    },
    async apply(host, state) {
      if (state.type === 'file' && state.sha256 === sha256) return setOwnership(host, at, wish);
      const what = `download ${baseName(at)}`;
      const stages = { ...fetchErrors(what), ...stagesOf(at) };
      await runWithExitCodes(host, downloadScript(at, options, wish.mode), stages, { what, timeout: fetchTimeout });
    },
    evidence: { paths: [at], digest: sha256 },
    needs: { files: [{ urls: options.urls, sha256 }] },
  };
}

const checksum = sh`${defineSumOf}
[ ! -f "$p" ] || sum_of "$p"`;

const short = (sha256: string | undefined): string => `${sha256?.slice(0, 12)}`;

const downloadScript = (path: string, source: Source, mode: number) => sh`
umask 077
p=${path} d=${parentDir(path)}
[ -d "$d" ] || ${makeDirs(sh`"$d"`)} || exit 70
if [ -e "$p" ] && [ ! -f "$p" ] && [ ! -h "$p" ]; then exit 69; fi
part=${`${tempPathPrefix(path)}.${source.sha256.slice(0, 12)}.part`}
for old in ${tempPathPrefix(path)}.*; do [ "$old" = "$part" ] || rm -f "$old"; done
${fetchScript(source)}
touch "$part" && ${chownAndChmod({ mode, owner: 'root', group: 'root' }, sh`"$part"`)} && sync "$part" && mv -fT "$part" "$p" || exit 71
${restoreLabel(sh`"$p"`)}
sync "$d" || :`;

const stagesOf = (path: string): ExitCodeErrors => ({
  69: { message: `${path} is not a regular file`, fix: 'look at what it is; absent() removes it', touched: false },
  70: { message: `the folder ${parentDir(path)} cannot be made` },
  71: { message: `${path} cannot be put in place; it is as it was`, touched: false },
});
