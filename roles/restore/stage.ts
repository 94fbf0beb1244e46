import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { verifySnapshotChecksum } from '../../kube/backup/archive-script.ts';
import { installEtcdTools } from '../../kube/etcd/etcdctl.ts';
import { account as etcdAccount } from '../../kube/etcd/external/paths.ts';
import { etcdPeerUrl } from '../../kube/etcd/members.ts';
import { caFile, etcdManifest } from '../../kube/paths.ts';
import { type HostView, type Resource, removal, type Script, sh } from '../../lib/index.ts';
import { readEncrypted, writeEncrypted } from '../../lib/internal.ts';
import { parkedFolder } from './stop.ts';
import type { RestoreVars } from './vars.ts';

const workFolder = '/var/lib/konverge/restore';
const archive = `${workFolder}/backup.tgz`;

/** Holds the restored data until the swap. It is on the same file system as the live data. */
export const stagedFolder = ({ dataDir }: RestoreVars, id: string): string => `${dataDir}/restore-${id}`;
/** Holds the previous data after the swap. Its existence shows that the previous data has been moved. */
export const previousDataFolder = ({ dataDir }: RestoreVars, id: string): string => `${dataDir}/member.before-${id}`;

/** Verifies the snapshot and restores it into a staging directory. etcd keeps running meanwhile. */
export function stagedSnapshot(host: HostView, vars: RestoreVars, id: string): Resource<boolean> {
  return {
    kind: 'etcd-data',
    id: vars.dataDir,
    probe: {
      script: sh`[ -d ${stagedFolder(vars, id)}/member ] || [ -e ${previousDataFolder(vars, id)} ] && echo done; exit 0`,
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
      await writer.run(stagingScript(host, vars, id), { what: 'verify and stage the etcd snapshot', timeout: 1800 });
    },
  };
}

/** Decrypts the backup to a temporary file, which is deleted after `use` returns. */
async function withDecrypted(file: string, use: (decrypted: string) => Promise<void>): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'konverge-restore-'));
  try {
    const decrypted = join(folder, 'backup.tgz');
    await writeEncrypted(decrypted, await readEncrypted(file), []);
    await use(decrypted);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function stagingScript({ name, address }: HostView, vars: RestoreVars, id: string): Script {
  const staged = stagedFolder(vars, id);
  const initial = vars.members.map((member) => `${member.name}=${etcdPeerUrl(member.address)}`).join(',');
  const parked = `${parkedFolder}/etcd.yaml`;
  return sh`${removal}
umask 077
cd ${workFolder} && tar -xzf ${archive} snapshot.db about.json pki/ca.crt || exit 1
grep -qF ${`"cluster":${JSON.stringify(vars.cluster)}`} about.json ||
  { echo ${`the backup belongs to a cluster other than ${vars.cluster}:`} >&2; cat about.json >&2; exit 1; }
[ ! -e ${caFile} ] || cmp -s pki/ca.crt ${caFile} ||
  { echo 'the backup has a different cluster CA than this host: restore its pki directory first (see node_modules/konverge/docs/operations/backup-restore.md)' >&2; exit 1; }
${verifySnapshotChecksum('snapshot.db')}
manifest=${etcdManifest}
[ -e "$manifest" ] || manifest=${parked}
${installEtcdTools(vars.external, sh`"$manifest"`)}
bump=
utl snapshot restore --help 2>&1 | grep -q -- --bump-revision && bump='--bump-revision 1000000000 --mark-compacted'
remove_tree ${staged} ${staged}.part || exit
utl snapshot restore snapshot.db --name ${name} --initial-cluster ${initial} --initial-cluster-token konverge-${id} \
  --initial-advertise-peer-urls ${etcdPeerUrl(address)} --data-dir ${staged}.part $bump || exit 1
${vars.external ? sh`chown -R ${`${etcdAccount}:${etcdAccount}`} ${staged}.part` : sh`:`}
mv ${staged}.part ${staged} && cd / && remove_tree ${workFolder}`;
}
