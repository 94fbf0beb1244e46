import { removal, type Script, sh } from '../../lib/index.ts';
import { formatVersions, konvergeVersion } from '../../lib/internal.ts';
import type { ApiServer } from '../../lib/kubernetes/internal.ts';
import { defineKubectl, etcdClientOptions, installEtcdTools } from '../../lib/kubernetes/internal.ts';
import type { BackupVars } from './vars.ts';

/** In the folder that the script works in. */
export const archiveName = 'backup.tgz';

/** For root alone; what a killed run has left there goes with the next one. */
export const workFolder = '/var/lib/konverge/backup';
export const archiveFile = `${workFolder}/${archiveName}`;

type Settings = Pick<BackupVars, 'externalEtcd' | 'versions' | 'cluster'>;

/**
 * Makes the archive in `folder` of a control plane, which is emptied first: a snapshot that was held against its own sum and read through, the keys of the cluster,
 * its configuration. Prints `status JSON` of the snapshot, and size and sha256 of the archive.
 */
export function archiveScript({ externalEtcd, versions, cluster }: Settings, api: ApiServer, folder: string): Script {
  const { endpoints, flags } = etcdClientOptions(externalEtcd);
  const about = JSON.stringify({
    schema: formatVersions.backup,
    konverge: konvergeVersion,
    cluster,
    versions,
    etcd: externalEtcd === undefined ? 'stacked' : 'external',
  });
  return sh`umask 077
${removal}
remove_tree ${folder} || exit
mkdir -p ${folder}/content && cd ${folder}/content || exit 1
${installEtcdTools(externalEtcd !== undefined)}
for endpoint in ${endpoints}; do
  # A snapshot waits as long as a large one may take, also for a member that is down.
  said=$(ctl --endpoints="$endpoint" ${flags} --command-timeout=10s endpoint status 2>&1) &&
    said=$(ctl --endpoints="$endpoint" ${flags} --command-timeout=600s snapshot save snapshot.db 2>&1) && break
done
[ -s snapshot.db ] || { printf '%s\n' "$said" >&2; exit 1; }
${verifySnapshotChecksum('snapshot.db')}
status=$(utl snapshot status snapshot.db -w json 2>/dev/null) || status={}
ctl --endpoints="$endpoint" ${flags} member list -w json >members.json || exit 1
${defineKubectl(api)}
k -n kube-system get configmaps -o yaml >configmaps.yaml || exit 1
cp -a /etc/kubernetes/pki pki || exit 1
[ ! -d /etc/kubernetes/etcd-client ] || cp -a /etc/kubernetes/etcd-client etcd-client || exit 1
keys=$(sed -n 's/^ *- --encryption-provider-config=//p' /etc/kubernetes/manifests/kube-apiserver.yaml)
[ -z "$keys" ] || cp -a "$keys" encryption.yaml || exit 1
printf '%s\n' ${about} >about.json
tar -czf ../${archiveName} -- * && cd .. && remove_tree ${folder}/content || exit 1
printf '%s\n' "$status" "$(stat -c %s ${archiveName})" "$(sha256sum <${archiveName})"`;
}

/** etcd writes the sha256 of a snapshot behind it. Exits 1 when it does not hold. */
export const verifySnapshotChecksum = (file: string): Script => sh`
[ "$(head -c -32 ${file} | sha256sum | cut -c1-64)" = "$(tail -c 32 ${file} | od -An -v -tx1 | tr -d ' \n')" ] ||
  { echo 'the snapshot does not fit the sum at its end' >&2; exit 1; }`;
