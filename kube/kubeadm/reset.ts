import {
  type Change,
  type KonvergeError,
  type Probe,
  precondition,
  type Resource,
  refused,
  removal,
  type Script,
  sh,
  type Writer,
} from '../../lib/index.ts';
import { formatCount, listingTimeout } from '../../lib/internal.ts';
import type { ApiServer } from '../api/kubectl.ts';
import {
  bootstrapConf,
  controlPlaneManifests,
  criSocket,
  initMarker,
  joinMarker,
  kubeletConf,
  manifestsDir,
  markerDir,
  replacedFilesDir,
  resetMarker,
  upgradeMarker,
} from '../paths.ts';
import { terminateOtherStaticPods } from '../static-pods/scripts.ts';
import { type ClusterSettings, stackedEtcdDataDir } from './settings.ts';
import { hasOnlyCaFiles, type KubeadmState, kubeadmStateProbe } from './state.ts';

interface ResetTarget {
  readonly name: string;
  readonly api: ApiServer;
}

/**
 * Removes kubeadm's files, the stacked etcd data and Calico's CNI configuration from a host.
 *
 * Keeps what may be shared: iptables and IPVS rules, other CNI configurations, ~/.kube, images, an external etcd and
 * other static pod manifests (which kubeadm would delete). The caller removes the etcd member and the Node. With
 * `beforeInit` the CAs are kept for the next cluster: they may come from the operator or from a backup, and
 * certificates signed by them are valid only with them.
 * @throws Refused if a directory to be deleted contains a mount that does not belong to a pod
 */
export function resetHost(target: ResetTarget, settings: ClusterSettings, beforeInit = false): Resource<ResetState> {
  return {
    kind: 'kubeadm-reset',
    id: target.name,
    ...guardMounts(target, settings),
    diff: (state) =>
      listLeftovers(beforeInit && hasOnlyCaFiles(state.files) ? { ...state, files: new Set() } : state, settings),
    async apply(host) {
      await stopPodsAndUnmount(host, emptiedDirs(settings));
      await host.run(resetScript(settings, beforeInit), { what: 'kubeadm reset', timeout: settings.timeout + 60 });
    },
  };
}

/**
 * Checks up front that a reset would delete only Kubernetes data.
 * @throws Refused otherwise
 */
export const resetPrecondition = (target: ResetTarget, settings: ClusterSettings): Resource<ResetState> =>
  precondition('resettable', target.name, guardMounts(target, settings));

interface ResetState extends KubeadmState {
  /** Mounts in the directories to be deleted that do not belong to a pod. */
  readonly mounts: readonly string[];
}

function guardMounts({ name, api }: ResetTarget, settings: ClusterSettings) {
  const stateProbe = kubeadmStateProbe(name, api, stackedEtcdDataDir(settings));
  const probe: Probe<ResetState> = {
    script: sh`${listUnmanagedMounts(emptiedDirs(settings))}
${stateProbe.script}`,
    parse: (out) => ({
      ...stateProbe.parse(out),
      mounts: [...out.toString('utf8').matchAll(/^mounted (.*)$/gm)].map(([, path = '']) => path),
    }),
  };
  return {
    probe,
    refuse: (state: ResetState) =>
      state.mounts.length > 0 && listLeftovers(state, settings).length > 0
        ? unmanagedMountsError(state.mounts)
        : undefined,
  };
}

function listLeftovers(state: KubeadmState, { etcd: { dataDir } }: ClusterSettings): readonly Change[] {
  const { files, etcdData, initUnfinished, resetUnfinished } = state;
  return [
    ...(files.size === 0 ? [] : [{ path: 'kubeadm configuration', from: formatCount(files.size, 'file') }]),
    ...(etcdData === undefined ? [] : [{ path: 'etcd data', from: `${etcdData} KiB in ${dataDir}`, isMeasured: true }]),
    ...(initUnfinished || resetUnfinished ? [{ path: 'marker file', from: 'interrupted init or reset' }] : []),
  ];
}

/** Lists the directories, besides the kubelet's, that a reset empties. kubeadm does not check them for mounts. */
function emptiedDirs(settings: ClusterSettings): readonly string[] {
  const dataDir = stackedEtcdDataDir(settings);
  return [manifestsDir, pki, ...(dataDir === undefined ? [] : [`${dataDir}/member`])];
}

/** Holds other static pod manifests while kubeadm empties the manifest directory. */
const savedManifests = `${markerDir}/manifests`;
const pki = '/etc/kubernetes/pki';

/** Holds the CAs during a reset. It is created atomically. */
const savedPki = `${pki}.kept`;
const saveCas = sh`[ -e ${resetMarker} ] || [ ! -d ${pki} ] || {
  remove_tree ${savedPki} ${savedPki}.part
  cp -a ${pki} ${savedPki}.part
  find ${savedPki}.part -type f ! -path '*/ca.*' ! -path '*/front-proxy-ca.*' ! -path '*/sa.*' -delete
  mv ${savedPki}.part ${savedPki}
}`;

const excludeKubeadmManifests = controlPlaneManifests.flatMap((path) => ['!', '-path', path]);

// The etcd member was already removed through a healthy node. kubeadm's own attempt would wait for an API that is down.
function resetScript(settings: ClusterSettings, beforeInit: boolean): Script {
  const dataDir = stackedEtcdDataDir(settings);
  return sh`set -eu
${removal}
if [ -d ${markerDir} ]; then created=; else created=${markerDir}; fi
mkdir -p ${savedManifests}
${beforeInit ? saveCas : sh`remove_tree ${savedPki}`}
: >${resetMarker}
[ ! -d ${manifestsDir} ] || find ${manifestsDir} -mindepth 1 -maxdepth 1 ${excludeKubeadmManifests} -exec mv -f {} ${savedManifests}/ ';'
log=$(mktemp /run/konverge-reset.XXXXXX)
kubeadm reset --force --cri-socket ${criSocket} --skip-phases remove-etcd-member >"$log" 2>&1 </dev/null || {
  tail -n 40 "$log" >&2
  rm -f "$log"
  exit 1
}
rm -f "$log"
systemctl stop kubelet
remove_tree ${pki} ${replacedFilesDir}
[ ! -d ${savedPki} ] || cp -a ${savedPki} ${pki}
rm -f ${bootstrapConf} ${kubeletConf} /etc/kubernetes/admin.conf /etc/kubernetes/super-admin.conf \
  /etc/kubernetes/controller-manager.conf /etc/kubernetes/scheduler.conf \
  ${controlPlaneManifests} /var/lib/kubelet/config.yaml /var/lib/kubelet/kubeadm-flags.env
rm -f /etc/cni/net.d/10-calico.conflist /etc/cni/net.d/calico-kubeconfig
${dataDir === undefined ? sh`` : sh`remove_tree ${dataDir}/member`}
mkdir -p ${manifestsDir}
find ${savedManifests} -mindepth 1 -maxdepth 1 -exec mv -f {} ${manifestsDir}/ ';'
rm -f ${initMarker} ${joinMarker} ${upgradeMarker} ${resetMarker}
remove_tree ${savedPki}
rmdir ${savedManifests} $created || :`;
}

const kubeletDir = '/var/lib/kubelet';
const mountedExitCode = 65;

// The fifth field of mountinfo is the mount point, with symlinks resolved and spaces escaped as \040: proc(5). The
// kubelet directory may itself be a mount point.
const defineMounts = (otherDirs: readonly string[]): Script => sh`${removal}
top=$(readlink -f ${kubeletDir})
unescape() {
  while IFS= read -r path; do
    printf '%b\n' "$(printf '%s' "$path" | sed 's/\\\([0-7][0-7][0-7]\)/\\0\1/g')"
  done
}
mounts() {
  prefix=$(printf '%s/' "$top" | sed -e 's/\\/\\134/g' -e 's/ /\\040/g') \
    awk 'index($5, ENVIRON["prefix"]) == 1 { print $5 }' /proc/self/mountinfo | unescape
}
unmanaged() {
  mounts | while IFS= read -r path; do
    case $path in "$top"/pods/* | "$top"/plugins/*) ;; *) printf '%s\n' "$path" ;; esac
  done
  unmounted ${otherDirs} 2>&1 | sed -n 's/^mounted: //p' | unescape
}`;

/**
 * Stops the kubelet and its pods, and unmounts the pod volumes. kubeadm empties the kubelet directory and would
 * otherwise delete the data on them. Static pods such as kube-vip get their grace period, and all others are killed.
 * @throws Refused before stopping anything if the kubelet directory or `otherDirs` contain a mount that does not belong
 * to a pod, or later if a volume cannot be unmounted
 */
export async function stopPodsAndUnmount(host: Writer, otherDirs: readonly string[]): Promise<void> {
  const what = 'stop the kubelet and its pods';
  const result = await host.run(stopAndUnmount(otherDirs), { what, timeout: 900, okCodes: [0, mountedExitCode] });
  if (result.code === 0) return;
  const [kind = '', ...paths] = result.stdout.toString('utf8').trim().split('\n');
  if (kind === 'unmanaged') throw unmanagedMountsError(paths);
  throw refused(describeDataLoss(paths), {
    touched: true,
    fix: 'stop the process that uses the mount (`fuser -vm PATH`) or restore its server, unmount it, then run again',
  });
}

/** Prints `mounted PATH` for each mount in these directories that does not belong to a pod. */
export const listUnmanagedMounts = (otherDirs: readonly string[]): Script => sh`${defineMounts(otherDirs)}
unmanaged | sed 's/^/mounted /'`;

const unmanagedMountsError = (paths: readonly string[]): KonvergeError =>
  refused(describeDataLoss(paths), {
    touched: false,
    fix: 'unmount it (it does not belong to a pod), then run again',
  });

const describeDataLoss = (paths: readonly string[]): string =>
  `a reset would delete the data mounted at ${paths.join(', ')}`;

/**
 * If the kubelet stops while a container starts, containerd can lose track of its `runc init`. The pod's shim then outlives
 * the pod, whose directory is the shim's working directory.
 */
const killOrphanedShims = sh`for shim in $(pgrep -P 1 '^containerd-shim' 2>/dev/null); do
  case $(readlink "/proc/$shim/cwd") in */k8s.io/*' (deleted)') pkill -KILL -P "$shim"; kill -KILL "$shim" 2>/dev/null ;; esac
done`;

const stopAndUnmount = (otherDirs: readonly string[]): Script => sh`${defineMounts(otherDirs)}
remaining=$(unmanaged)
[ -z "$remaining" ] || { printf 'unmanaged\n%s\n' "$remaining"; exit ${mountedExitCode}; }
systemctl stop kubelet 2>/dev/null
if command -v crictl >/dev/null; then
  ${terminateOtherStaticPods()}
  for pod in $(${listingTimeout} crictl --runtime-endpoint ${criSocket} pods -q 2>/dev/null); do
    timeout 90 crictl --runtime-endpoint ${criSocket} stopp "$pod" >/dev/null 2>&1 </dev/null
    timeout 90 crictl --runtime-endpoint ${criSocket} rmp "$pod" >/dev/null 2>&1 </dev/null
  done
  ${killOrphanedShims}
fi
mounts | sort -r | while IFS= read -r path; do timeout 60 umount "$path" 2>/dev/null; done
remaining=$(mounts)
[ -z "$remaining" ] || { printf 'busy\n%s\n' "$remaining"; exit ${mountedExitCode}; }`;
