import { removal, type Script, sh } from '../../lib/index.ts';
import { formatVersions, konvergeVersion } from '../../lib/internal.ts';
import { type ApiServer, defineKubectl } from '../api/kubectl.ts';
import { type StaticPod, staticPodManifestPath } from '../control-plane/static-pod.ts';
import { currentManifest } from '../control-plane/stop.ts';
import { printComparison, splitMessage } from '../etcd/comparison.ts';
import { etcdClientOptions, installEtcdTools, noEtcdutl } from '../etcd/etcdctl.ts';
import { clientUrl } from '../etcd/members.ts';
import { parseReport } from '../host/report.ts';
import { componentFilesRoot } from '../kubeadm/component-files.ts';
import type { Machine } from '../kubeadm/config.ts';
import { parseClusterId, printRecordedClusterId, recordClusterId } from './cluster-id.ts';
import type { BackupVars } from './vars.ts';

/** Name of the archive in the script's working directory. */
export const archiveName = 'backup.tgz';

/** Only root can read it. The next run deletes whatever an interrupted run left there. */
export const workFolder = '/var/lib/konverge/backup';
export const archiveFile = `${workFolder}/${archiveName}`;

/** Holds the snapshot that was taken on a member's host while the API was down. */
export const survivorFolder = '/var/lib/konverge/survivor';
export const survivorSnapshot = `${survivorFolder}/snapshot.db`;

interface Settings extends Pick<BackupVars, 'externalEtcd' | 'versions' | 'cluster'> {
  /** Runs in the working directory, with the member's `endpoint status` as JSON in `$output`. It may exit. */
  readonly beforeSnapshot?: Script;
}

/**
 * Builds the script that empties `folder` on a control-plane node and creates the archive there. The archive holds a
 * verified etcd snapshot and the cluster's keys and configuration. The script prints an `ArchiveReport`, and sets
 * `$failure` to that field. With stacked etcd, it compares the members of `controlPlanes`.
 */
export function archiveScript(
  settings: Settings,
  api: ApiServer,
  folder: string,
  controlPlanes: readonly Machine[] = [],
): Script {
  const { endpoints, flags } = etcdClientOptions(settings.externalEtcd);
  const members = settings.externalEtcd?.endpoints ?? controlPlanes.map(({ address }) => clientUrl(address));
  const collect = sh`set -- ${endpoints}
verdict=
${members.length < 2 ? sh`` : keepGoodMembers(members, flags)}
for endpoint; do
  # Check the member first: "snapshot save" would wait its full timeout for a member that is down.
  output=$(ctl --endpoints="$endpoint" ${flags} --command-timeout=10s endpoint status -w json 2>&1) || continue
  ${settings.beforeSnapshot ?? sh``}
  output=$(ctl --endpoints="$endpoint" ${flags} --command-timeout=600s snapshot save snapshot.db 2>&1) && break
done
[ -s snapshot.db ] || { printf '%s\n' "$output" >&2; exit 1; }
ctl --endpoints="$endpoint" ${flags} member list -w json >members.json || exit 1
${defineKubectl(api)}
# This API server may read from an odd member.
if [ "$verdict" != diverged ]; then
  # A member that has started empty lacks this ConfigMap, and there may be no other member to compare it with.
  k -n kube-system get configmap kubeadm-config -o name >/dev/null || exit 1
  k -n kube-system get configmaps -o yaml >configmaps.yaml || exit 1
  ${recordClusterId} || exit 1
fi
${recordRunningVersions(flags)}`;
  return packArchive(settings, folder, collect);
}

/** Sets `$verdict`. Unless all members agree, it replaces the arguments with the good ones, or exits after a split. */
const keepGoodMembers = (members: readonly string[], flags: readonly string[]): Script => sh`comparison=$(
${printComparison(sh`ctl ${flags}`, members)}
)
verdict=\${comparison##* }
[ "$verdict" != split ] || { echo ${`${splitMessage}: run npx konverge status`} >&2; exit 1; }
good=$(printf '%s\n' "$comparison" | awk '$3 == "good" { print $2 }')
[ "$verdict" = agreed ] || [ -z "$good" ] || set -- $good`;

/** Like `archiveScript`, but with `survivorSnapshot`. It needs neither etcd nor the API server. */
export const survivorArchiveScript = (settings: Settings): Script =>
  packArchive(settings, workFolder, sh`mv ${survivorSnapshot} snapshot.db || exit 1`, currentManifest);

/** Reads the output of `snapshot status -w json`. */
export function parseSnapshotRevision(status: string): number | undefined {
  const revision = /"revision":(\d+)/.exec(status)?.[1];
  return revision === undefined ? undefined : Number(revision);
}

export interface ArchiveReport {
  /** Undefined if the API is down, and the node has no record of it. */
  readonly id: string | undefined;
  /** Undefined if etcdutl is missing or has failed. */
  readonly revision: number | undefined;
  /** Set if etcdutl has failed on the snapshot. */
  readonly failure: string | undefined;
  readonly bytes: number;
  readonly sha256: string;
}

export function parseArchiveReport(out: string): ArchiveReport {
  const report = parseReport(out);
  const get = (key: string): string => report(key).at(-1) ?? '';
  return {
    id: parseClusterId(get('cluster-id')),
    revision: parseSnapshotRevision(get('snapshot')),
    failure: get('failure') || undefined,
    bytes: Number(get('bytes')),
    sha256: get('sha256').slice(0, 64),
  };
}

/** Sets `$status` and `$failure`. A release without etcdutl is no failure: the checksum has been verified. */
const readSnapshotStatus = sh`failure=
status=$(utl snapshot status snapshot.db -w json 2>../errors) || grep -qF ${noEtcdutl} ../errors ||
  failure="etcdutl cannot read the snapshot: $(grep -v -e '^Deprecated' -e '^$' ../errors | sed -n 1p)"
rm -f ../errors`;

/** `collect` writes snapshot.db to the current directory. `manifest` returns the path of a component's manifest. */
function packArchive(
  { externalEtcd, versions, cluster }: Settings,
  folder: string,
  collect: Script,
  manifest: (name: StaticPod) => string | Script = staticPodManifestPath,
): Script {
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
${installEtcdTools(externalEtcd !== undefined, manifest('etcd'))}
printf '%s\n' ${about} >about.json
${collect}
${verifySnapshotChecksum('snapshot.db')}
${readSnapshotStatus}
cp -a /etc/kubernetes/pki pki || exit 1
[ ! -d /etc/kubernetes/etcd-client ] || cp -a /etc/kubernetes/etcd-client etcd-client || exit 1
[ ! -d ${componentFilesRoot} ] || cp -a ${componentFilesRoot} files || exit 1
keys=$(sed -n 's/^ *- --encryption-provider-config=//p' ${manifest('kube-apiserver')})
[ -z "$keys" ] || cp -a "$keys" encryption.yaml || exit 1
tar -czf ../${archiveName} -- * && cd .. && remove_tree ${folder}/content || exit 1
printf '%s\n' "cluster-id $(${printRecordedClusterId})" "snapshot $status" "failure $failure" \
  "bytes $(stat -c %s ${archiveName})" "sha256 $(sha256sum <${archiveName})"`;
}

/** Replaces configured versions in about.json with the running ones, which differ in the backup before an upgrade. */
const recordRunningVersions = (flags: readonly string[]): Script => sh`record() {
  found=$(grep -E -o '[0-9]+[.][0-9]+[.][0-9]+' | head -n 1)
  [ -z "$found" ] || { sed 's/"'"$1"'":"[0-9.]*"/"'"$1"'":"'"$found"'"/' about.json >../about && mv ../about about.json; }
}
k get --raw /version | grep -o '"gitVersion": *"[^"]*' | record kubernetes
ctl --endpoints="$endpoint" ${flags} endpoint status -w json | grep -o '"version":"[^"]*' | record etcd
for program in containerd runc crictl nerdctl; do "$program" --version 2>/dev/null | record "$program"; done
buildctl --version 2>/dev/null | record buildkit
/opt/cni/bin/host-local --version 2>&1 | head -n 1 | record cniPlugins
k -n kube-system get daemonset calico-node --ignore-not-found -o 'jsonpath={.spec.template.spec.containers[0].image}' |
  sed 's/.*:v//' | record calico`;

/** Exits 1 unless the snapshot matches the sha256 that etcd appends to it. */
export const verifySnapshotChecksum = (file: string): Script => sh`
[ "$(head -c -32 ${file} | sha256sum | cut -c1-64)" = "$(tail -c 32 ${file} | od -An -v -tx1 | tr -d ' \n')" ] ||
  { echo 'the etcd snapshot is corrupt: checksum mismatch' >&2; exit 1; }`;
