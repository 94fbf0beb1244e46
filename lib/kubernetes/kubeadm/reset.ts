import { type Change, type Probe, precondition, type Resource, removal, type Script, sh } from '../../index.ts';
import { hasOnlyCaFiles, type KubeadmState, kubeadmStateProbe } from '../kubeadm-state.ts';
import type { ApiServer } from '../kubectl.ts';
import {
  bootstrapConf,
  controlPlaneManifests,
  criSocket,
  initMarker,
  kubeletConf,
  markerDir,
  resetMarker,
  upgradeMarker,
} from '../paths.ts';
import { listUnmanagedMounts, stopPodsAndUnmount, unmanagedMountsError } from './mounts.ts';
import { type ClusterSettings, stackedEtcdDataDir } from './settings.ts';

export interface ResetTarget {
  readonly name: string;
  readonly api: ApiServer;
}

/**
 * Afterwards nothing that kubeadm made is left on the host, nor its etcd data, nor Calico's CNI configuration. What
 * kubeadm leaves and may be shared stays: iptables and ipvs rules, other CNI configurations, ~/.kube, images; and so do
 * other manifests of static pods, which kubeadm would delete. An external etcd on the same host is not touched. The etcd
 * member and the Node are not its business: see forget.ts. `beforeInit`: the CAs stay, for the cluster that is begun next. They may
 * be an operator’s own, or of a backup, and what was signed by them is good for that cluster alone.
 * @throws Refused when something is mounted where all is deleted, and no pod has brought it
 */
export function resetHost(target: ResetTarget, settings: ClusterSettings, beforeInit = false): Resource<Remains> {
  const found = leftovers(settings.etcd.dataDir);
  return {
    kind: 'kubeadm-reset',
    id: target.name,
    ...harmless(target, settings),
    diff: (remains) => found(beforeInit && hasOnlyCaFiles(remains.files) ? { ...remains, files: new Set() } : remains),
    async apply(host) {
      await stopPodsAndUnmount(host, emptied(settings));
      await host.run(resetScript(settings, beforeInit), { what: 'kubeadm reset', timeout: settings.timeout + 60 });
    },
  };
}

/** Asks before anything else is done to a host whether a reset would delete what is not Kubernetes’. @throws Refused when so */
export const resetPrecondition = (target: ResetTarget, settings: ClusterSettings): Resource<Remains> =>
  precondition('resettable', target.name, harmless(target, settings));

interface Remains extends KubeadmState {
  /** what is mounted in the kubelet’s folder, and not by a pod */
  readonly mounts: readonly string[];
}

function harmless({ name, api }: ResetTarget, settings: ClusterSettings) {
  const witness = kubeadmStateProbe(name, api, stackedEtcdDataDir(settings));
  const found = leftovers(settings.etcd.dataDir);
  const probe: Probe<Remains> = {
    script: sh`${listUnmanagedMounts(emptied(settings))}
${witness.script}`,
    parse: (out) => ({
      ...witness.parse(out),
      mounts: [...out.toString('utf8').matchAll(/^mounted (.*)$/gm)].map(([, path = '']) => path),
    }),
  };
  return {
    probe,
    refuse: (remains: Remains) =>
      remains.mounts.length > 0 && found(remains).length > 0 ? unmanagedMountsError(remains.mounts) : undefined,
  };
}

function leftovers(dataDir: string) {
  return ({ files, etcdData, initUnfinished, resetUnfinished }: KubeadmState): readonly Change[] => [
    ...(files.size === 0 ? [] : [{ path: 'kubeadm', from: `${files.size} files of a join that broke off` }]),
    ...(etcdData === undefined ? [] : [{ path: 'etcd data', from: `${etcdData} KiB in ${dataDir}` }]),
    ...(initUnfinished || resetUnfinished ? [{ path: 'mark', from: 'an init or reset that broke off' }] : []),
  ];
}

/** Folders that kubeadm, which sees no mounts, and this script empty beside the kubelet's. */
function emptied(settings: ClusterSettings): readonly string[] {
  const dataDir = stackedEtcdDataDir(settings);
  return [manifests, pki, ...(dataDir === undefined ? [] : [`${dataDir}/member`])];
}

/** Where manifests that are not kubeadm's wait while it deletes all that lies beside its own. */
const aside = `${markerDir}/manifests`;
const manifests = '/etc/kubernetes/manifests';
const pki = '/etc/kubernetes/pki';

/** Where CAs wait meanwhile: all of them, or none. */
const keptPki = `${pki}.kept`;
const authoritiesKept = sh`[ -e ${resetMarker} ] || [ ! -d ${pki} ] || {
  remove_tree ${keptPki} ${keptPki}.part
  cp -a ${pki} ${keptPki}.part
  find ${keptPki}.part -type f ! -path '*/ca.*' ! -path '*/front-proxy-ca.*' ! -path '*/sa.*' -delete
  mv ${keptPki}.part ${keptPki}
}`;

const notOwn = controlPlaneManifests.flatMap((path) => ['!', '-path', path]);

// The member is removed through a healthy control plane beforehand; kubeadm's own try would wait for a dead API.
function resetScript(settings: ClusterSettings, beforeInit: boolean): Script {
  const dataDir = stackedEtcdDataDir(settings);
  return sh`set -eu
${removal}
mkdir -p ${aside}
${beforeInit ? authoritiesKept : sh`remove_tree ${keptPki}`}
: >${resetMarker}
[ ! -d ${manifests} ] || find ${manifests} -mindepth 1 -maxdepth 1 ${notOwn} -exec mv -f {} ${aside}/ ';'
log=$(mktemp /run/konverge-reset.XXXXXX)
kubeadm reset --force --cri-socket ${settings.criSocket ?? criSocket} --skip-phases remove-etcd-member >"$log" 2>&1 </dev/null || {
  tail -n 40 "$log" >&2
  rm -f "$log"
  exit 1
}
rm -f "$log"
systemctl stop kubelet
remove_tree ${pki}
[ ! -d ${keptPki} ] || cp -a ${keptPki} ${pki}
rm -f ${bootstrapConf} ${kubeletConf} /etc/kubernetes/admin.conf /etc/kubernetes/super-admin.conf \
  /etc/kubernetes/controller-manager.conf /etc/kubernetes/scheduler.conf \
  ${controlPlaneManifests} /var/lib/kubelet/config.yaml /var/lib/kubelet/kubeadm-flags.env
rm -f /etc/cni/net.d/10-calico.conflist /etc/cni/net.d/calico-kubeconfig
${dataDir === undefined ? sh`` : sh`remove_tree ${dataDir}/member`}
mkdir -p ${manifests}
find ${aside} -mindepth 1 -maxdepth 1 -exec mv -f {} ${manifests}/ ';'
rm -f ${initMarker} ${upgradeMarker} ${resetMarker}
remove_tree ${keptPki}
rmdir ${aside} && rmdir ${markerDir} 2>/dev/null || :`;
}
