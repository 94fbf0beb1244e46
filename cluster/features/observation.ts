// Reads from a host's files who made it a node, and as what. It needs no API server.

import { staticPodManifestPath } from '../../kube/control-plane/static-pod.ts';
import { hasJoined } from '../../kube/drift/node-state.ts';
import { etcdUnit, memberMarker } from '../../kube/etcd/external/paths.ts';
import { parseReport, reports } from '../../kube/host/report.ts';
import { changeMarker, controlPlaneManifests, criSocket, kubeletConf, managedMarker } from '../../kube/paths.ts';
import { parseUnfinished, printUnfinished } from '../../kube/unfinished.ts';
import { type Probe, sh } from '../../lib/index.ts';
import { named } from '../../lib/internal.ts';
import { distributionUnits, printKubeletCertificate, readNodeName } from '../../roles/preflight/internal.ts';

/** A node that konverge has joined to a cluster. */
export interface JoinedNode {
  readonly name: string | undefined;
  readonly isControlPlane: boolean;
  readonly addresses: readonly string[];
  /** Undefined without the manifest of an API server. */
  readonly etcd: 'stacked' | 'external' | undefined;
  /** The port that kubeadm has given the API server. */
  readonly apiPort?: number | undefined;
}

export interface Observation {
  /** The names of the unfinished operations. */
  readonly unfinished: readonly string[];
  /** The content of the marker of `change-nodes`. */
  readonly change: string | undefined;
  /** Names the other installer, and the evidence. */
  readonly foreign: string | undefined;
  /** Undefined if the host is new, foreign, or in the middle of an init or a reset. */
  readonly node: JoinedNode | undefined;
  /** Set on a node that has lost its kubelet.conf, which `site` restores. `node` is undefined until then. */
  readonly hasLostKubeconfig?: true;
  /** The member of external etcd that has its data on this host. */
  readonly member: 'foreign' | { readonly address: string | undefined } | undefined;
}

const kubeletFlags = '/var/lib/kubelet/kubeadm-flags.env';
const kubeletUnit = '/etc/systemd/system/kubelet.service';
const runtimeReceipt = '/var/lib/konverge/archives/containerd';
/** `kubeadm join` writes these before kubelet.conf. */
const controlPlaneFiles = [...controlPlaneManifests, '/etc/kubernetes/controller-manager.conf'];

/** Files that show a node of an installer that does not use kubeadm. */
const otherInstallers: ReadonlyMap<string, string> = new Map([
  ...distributionUnits,
  ['/etc/kubernetes/ssl/kubecfg-kube-node.yaml', 'RKE'],
  ['/var/lib/kubelet/kubeconfig', 'another installer'],
]);

const searchedFiles = [
  kubeletFlags,
  '/var/lib/kubelet/instance-config.yaml',
  kubeletUnit,
  staticPodManifestPath('kube-apiserver'),
  etcdUnit,
  '/etc/apt/sources.list.d/kubernetes.sources',
  '/etc/yum.repos.d/kubernetes.repo',
];
const searchedWords =
  'KUBEADM_ARGS|containerRuntimeEndpoint|kubelet.env|--etcd-cafile|--secure-port|advertise-address.endpoint|--listen-peer-urls|Written by konverge';

export function observationProbe(etcdDataDir: string): Probe<Observation> {
  const etcdData = `${etcdDataDir}/member`;
  const markers = [managedMarker, memberMarker, runtimeReceipt];
  const paths = [kubeletConf, kubeletFlags, etcdData, ...markers, ...controlPlaneFiles, ...otherInstallers.keys()];
  return {
    script: named(
      'observation',
      sh`for path in ${paths}; do [ ! -e "$path" ] || echo "path $path"; done
${printUnfinished}
[ -e ${kubeletConf} ] || ! ${hasJoined} || echo 'lost-kubeconfig yes'
[ ! -e ${changeMarker} ] || echo "change $(cat ${changeMarker})"
echo 'begin line'; grep -shE -e ${searchedWords} ${searchedFiles}; echo end
${printKubeletCertificate}
exit 0`,
    ),
    parse(out) {
      const report = parseReport(out.toString('utf8'));
      const found = {
        unfinished: parseUnfinished(report),
        paths: new Set(report('path')),
        text: report('line').join('\n'),
      };
      const foreign = describeForeignNode(found);
      const isJoined = found.paths.has(kubeletConf) && !isUnfinished(found) && foreign === undefined;
      return {
        unfinished: found.unfinished,
        change: report('change')[0],
        foreign,
        node: isJoined ? { name: readNodeName(report('cert').join('\n')), ...describeNode(found) } : undefined,
        ...(reports(report, 'lost-kubeconfig') && { hasLostKubeconfig: true }),
        member: found.paths.has(etcdData) ? describeMember(found) : undefined,
      };
    },
  };
}

/** The paths that exist, and the matching lines of the searched files. */
interface Found extends Pick<Observation, 'unfinished'> {
  readonly paths: ReadonlySet<string>;
  readonly text: string;
}

const isUnfinished = ({ unfinished }: Found): boolean => unfinished.includes('init') || unfinished.includes('reset');

const readFlag = ({ text }: Found, name: string): string | undefined =>
  new RegExp(`--${name}=([^\\s"']+)`).exec(text)?.[1];

/**
 * No release has marked its nodes. But each has installed the runtime or the packages, and has set node-ip, which a
 * plain `kubeadm join` does not. A node that has lost its flags is damaged, not foreign.
 */
function describeForeignNode(found: Found): string | undefined {
  const { paths, text } = found;
  if (paths.has(managedMarker) || isUnfinished(found)) return undefined;
  if (!paths.has(kubeletConf)) {
    const [path, installer] = [...otherInstallers].find(([file]) => paths.has(file)) ?? [];
    return installer && `${installer} (it has ${path})`;
  }
  if (text.includes('/etc/kubernetes/kubelet.env')) return `Kubespray (${kubeletUnit} reads kubelet.env)`;
  const isInstalled = paths.has(runtimeReceipt) || text.includes('Written by konverge');
  const hasNodeIp = readFlag(found, 'node-ip') !== undefined || !paths.has(kubeletFlags);
  if (isInstalled && hasNodeIp) return undefined;
  const socket =
    readFlag(found, 'container-runtime-endpoint') ?? /containerRuntimeEndpoint: *"?([^\s"]+)/.exec(text)?.[1];
  const runtime =
    socket === undefined || socket.replace('/var/run/', '/run/') === criSocket ? '' : ` with the runtime at ${socket}`;
  const evidence = isInstalled
    ? 'its kubelet has no --node-ip'
    : 'konverge installed neither its runtime nor its packages';
  return `kubeadm${runtime} (${evidence})`;
}

function describeNode(found: Found): Omit<JoinedNode, 'name'> {
  const etcdCa = readFlag(found, 'etcd-cafile');
  return {
    isControlPlane: controlPlaneFiles.some((path) => found.paths.has(path)),
    addresses: readFlag(found, 'node-ip')?.split(',') ?? [],
    etcd: etcdCa === undefined ? undefined : etcdCa === '/etc/kubernetes/pki/etcd/ca.crt' ? 'stacked' : 'external',
    apiPort: readApiPort(found),
  };
}

/** If the flag and kubeadm's annotation disagree, the manifest was edited, and the vars may be right. */
function readApiPort(found: Found): number | undefined {
  const annotated = /advertise-address\.endpoint: \S+:(\d+)/.exec(found.text)?.[1];
  return annotated !== undefined && annotated === readFlag(found, 'secure-port') ? Number(annotated) : undefined;
}

const describeMember = (found: Found): Observation['member'] =>
  found.paths.has(memberMarker)
    ? { address: /^https:\/\/([\d.]+):/.exec(readFlag(found, 'listen-peer-urls') ?? '')?.[1] }
    : 'foreign';
