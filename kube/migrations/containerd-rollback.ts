// 0.18 and 0.19 kept containerd's previous files under `backupDir`, where a killed run has left them.

import { type AnyResource, command, lines, sh } from '../../lib/index.ts';
import { backupDir, discardBackups, restoreFiles, startedAfter, withQuery } from '../../lib/internal.ts';
import { checkCri } from '../containerd/cri.ts';
import { configPath } from '../containerd/directories.ts';
import { proxyFile } from '../containerd/proxy.ts';
import { passToRollback } from './earlier-copies.ts';

const unitName = 'containerd.service';
const requiredPaths = [configPath, `/etc/systemd/system/${unitName}`];
const paths = [...requiredPaths, proxyFile];

const wasFirstInstallation = sh`(for copy in ${requiredPaths.map(backupDir)}; do [ ! -e "$copy/absent" ] || exit 0; done; exit 1)`;
const hasLoadedFiles = sh`${startedAfter(unitName, requiredPaths)} && { [ ! -e ${proxyFile} ] || ${startedAfter(unitName, [proxyFile])}; }`;
const isHealthy = sh`(${checkCri}) >/dev/null 2>&1`;

const passCopies = passToRollback(unitName, {
  save: sh`for copy in ${paths.map(backupDir)}; do [ ! -d "$copy" ] || cp -a "$copy" "$saved" || exit; done`,
  restore: lines(
    sh`for copy in ${paths.map(backupDir)}; do [ ! -d "$saved/\${copy##*/}" ] || cp -aT "$saved/\${copy##*/}" "$copy" || exit; done`,
    restoreFiles(paths),
    sh`[ -z "$unrestored" ]`,
  ),
  hasLoadedFiles,
});

const finished = command("finish an interrupted change of containerd's settings", {
  changes: [{ path: 'keep the previous settings for a rollback, unless containerd works with the new ones' }],
  unless: sh`for copy in ${paths.map(backupDir)}; do [ ! -d "$copy" ] || exit 1; done`,
  run: sh`trap '' HUP PIPE
set +e +o pipefail
${wasFirstInstallation} || { ${isHealthy} && ${hasLoadedFiles}; } || ${passCopies} || exit
${discardBackups(paths)}`,
});

export const finishEarlierRollback: AnyResource = {
  ...finished,
  // A saved plan would refuse it as a change.
  effect: 'temporary',
  probe: withQuery({ kind: 'fixed', output: 'yes\n' }, finished.probe),
};
