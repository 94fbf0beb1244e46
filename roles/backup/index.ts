import { createHash } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import {
  archiveFile,
  archiveScript,
  parseSnapshotRevision,
  survivorArchiveScript,
  workFolder,
} from '../../kube/backup/archive-script.ts';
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
import {
  type Context,
  defineRole,
  type HostView,
  lines,
  quote,
  type Resource,
  refused,
  removal,
  type Script,
  sh,
  type Writer,
} from '../../lib/index.ts';
import { assertNoProblems, writeEncrypted } from '../../lib/internal.ts';
import { backupName, pruneBackups } from './files.ts';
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
    context.note('etcdutl could not read the snapshot, so a restore may fail: the etcd images 3.6.0 to 3.6.4 lack it');
  }
  if (vars.recipients.length === 0) {
    context.note('the backup contains the private keys of the cluster and is not encrypted: set backup.recipients');
  }
  for (const name of out.pruned) context.note(`deleted old backup ${name} (backup.keep is ${vars.keep})`);
}

interface BackupResult {
  readonly file: string;
  readonly bytes: number;
  readonly sha256: string;
  /** The etcd revision, or undefined if the etcd tools do not report it. */
  readonly revision: number | undefined;
  readonly pruned: readonly string[];
}

const chunkMiB = 8;

/** Takes a backup and downloads it to the controller. An existing backup never satisfies this resource. */
function newBackup(vars: BackupVars, createArchive: Script): Resource<undefined, BackupResult> {
  const self: Resource<undefined, BackupResult> = {
    kind: 'backup',
    id: vars.cluster,
    probe: { script: sh`:`, parse: () => undefined },
    diff: (_, prior) => (prior.changed(self) ? [] : [{ path: `create a backup in ${vars.directory}` }]),
    async apply(host) {
      mkdirSync(vars.directory, { recursive: true, mode: 0o700 });
      const { stdout } = await host.run(createArchive, {
        what: 'archive the etcd snapshot, PKI and configuration',
        timeout: 1800,
      });
      const [status = '{}', size = '', checksum = ''] = stdout.toString('utf8').trim().split('\n').slice(-3);
      const bytes = Number(size);
      const sha256 = checksum.slice(0, 64);
      const file = join(vars.directory, backupName(vars.cluster, new Date(), vars.recipients.length > 0));
      await writeEncrypted(file, downloadArchive(host, bytes, sha256), vars.recipients);
      await host.run(lines(removal, sh`remove_tree ${workFolder}`), {
        what: 'delete the temporary archive on the host',
      });
      const revision = parseSnapshotRevision(status);
      return { file, bytes, sha256, revision, pruned: pruneBackups(vars.directory, vars.cluster, vars.keep) };
    },
  };
  return self;
}

/** Downloads the archive in chunks. @throws Refused after the last chunk if the checksum differs from the host's */
async function* downloadArchive(host: Writer, size: number, sha256: string): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256');
  for (let offsetMiB = 0; offsetMiB * 1_048_576 < size; offsetMiB += chunkMiB) {
    const { stdout } = await host.run(sh`dd if=${archiveFile} bs=1M skip=${offsetMiB} count=${chunkMiB} 2>/dev/null`, {
      what: `download the backup: ${Math.min(100, Math.round((offsetMiB * 104_857_600) / size))} %`,
      secret: true,
    });
    hash.update(stdout);
    yield stdout;
  }
  if (hash.digest('hex') === sha256) return;
  throw refused('backup checksum mismatch after download', { fix: 'run npx konverge backup again' });
}
