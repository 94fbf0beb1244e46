// The marker of a restore is one line: `ID SHA256 MEMBERS`. It is written just before the control plane stops.

import { type Probe, type Script, sh } from '../../lib/index.ts';
import { named } from '../../lib/internal.ts';
import { parkedFolder } from '../control-plane/stop.ts';
import { printEtcdFlag } from '../etcd/database.ts';
import type { Machine } from '../kubeadm/config.ts';
import { replaceMemberMarker, restoreMarker } from '../paths.ts';

export interface RestoreRecord {
  readonly id: string;
  /** Of the backup. */
  readonly sha256: string;
  /** Missing in the markers of 0.16 and earlier. */
  readonly members?: string | undefined;
}

interface Restore {
  readonly id: string;
  readonly sha256: string;
  readonly members: readonly Machine[];
}

const formatMembers = (members: readonly Machine[]): string =>
  members
    .map(({ name, address }) => `${name}=${address}`)
    .toSorted()
    .join(',');

export const formatRestoreMarker = ({ id, sha256, members }: Restore): string =>
  `${id} ${sha256} ${formatMembers(members)}\n`;

/**
 * Exits 0 if the existing marker counts. 0.16 and earlier wrote theirs before they had verified the backup, so it counts
 * only if that restore has stopped the control plane or moved the data.
 */
export const hasRestoreBegun: Script = sh`(
  read -r id sum members <${restoreMarker}
  [ -z "$sum" ] || [ -n "$members" ] || [ -e "$(${printEtcdFlag('data-dir')})/member.before-$id" ] ||
    { [ ! -e ${replaceMemberMarker} ] && ls ${parkedFolder}/*.yaml >/dev/null 2>&1; }
)`;

/** The result is undefined unless a restore has begun on the host. */
export const restoreRecordProbe: Probe<RestoreRecord | undefined> = {
  script: named('restore-record', sh`if [ -e ${restoreMarker} ] && ${hasRestoreBegun}; then cat ${restoreMarker}; fi`),
  parse(out) {
    const [id, sha256, members] = out.toString('utf8').trim().split(' ');
    return id && sha256 ? { id, sha256, members } : undefined;
  },
};

/**
 * Returns the ID of the unfinished restore if `wanted` is the same one, and otherwise the new ID. The restored data lists
 * the members, so it cannot be used for others. The result stays the same while hosts record it.
 */
export function chooseRestoreId(records: readonly RestoreRecord[], wanted: Restore): string {
  const [first] = records;
  const isSame = ({ id, sha256, members }: RestoreRecord): boolean =>
    id === first?.id &&
    sha256 === wanted.sha256 &&
    (members === undefined || members === formatMembers(wanted.members));
  return first !== undefined && records.every(isSame) ? first.id : wanted.id;
}
