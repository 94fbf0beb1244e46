// The scheduled backups of a node that leaves. They have the keys of a cluster that lives on.

import { parseBackupName } from '../../kube/backup/names.ts';
import { printNewestScheduledBackup, scheduledBackupDir } from '../../kube/backup/timer.ts';
import { listControlPlanes } from '../../kube/control-plane/nodes.ts';
import { parseReport, reports } from '../../kube/host/report.ts';
import { queryHosts } from '../../kube/query-hosts.ts';
import { type Context, command, type HostHandle, type Probe, removal, sh } from '../../lib/index.ts';
import { named } from '../../lib/internal.ts';

interface ScheduledBackups {
  readonly hasFiles: boolean;
  readonly newest: Date | undefined;
  /** Whether the directory is a mount point or a link, which other nodes may share. */
  readonly isElsewhere: boolean;
}

const archives = sh`${scheduledBackupDir}/*-????-??-??T??????Z*.tgz`;
const hasArchives = sh`{ ls -d ${archives} >/dev/null 2>&1 || [ -e ${scheduledBackupDir}/.new ]; }`;

const scheduledBackupsProbe: Probe<ScheduledBackups> = {
  script: named(
    'scheduled-backups',
    sh`${hasArchives} || exit 0
echo "newest $(${printNewestScheduledBackup})"
if [ -L ${scheduledBackupDir} ] || mountpoint -q ${scheduledBackupDir}; then echo elsewhere yes; fi`,
  ),
  parse(out) {
    const report = parseReport(out.toString('utf8'));
    const [name] = report('newest');
    return {
      hasFiles: name !== undefined,
      newest: parseBackupName(name ?? '')?.at,
      isElsewhere: reports(report, 'elsewhere'),
    };
  },
  assumed: { hasFiles: false, newest: undefined, isElsewhere: false },
};

/** The timers of all nodes start within ten minutes, in random order, so backups this close are equally recent. */
const sameRunMs = 15 * 60_000;

/** Returns why the backups must stay, if they must. `others` has the time of each remaining node's newest backup. */
function findReasonToKeep({ newest, isElsewhere }: ScheduledBackups, others: readonly Date[]): string | undefined {
  if (isElsewhere) return 'the directory is a mount point or a link';
  const isReplaced = others.some((other) => other.getTime() >= (newest?.getTime() ?? 0) - sameRunMs);
  return isReplaced ? undefined : 'no remaining node has an equally recent one';
}

const backupsDeleted = command('scheduled backups', {
  changes: [{ path: `delete the backups in ${scheduledBackupDir}` }],
  unless: sh`! ${hasArchives}`,
  run: sh`${removal}
rm -f ${archives}
remove_tree ${scheduledBackupDir}/.new`,
});

/** Deletes the backups of `node`, whose timer has been removed, unless they may be the last copy of their data. */
export async function removeScheduledBackups(
  context: Context,
  node: HostHandle,
  controlPlaneGroup: string,
): Promise<void> {
  const { name } = node.host;
  const own = await node.read(scheduledBackupsProbe);
  if (!own.hasFiles) return;
  const remaining = listControlPlanes(context.inventory, controlPlaneGroup).filter((host) => host.name !== name);
  const results = await queryHosts(context, remaining, ({ read }) => read(scheduledBackupsProbe));
  const reason = findReasonToKeep(
    own,
    results.flatMap(({ answer }) => answer?.newest ?? []),
  );
  if (reason === undefined) {
    await node.ensure(backupsDeleted);
    return;
  }
  context.note(
    `${name} keeps its backups in ${scheduledBackupDir}, because ${reason}; they contain the cluster's keys and Secrets, so move or delete them`,
    { id: 'backups-kept' },
  );
}
