import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileTextProbe } from '../../kube/api/record.ts';
import { verifySnapshotChecksum } from '../../kube/backup/archive-script.ts';
import { caHistoryFile, shareCertificate } from '../../kube/certificates/authorities.ts';
import { listControlPlanes } from '../../kube/control-plane/nodes.ts';
import { currentManifest } from '../../kube/control-plane/stop.ts';
import { defineEtcdTools, etcdClientOptions, installEtcdTools } from '../../kube/etcd/etcdctl.ts';
import { account as etcdAccount } from '../../kube/etcd/external/paths.ts';
import { localEtcdctl } from '../../kube/etcd/external/peers.ts';
import { etcdPeerUrl } from '../../kube/etcd/members.ts';
import { caFile } from '../../kube/paths.ts';
import { queryHosts } from '../../kube/query-hosts.ts';
import {
  type Context,
  command,
  type HostView,
  type Resource,
  removal,
  type Script,
  sh,
  waitFor,
} from '../../lib/index.ts';
import { readEncrypted, writeEncrypted } from '../../lib/internal.ts';
import { readBackupEntry } from './backup-file.ts';
import type { RestoreVars } from './vars.ts';

/** Holds the decrypted backup while it is staged. */
export const workFolder = '/var/lib/konverge/restore';
const archive = `${workFolder}/backup.tgz`;

/** Holds the restored data until the swap. It is on the same file system as the live data. */
const stagedFolder = ({ dataDir }: RestoreVars, id: string): string => `${dataDir}/restore-${id}`;
/** Holds the previous data after the swap. Its existence shows that the previous data has been moved. */
export const previousDataFolder = ({ dataDir }: RestoreVars, id: string): string => `${dataDir}/member.before-${id}`;

/** Verifies the snapshot and restores it into a staging directory. etcd keeps running meanwhile. */
export function stagedSnapshot(host: HostView, vars: RestoreVars, id: string, hasEarlierCa = false): Resource<boolean> {
  return {
    kind: 'etcd-data',
    id: vars.dataDir,
    probe: {
      script: sh`[ -d ${stagedFolder(vars, id)}/member ] ||
  { [ -e ${previousDataFolder(vars, id)} ] && [ -d ${vars.dataDir}/member ]; } && echo done; exit 0`,
      parse: (out) => out.toString('utf8').trim() === 'done',
    },
    diff: (isStaged) => (isStaged ? [] : [{ path: 'verify the snapshot and restore it to a staging directory' }]),
    async apply(writer) {
      await writer.run(
        sh`${removal}
umask 077
remove_tree ${workFolder} && mkdir -p ${workFolder}`,
        { what: `create ${workFolder}` },
      );
      await withDecrypted(vars.from, (decrypted) => writer.upload(decrypted, archive));
      await writer.run(stagingScript(host, vars, id, hasEarlierCa), {
        what: 'verify and stage the etcd snapshot',
        timeout: 1800,
      });
    },
  };
}

/** Decrypts the backup to a temporary file, which is deleted after `use` returns. */
async function withDecrypted(backup: string, use: (decrypted: string) => Promise<void>): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'konverge-restore-'));
  try {
    const decrypted = join(folder, 'backup.tgz');
    await writeEncrypted(decrypted, await readEncrypted(backup), []);
    await use(decrypted);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function stagingScript({ name, address }: HostView, vars: RestoreVars, id: string, hasEarlierCa: boolean): Script {
  const staged = stagedFolder(vars, id);
  const initial = vars.members.map((member) => `${member.name}=${etcdPeerUrl(member.address)}`).join(',');
  return sh`${removal}
umask 077
clean_up() { cd / && remove_tree ${workFolder}; }
trap clean_up EXIT
cd ${workFolder} && tar -xzf ${archive} snapshot.db about.json pki/ca.crt || exit 1
grep -qF ${`"cluster":${JSON.stringify(vars.cluster)}`} about.json ||
  { echo ${`the backup belongs to a cluster other than ${vars.cluster}:`} >&2; cat about.json >&2; exit 1; }
[ ! -e ${caFile} ] || ${hasEarlierCa ? sh`true` : sh`cmp -s pki/ca.crt ${caFile}`} ||
  { echo 'the backup has a different cluster CA than this host: restore its pki directory first (see node_modules/konverge/docs/operations/backup-restore.md)' >&2; exit 1; }
${verifySnapshotChecksum('snapshot.db')}
${installEtcdTools(vars.external, currentManifest('etcd'))}
bump=
utl snapshot restore --help 2>&1 | grep -q -- --bump-revision && bump='--bump-revision 1000000000 --mark-compacted'
# A run that has failed before its swap has left its copy under another ID.
remove_tree ${staged} ${staged}.part ${vars.dataDir}/restore-????-??-??T*Z ${vars.dataDir}/restore-????-??-??T*Z.part || exit
utl snapshot restore snapshot.db --name ${name} --initial-cluster ${initial} --initial-cluster-token konverge-${id} \
  --initial-advertise-peer-urls ${etcdPeerUrl(address)} --data-dir ${staged}.part $bump || exit 1
${vars.external ? sh`chown -R ${`${etcdAccount}:${etcdAccount}`} ${staged}.part` : sh`:`}
mv ${staged}.part ${staged}`;
}

/** Moves the live data aside and the staged data into its place. Safe to interrupt after either move. */
export function dataSwapped(vars: RestoreVars, id: string): Resource<unknown> {
  const [staged, old, member] = [stagedFolder(vars, id), previousDataFolder(vars, id), `${vars.dataDir}/member`];
  return command('etcd data directory', {
    changes: [{ path: `replace ${member} with the snapshot and keep the previous data in ${old}` }],
    what: 'swap the etcd data directory',
    unless: sh`[ -e ${old} ] && [ ! -e ${staged} ]`,
    run: sh`${removal}
if [ ! -e ${old} ]; then
  if [ -e ${member} ]; then mv ${member} ${old}; else mkdir -m 700 ${old}; fi || exit 1
fi
[ ! -e ${staged}/member ] || mv ${staged}/member ${member} || exit 1
remove_tree ${staged}`,
  });
}

export const etcdStarted = command('etcd.service', {
  changes: [{ path: 'start etcd' }],
  what: 'start etcd',
  unless: sh`[ "$(systemctl is-active etcd.service)" = active ]`,
  run: sh`systemctl start etcd.service`,
});

/** Waits until this member has quorum. The other members start concurrently. */
export function memberHealthy(host: HostView, { external }: RestoreVars): Resource<unknown> {
  const { endpoints, flags } = etcdClientOptions(undefined);
  const checkHealth = external
    ? sh`${localEtcdctl(host.address)}
e endpoint health`
    : sh`${defineEtcdTools(false)}
ctl --endpoints=${endpoints.join(',')} ${flags} --command-timeout=5s endpoint health`;
  return waitFor(`etcd member ${host.name} is healthy`, {
    until: checkHealth,
    seconds: 180,
    fix: 'check the etcd logs on each member, then run the same command again to resume; if only this member fails, replace it first with npx konverge restore --member HOST',
  });
}

/** Whether the cluster has rotated its CAs, and has had that of the backup. A node that joined later has no history. */
export async function isFromCaHistory(context: Context, { from, controlPlaneGroup }: RestoreVars): Promise<boolean> {
  const hosts = listControlPlanes(context.inventory, controlPlaneGroup);
  const results = await queryHosts(context, hosts, (handle) =>
    handle.read({ ...fileTextProbe(caHistoryFile), assumed: '' }),
  );
  const history = results.map(({ answer }) => answer).join('');
  return history !== '' && shareCertificate(history, (await readBackupEntry(from, 'pki/ca.crt')) ?? '');
}
