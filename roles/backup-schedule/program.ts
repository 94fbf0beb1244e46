// The program that the timer starts.

import type { ApiServer } from '../../kube/api/kubectl.ts';
import { archiveName, archiveScript } from '../../kube/backup/archive-script.ts';
import { unverifiedSuffix } from '../../kube/backup/names.ts';
import { scheduledBackupDir } from '../../kube/backup/timer.ts';
import type { Machine } from '../../kube/kubeadm/config.ts';
import { parseQuantity } from '../../kube/quantity.ts';
import { lines, type Script, sh } from '../../lib/index.ts';
import { shellFile } from '../../lib/internal.ts';
import type { BackupScheduleVars } from './vars.ts';

const workFolder = `${scheduledBackupDir}/.new`;

const defineRequireSpace = shellFile(new URL('./free-space.sh', import.meta.url));

/** Returns the percentage and the KiB of a reserve. For the kubelet, `100%` turns a threshold off, as `0%` does. */
function parseReserve(free: string): readonly [percent: number, kib: number] {
  if (free === '100%') return [0, 0];
  return free.endsWith('%') ? [Number.parseFloat(free), 0] : [0, Math.ceil((parseQuantity(free) ?? 0) / 1024)];
}

/** The snapshot and its archive exist at the same time, and encrypted Secrets do not compress. */
const checkSpace = ({ reserves }: BackupScheduleVars): Script =>
  lines(
    sh`bytes=$(printf '%s\n' "$output" | sed -n 's/.*"dbSize":\([0-9]*\).*/\1/p')
needed=$((\${bytes:-0} * 2 / 1024))`,
    ...reserves.map(({ path, free }) => {
      const [percent, kib] = parseReserve(free);
      return sh`require_space "$needed" ${path} ${percent} ${kib}`;
    }),
  );

/**
 * The archive gets its final name only when it is complete, and older ones are deleted only after that. Unverified
 * archives are counted separately, so that they neither replace a backup nor fill the disk.
 */
export function backupProgramScript(
  vars: BackupScheduleVars,
  api: ApiServer,
  controlPlanes: readonly Machine[],
): Script {
  const { cluster, keep } = vars;
  return sh`#!/bin/sh
# Managed by konverge. Local changes are overwritten.
${defineRequireSpace()}
clean_up() { cd / && remove_tree ${workFolder}; }
trap clean_up EXIT
${archiveScript({ ...vars, beforeSnapshot: checkSpace(vars) }, api, workFolder, controlPlanes)}
unverified=${unverifiedSuffix}
suffix=\${failure:+$unverified}.tgz
cd ${scheduledBackupDir} && mv ${workFolder}/${archiveName} ${`${cluster}-`}"$(date -u +%Y-%m-%dT%H%M%SZ)$suffix" || exit 1
ls | grep ${`^${cluster}-[0-9T-]*Z`}"$suffix$" | sort -r | tail -n +${keep + 1} | while read -r old; do rm -f "$old"; done
[ -z "$failure" ] || { echo "$failure" >&2; exit 1; }
`;
}
