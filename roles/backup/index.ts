import { type BackupVars, backupVars } from '../../kube/backup/vars.ts';
import {
  findHealthyControlPlane,
  findInitCandidate,
  hostApiServer,
  requireControlPlane,
} from '../../kube/control-plane/nodes.ts';
import { clusterVersionsProbe, configuredVersion } from '../../kube/upgrade/versions.ts';
import { type Context, defineRole } from '../../lib/index.ts';
import { newBackup } from './backup-resource.ts';

/**
 * Backs up the cluster to the controller. Run it on all control-plane nodes: only the first healthy one takes the
 * backup. With `before`, it takes the rollback backup for an upgrade, and does nothing once that upgrade has begun.
 */
export const backup = defineRole({ name: 'backup', vars: backupVars, run });

async function run(context: Context, vars: BackupVars): Promise<void> {
  // Only one host reports that no API server is ready.
  const reportsError = findInitCandidate(context, vars) === context.host.name;
  const fix = 'run npx konverge status to find the cause; a backup needs a ready API server';
  const source = await (reportsError
    ? requireControlPlane(context, vars, fix)
    : findHealthyControlPlane(context, vars));
  if (source?.host.name !== context.host.name) return;
  const api = hostApiServer(context.host, vars);
  if (vars.before !== undefined && configuredVersion(await context.read(clusterVersionsProbe(api))) === vars.before)
    return;
  const [{ out }] = await context.ensure(newBackup(vars, api));
  if (out === undefined) return;
  const revision = out.revision === undefined ? '' : `, etcd revision ${out.revision}`;
  context.note(`saved ${out.file} (${(out.bytes / 1_048_576).toFixed(1)} MiB${revision}, sha256 ${out.sha256})`);
  if (out.revision === undefined) {
    context.note('etcdutl could not read the snapshot, so a restore may fail: the etcd images 3.6.0 to 3.6.4 lack it');
  }
  if (vars.recipients.length === 0) {
    context.note('the backup contains the private keys of the cluster and is not encrypted: set backup.recipients');
  }
  for (const name of out.pruned) context.note(`deleted old backup ${name} (backup.keep is ${vars.keep})`);
}

export {
  /** @deprecated Internal. */ archiveName,
  /** @deprecated Internal. */ archiveScript,
  /** @deprecated Internal. */ verifySnapshotChecksum as sumHolds,
} from '../../kube/backup/archive-script.ts';
export { backupSettings, backupVars } from '../../kube/backup/vars.ts';
export {
  /** @deprecated Internal. */ isBackupOf,
  /** @deprecated Internal. */ parseBackupTime as backupTime,
} from './files.ts';
