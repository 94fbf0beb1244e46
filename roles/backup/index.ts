import { archiveScript, survivorArchiveScript, workFolder } from '../../kube/backup/archive-script.ts';
import { encryptBackupsFix } from '../../kube/backup/recipients.ts';
import { type BackupVars, backupVars } from '../../kube/backup/vars.ts';
import {
  actingNode,
  findHealthyControlPlane,
  hostApiServer,
  listControlPlanes,
  noControlPlane,
} from '../../kube/control-plane/nodes.ts';
import { compareMembers, type EtcdComparison, listDivergence } from '../../kube/etcd/comparison.ts';
import { listEndpointHosts } from '../../kube/etcd/external/peers.ts';
import { diagnoseFix, restoreBackupCommand } from '../../kube/etcd/repairs.ts';
import { readIfReachable } from '../../kube/query-hosts.ts';
import { clusterVersionsProbe, configuredVersion } from '../../kube/upgrade/versions.ts';
import { type Context, defineRole, type HostView, quote, refused } from '../../lib/index.ts';
import { assertNoProblems } from '../../lib/internal.ts';
import { type BackupResult, newBackup } from './new-backup.ts';
import { findSurvivors, withNewestSnapshot } from './survivor.ts';

/**
 * Backs up the cluster to the controller. Run it on all control-plane nodes: only the first healthy one takes the
 * backup. If none is healthy, it saves the newest data that an etcd member has.
 * With `before`, it takes the rollback backup for an upgrade, and does nothing once that upgrade has begun.
 */
export const backup = defineRole({ name: 'backup', vars: backupVars, run });

async function run(context: Context, vars: BackupVars): Promise<void> {
  const healthy = await findHealthyControlPlane(context, vars);
  const acting = healthy ?? (await actingNode(context, vars.controlPlaneGroup, {}));
  if (acting?.host.name !== context.host.name) return;
  if (healthy === undefined) return backUpSurvivor(context, vars);
  const api = hostApiServer(context.host, vars);
  if (vars.before !== undefined && configuredVersion(await context.read(clusterVersionsProbe(api))) === vars.before)
    return;
  await checkMembers(context, vars);
  const script = archiveScript(vars, api, workFolder, listControlPlanes(context.inventory, vars.controlPlaneGroup));
  const [{ out }] = await context.ensure(newBackup(vars, script));
  if (out !== undefined) reportBackup(context, vars, out);
}

/** It deletes no older backup, because nothing confirms that this one is better. */
async function backUpSurvivor(context: Context, vars: BackupVars): Promise<void> {
  if (vars.before !== undefined) throw refused(noControlPlane, { fix: diagnoseFix });
  const comparison = await checkMembers(context, vars);
  const survivors = await findSurvivors(context, vars, listMembers(context, vars), comparison);
  context.note('no API server is ready, so the backup is taken from the etcd member with the highest revision');
  await withNewestSnapshot(context, vars, survivors, async (node) => {
    const keepingAll = { ...vars, keep: Number.POSITIVE_INFINITY };
    const [{ out }] = await node.ensure(newBackup(keepingAll, survivorArchiveScript(vars)));
    if (out === undefined) return;
    reportBackup(context, vars, out);
    if (comparison.members.some(({ hasLeader }) => hasLeader)) return;
    const command = restoreBackupCommand(vars.cluster, quote(out.file));
    context.note(
      `if etcd cannot regain its quorum, mark the hosts that are gone with state: 'leaving', and run ${command}`,
    );
  });
}

const listMembers = ({ inventory }: Context, { externalEtcd, controlPlaneGroup }: BackupVars): readonly HostView[] =>
  externalEtcd === undefined
    ? listControlPlanes(inventory, controlPlaneGroup)
    : listEndpointHosts(inventory, externalEtcd.endpoints);

/** Notes each odd member. @throws Refused if the members differ, and no majority agrees */
async function checkMembers(context: Context, vars: BackupVars): Promise<EtcdComparison> {
  const comparison = await compareMembers(
    listMembers(context, vars),
    vars.externalEtcd !== undefined,
    readIfReachable(context),
  );
  const problems = listDivergence(comparison);
  if (comparison.verdict === 'split') assertNoProblems(problems);
  for (const { message, fix } of problems)
    context.note(`${message}; the backup does not use it. To repair it, run ${fix}`);
  return comparison;
}

function reportBackup(context: Context, vars: BackupVars, out: BackupResult): void {
  const revision = out.revision === undefined ? '' : `, etcd revision ${out.revision}`;
  context.note(`saved ${out.file} (${(out.bytes / 1_048_576).toFixed(1)} MiB${revision}, sha256 ${out.sha256})`);
  if (out.revision === undefined) {
    context.note('this etcd has no etcdutl, which a restore needs: the etcd images 3.6.0 to 3.6.4 lack it');
  }
  for (const line of out.recipients.invalid) context.note(`${line} is not an age public key, and was skipped`);
  if (vars.recipients === undefined && out.recipients.keys.length === 0) {
    context.note(`the backup contains the private keys of the cluster and is not encrypted: ${encryptBackupsFix}`);
  }
  for (const name of out.pruned) context.note(`deleted old backup ${name} (backup.keep is ${vars.keep})`);
}
