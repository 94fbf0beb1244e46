import { staticPodManifestPath } from '../../kube/control-plane/static-pod.ts';
import { compareMembers, listDivergence } from '../../kube/etcd/comparison.ts';
import { etcdUnit, memberMarker } from '../../kube/etcd/external/paths.ts';
import { quorumSize } from '../../kube/etcd/members.ts';
import { parseReport } from '../../kube/host/report.ts';
import { changeMarker, controlPlaneManifests, criSocket, kubeletConf, managedMarker } from '../../kube/paths.ts';
import { type CommandClass, listBlocking, parseUnfinished, printUnfinished } from '../../kube/unfinished.ts';
import { type Diagnostic, type Guard, type Probe, sh } from '../../lib/index.ts';
import { familyOf, named, problemIf } from '../../lib/internal.ts';
import {
  checkRegisteredName,
  distributionUnits,
  printKubeletCertificate,
  readNodeName,
} from '../../roles/preflight/internal.ts';
import {
  type ClusterHost,
  isClusterHost,
  isControlPlane,
  isEtcdMember,
  isWorker,
  usesExternalEtcd,
} from '../core/topology.ts';
import type { ClusterVars } from '../vars.ts';
import { observeEtcd } from './etcd.ts';
import { networkingGuard } from './kubeadm/networking-guard.ts';

// Reads from a host's files who made it a node, and as what. It needs no API server.

/** A node that konverge has joined to a cluster. */
interface JoinedNode {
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

// Compares what a host is with what the inventory says.

const isExternalMember = (host: ClusterHost): boolean => usesExternalEtcd(host) && isEtcdMember(host);

/** Finds a node or an etcd member that konverge did not create. */
function checkOwnership(host: ClusterHost, { unfinished, foreign, node, member }: Observation): readonly Diagnostic[] {
  if (unfinished.includes('adopt')) return [];
  const fix =
    'to take over a cluster of kubeadm or Kubespray, run npx konverge adopt --check; otherwise take the host out of the inventory, or first remove it from its cluster with the tool that built it; see node_modules/konverge/docs/operations/ownership.md';
  if (foreign !== undefined) return [{ message: `the host is a node that was set up by ${foreign}`, fix }];
  return problemIf(member === 'foreign' && isExternalMember(host) && node?.etcd !== 'stacked', {
    message: `the host is an etcd member that konverge did not create (it has data in ${host.vars.etcd.dataDir})`,
    fix,
  });
}

/** Reads whether the host is foreign, or its adoption is unfinished. */
export function needsAdoptionProbe(host: ClusterHost): Probe<boolean> {
  const probe = observationProbe(host.vars.etcd.dataDir);
  const needsAdoption = (observation: Observation): boolean =>
    observation.unfinished.includes('adopt') || checkOwnership(host, observation).length > 0;
  return { script: probe.script, parse: (out) => needsAdoption(probe.parse(out)), assumed: false };
}

/** Finds the differences between the inventory and a node or an etcd member that no command can apply. */
function checkAgainstInventory(host: ClusterHost, { node, member }: Observation): readonly Diagnostic[] {
  const memberAddress = isExternalMember(host) && member !== 'foreign' ? member?.address : undefined;
  return [
    ...(node === undefined ? [] : checkNode(host, node)),
    ...problemIf(memberAddress !== undefined && memberAddress !== host.address, {
      message: `the etcd member has the address ${memberAddress}, but the inventory has ${host.address}`,
      fix: `restore the address ${memberAddress}; to move the member, replace it with a new host, as node_modules/konverge/roles/etcd/README.md describes`,
    }),
  ];
}

function checkNode(host: ClusterHost, node: JoinedNode): readonly Diagnostic[] {
  const { etcd, apiPort } = host.vars.cluster;
  return [
    ...checkRegisteredName(host.name, node.name),
    ...problemIf(!isControlPlane(host) && !isWorker(host), {
      message: `the host has joined as ${describeRole(node)}, but is in no group of nodes in the inventory`,
      fix: `put it back in ${groupOf(node)}; to remove it, mark it there with state: 'leaving' and run \`npx konverge remove\``,
    }),
    ...problemIf(node.etcd !== undefined && node.etcd !== etcd, {
      message: `the API server uses ${node.etcd} etcd, but cluster.etcd is ${etcd}`,
      fix: `set cluster.etcd: ${node.etcd}, because a cluster cannot change its etcd topology`,
    }),
    ...problemIf(node.apiPort !== undefined && node.apiPort !== apiPort, {
      message: `the API server listens on port ${node.apiPort}, but cluster.apiPort is ${apiPort}`,
      fix: `set cluster.apiPort: ${node.apiPort}, because the port is fixed when the cluster is created`,
    }),
  ];
}

const describeRole = (node: JoinedNode): string => (node.isControlPlane ? 'a control-plane node' : 'a worker');
const groupOf = (node: JoinedNode): string => (node.isControlPlane ? 'controlPlane' : 'workers');

export const hasOtherRole = (host: ClusterHost, node: JoinedNode): boolean =>
  node.isControlPlane ? isWorker(host) : isControlPlane(host);

export const hasOtherAddress = (host: ClusterHost, node: JoinedNode): boolean =>
  node.addresses.some((joined) => checkAddress(host, joined).length > 0);

/** Finds the differences that only `change-nodes` applies. */
function checkNoChange(host: ClusterHost, { node, change }: Observation): readonly Diagnostic[] {
  if (change !== undefined || node === undefined) return [];
  return [
    ...problemIf(hasOtherRole(host, node), {
      message: `the host has joined as ${describeRole(node)}, but is ${node.isControlPlane ? 'not ' : ''}in controlPlane in the inventory`,
      fix: `put it back in ${groupOf(node)}, or change its role with npx konverge change-nodes`,
    }),
    ...node.addresses.flatMap((joined) => checkAddress(host, joined)),
  ];
}

const checkFinished =
  (command: CommandClass): Check =>
  ({ name }, { unfinished }) =>
    listBlocking(unfinished, command).map(({ title, fix }) => ({
      message: `${title} has not finished`,
      fix: fix(name),
    }));

/** Preflight reports a change of the IP families. */
function checkAddress(host: ClusterHost, joined: string): readonly Diagnostic[] {
  const field = familyOf(joined) === 'IPv4' ? 'address' : 'ipv6Address';
  const current = host[field];
  const source =
    host.dnsName === undefined ? `its ${field} in the inventory is` : `${host.dnsName} now has the address`;
  const restore = host.dnsName === undefined ? '' : 'correct the DNS record, or ';
  return problemIf(current !== undefined && normalize(current) !== normalize(joined), {
    message: `the host has joined as ${joined}, but ${source} ${current}`,
    fix: `${restore}set ${field}: '${joined}' if the machine still has it; otherwise run npx konverge change-nodes`,
  });
}

/** An IPv6 address has several spellings. */
const normalize = (address: string): string =>
  familyOf(address) === 'IPv6' ? new URL(`http://[${address}]`).hostname : address;

type Check = (host: ClusterHost, observation: Observation) => readonly Diagnostic[];

const createGuard = (includes: (host: ClusterHost) => boolean, checks: readonly Check[]): Guard<ClusterVars> => ({
  async check({ hosts, read }) {
    const problems = hosts.filter(includes).map(async (host) => {
      const observation = await read(host.name, observationProbe(host.vars.etcd.dataDir));
      const found = observation === undefined ? [] : checks.flatMap((check) => check(host, observation));
      return found.map((problem) => ({ ...problem, host: host.name }));
    });
    return (await Promise.all(problems)).flat();
  },
});

/** Refuses a run if a host belongs to a cluster that konverge did not build. For commands that repair or destroy. */
export const ownershipGuard: Guard<ClusterVars> = createGuard(isClusterHost, [checkFinished('repair'), checkOwnership]);

const allOf = (...guards: readonly Guard<ClusterVars>[]): Guard<ClusterVars> => ({
  check: async (context) => (await Promise.all(guards.map((guard) => guard.check(context)))).flat(),
});

const divergenceGuard: Guard<ClusterVars> = {
  check: async ({ hosts, read }) =>
    hosts.filter(isEtcdMember).length < 2 ? [] : listDivergence(await observeEtcd(hosts, read)),
};

/** A restore does not stop leaving members. If they have a quorum of their own, there would be two clusters. */
const leavingQuorumGuard: Guard<ClusterVars> = {
  async check({ hosts, read }) {
    const members = hosts.filter(isEtcdMember);
    const leaving = members.filter(({ state }) => state === 'leaving').map(({ name }) => name);
    const staying = members.find(({ state }) => state !== 'leaving');
    if (staying === undefined || leaving.length < quorumSize(members.length)) return [];
    const comparison = await compareMembers(members, usesExternalEtcd(staying), read);
    const working = comparison.members.filter(({ name, hasLeader }) => hasLeader && leaving.includes(name));
    if (working.length < quorumSize(members.length)) return [];
    const names = working.map(({ name }) => name).join(', ');
    const message = `etcd still has a quorum on the leaving hosts ${names}, so a restore would create a second cluster`;
    return [{ host: staying.name, message, fix: `delete state: 'leaving' from ${names}, and run npx konverge status` }];
  },
};

/** `ownershipGuard` for the restore of a backup. It also refuses while the members that it leaves out have a quorum. */
export const restoreGuard: Guard<ClusterVars> = allOf(ownershipGuard, leavingQuorumGuard);

/**
 * Also refuses a run if the inventory contradicts a joined node, or etcd has diverged. Leaving hosts are exempt, because
 * `remove` is the fix.
 */
const inventoryGuard = (command: CommandClass, ...checks: readonly Check[]): Guard<ClusterVars> =>
  allOf(
    createGuard(
      (host) => isClusterHost(host) && host.state !== 'leaving',
      [checkFinished(command), checkOwnership, checkAgainstInventory, ...checks],
    ),
    divergenceGuard,
  );

/** Refuses a foreign host, an inventory that contradicts a joined node, diverged etcd members, and an operation that must finish first. */
export const clusterGuard: Guard<ClusterVars> = allOf(inventoryGuard('configuration', checkNoChange), networkingGuard);

/** `clusterGuard` for the renewal of certificates, which an unfinished restore may need. */
export const renewalGuard: Guard<ClusterVars> = inventoryGuard('renew', checkNoChange);

/** `clusterGuard` for commands that may run during a rotation, because they write no certificate and no static pod. */
export const maintenanceGuard: Guard<ClusterVars> = inventoryGuard('maintenance', checkNoChange);

/** `clusterGuard` for `change-nodes`. */
export const changeGuard: Guard<ClusterVars> = inventoryGuard('change-nodes');
