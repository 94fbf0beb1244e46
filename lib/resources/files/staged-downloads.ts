// Files that were downloaded ahead of their installation. Each is named after its checksum.

import { named } from '../../script/sections.ts';
import { type Script, sh } from '../../script/sh.ts';
import { rootCacheDir, statePath } from '../../script/state-dir.ts';
import type { Probe, Resource, Writer } from '../contract.ts';
import type { Download } from '../downloads.ts';
import { type ExitCodeErrors, runWithExitCodes } from '../exit-codes.ts';
import type { Source } from '../needs.ts';
import { withQuery } from '../query.ts';
import { defineSumOf, fetchErrors, fetchScript, fetchTimeout } from './fetch.ts';
import { urlsProbe } from './url-status.ts';

const stagedDir = `${rootCacheDir}/staged`;

export const stagedPath = (sha256: string): Script => statePath(`${stagedDir}/${sha256}`);

export const createStagedDir: Script = sh`(umask 077; mkdir -p ${statePath(stagedDir)})`;

/** Moves a staged file to `$part`, where `fetchScript` verifies it. As a copy, it gets the SELinux label of its new directory. */
export const takeStaged = (sha256: string): Script => sh`staged=${stagedPath(sha256)}
if [ -f "$staged" ] && cat "$staged" >"$part"; then rm -f "$staged"; fi`;

const succeeds = (name: string, test: Script): Probe<boolean> =>
  withQuery(
    { kind: 'fixed', output: 'yes\n' },
    {
      script: named(name, sh`if ${test}; then echo yes; else echo no; fi`),
      parse: (out: Buffer) => out.toString().trim() !== 'no',
    },
  );

/** Reads whether the file at `path`, by default the staged one, has this checksum. */
export const hasFileProbe = (sha256: string, path: Script = stagedPath(sha256)): Probe<boolean> =>
  succeeds(
    'has-file',
    sh`${defineSumOf}
[ -f ${path} ] && [ "$(sum_of ${path})" = ${sha256} ]`,
  );

/** `store` must write the file to `stagedPath`. It only fills a cache, which does not count as a change. */
export const stagedFile = (title: string, sha256: string, store: (host: Writer) => Promise<unknown>) =>
  ({
    kind: 'staged',
    id: title,
    effect: 'temporary',
    probe: hasFileProbe(sha256),
    diff: (isStaged) => (isStaged ? [] : [{ path: 'download' }]),
    apply: store,
  }) satisfies Resource<boolean, unknown>;

interface FileDownload extends Pick<Download, 'title' | 'isPending'> {
  readonly source: Source;
  /** Returns a script that exits with one of `errors` if the complete download at `$part` could not be installed. */
  readonly verify: () => Script;
  readonly errors: () => ExitCodeErrors;
}

/** Describes the download of a resource whose script calls `takeStaged`. */
export function fileDownload({ title, isPending, source, verify, errors }: FileDownload): Download {
  const { urls, sha256 } = source;
  function store(host: Writer): Promise<unknown> {
    const what = `download ${title}`;
    const script = sh`umask 077
${createStagedDir} || exit 83
part=${stagedPath(sha256)}.part
${fetchScript(source)}
${verify()}
mv -f "$part" ${stagedPath(sha256)} || exit 83`;
    return runWithExitCodes(host, script, { ...errors(), ...fetchErrors(what) }, { what, timeout: fetchTimeout });
  }
  return {
    title,
    isPending: async (read) => (await isPending(read)) && !(await read(hasFileProbe(sha256))),
    checkSource: (read) => read(urlsProbe(urls)),
    staged: () => stagedFile(title, sha256, store),
  };
}

/** Removes the staged files that no resource has taken, such as those of a version that was never installed. */
export const noStagedFiles = (): Resource<boolean, unknown> => ({
  kind: 'staged',
  id: 'unused files',
  effect: 'temporary',
  probe: succeeds('no-staged-files', sh`[ ! -e ${statePath(stagedDir)} ]`),
  diff: (isAbsent) => (isAbsent ? [] : [{ path: `remove ${stagedDir}` }]),
  apply: (host) =>
    host.run(sh`rm -f ${statePath(stagedDir)}/* && rmdir ${statePath(stagedDir)}`, { what: `remove ${stagedDir}` }),
});
