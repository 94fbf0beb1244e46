// 0.18 and 0.19 kept containerd's previous files under `backupDir`, where a killed run has left them.

import { configPath } from '../../kube/containerd/directories.ts';
import { proxyFile } from '../../kube/containerd/proxy.ts';
import { type AnyResource, command, sh } from '../../lib/index.ts';
import { backupDir, discardBackups, restoreFiles, startedAfter, withQuery } from '../../lib/internal.ts';
import { checkCri } from './cri.ts';
import { unitName } from './unit.ts';

const requiredPaths = [configPath, `/etc/systemd/system/${unitName}`];
const paths = [...requiredPaths, proxyFile];

const wasFirstInstallation = sh`(for copy in ${requiredPaths.map(backupDir)}; do [ ! -e "$copy/absent" ] || exit 0; done; exit 1)`;
const hasLoadedFiles = sh`${startedAfter(unitName, requiredPaths)} && { [ ! -e ${proxyFile} ] || ${startedAfter(unitName, [proxyFile])}; }`;
const isHealthy = sh`(${checkCri}) >/dev/null 2>&1`;

const finished = command("finish an interrupted change of containerd's settings", {
  changes: [{ path: 'restore the previous settings, unless containerd works with the new ones' }],
  unless: sh`for copy in ${paths.map(backupDir)}; do [ ! -d "$copy" ] || exit 1; done`,
  // A failed restart must not keep the role from writing settings that work.
  run: sh`trap '' HUP PIPE
if ${wasFirstInstallation} || { ${hasLoadedFiles} && ${isHealthy}; }; then
  ${discardBackups(paths)}
  exit
fi
${restoreFiles(paths)}
[ -z "$unrestored" ] && systemctl daemon-reload || exit 1
${isHealthy} || { systemctl reset-failed ${unitName}; systemctl restart ${unitName}; } || :`,
});

export const earlierRollbackFinished: AnyResource = {
  ...finished,
  probe: withQuery({ kind: 'fixed', output: 'yes\n' }, finished.probe),
};
