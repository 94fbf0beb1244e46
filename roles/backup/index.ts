import { type Context, defineRole, refused } from '../../lib/index.ts';
import {
  clusterVersionsProbe,
  configuredVersion,
  findHealthyControlPlane,
  findInitCandidate,
  hostApiServer,
} from '../../lib/kubernetes/internal.ts';
import { newBackup } from './backup-resource.ts';
import { type BackupVars, backupVars } from './vars.ts';

/**
 * Afterwards this machine has a new backup of the cluster. For all control planes: the first healthy one makes it, and the others
 * have nothing to do. With `before` it is the one to which an upgrade can go back: once that has begun, none is made.
 */
export const backup = defineRole({ name: 'backup', vars: backupVars, run });

async function run(context: Context, vars: BackupVars): Promise<void> {
  const speaker = await findHealthyControlPlane(context, vars);
  if (speaker === undefined && findInitCandidate(context, vars) === context.host.name) {
    throw refused('no control plane with a ready API server can be reached: there is nothing to take a backup from', {
      fix: 'npx konverge status says what is wrong',
    });
  }
  if (speaker?.host.name !== context.host.name) return;
  const api = hostApiServer(context.host, vars);
  if (vars.before !== undefined && configuredVersion(await context.read(clusterVersionsProbe(api))) === vars.before)
    return;
  const [{ out }] = await context.ensure(newBackup(vars, api));
  if (out === undefined) return;
  const revision = out.revision === undefined ? '' : `, revision ${out.revision}`;
  context.note(`${out.file}: ${(out.bytes / 1_048_576).toFixed(1)} MiB${revision}, sha256 ${out.sha256}`);
  if (vars.recipients.length === 0) {
    context.note('it holds every key of the cluster and is not encrypted: see backup.recipients');
  }
  for (const name of out.pruned) context.note(`${name} is deleted: there are ${vars.keep} newer ones`);
}

// Exported by earlier releases.
export {
  /** @deprecated Internal. */
  archiveName,
  /** @deprecated Internal. */
  archiveScript,
  /** @deprecated Internal. */
  verifySnapshotChecksum as sumHolds,
} from './archive-script.ts';
export {
  /** @deprecated Internal. */
  isBackupOf,
  /** @deprecated Internal. */
  parseBackupTime as backupTime,
} from './files.ts';
export { backupSettings, backupVars } from './vars.ts';
