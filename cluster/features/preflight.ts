import { getRequiredMtu } from '../../kube/calico/network.ts';
import { componentFilesRoot } from '../../kube/kubeadm/component-files.ts';
import { formatEndpoint } from '../../kube/kubeadm/settings.ts';
import { parseQuantity } from '../../kube/quantity.ts';
import type { Problem, Step } from '../../lib/index.ts';
import { getAtPath, omitUndefined } from '../../lib/internal.ts';
import {
  conflictingPackages as containerdConflicts,
  containerdRoot,
  readToml,
} from '../../roles/containerd/internal.ts';
import { networkPreflight } from '../../roles/network-preflight/index.ts';
import { releasePreflight } from '../../roles/release-preflight/index.ts';
import { conflictingPackages as runcConflicts } from '../../roles/runc/internal.ts';
import { verifyPreflight } from '../../roles/verify/internal.ts';
import { anywhere, type Feature, onEachHost, otherHosts, perControlPlane } from '../core/feature.ts';
import { getKubeletSettings, type KubeletSettings } from '../core/kubelet-settings.ts';
import { at, note } from '../core/problems.ts';
import { usesKubeProxy } from '../core/settings.ts';
import { artifactSources, checksumKey, listArtifacts } from '../core/sources.ts';
import {
  type ClusterHost,
  type ClusterMembers,
  isControlPlane,
  isEtcdMember,
  isNode,
  isWorker,
  usesDualStack,
} from '../core/topology.ts';
import { isMap, parseBoolean, toText } from '../core/values.ts';
import type { ClusterVars } from '../vars.ts';
import { listBackupDefects } from './downloads.ts';
import { buildEndpointVars } from './endpoint/modes.ts';
import { getEndpoint } from './endpoint/schema.ts';
import { listHostPorts } from './firewall/ports.ts';
import { getRequiredSysctls, getRequirements } from './host/requirements.ts';
import { getShutdownSeconds } from './kubeadm/shutdown.ts';
import { getPluginNeeds, networkPreflightSteps } from './network/schema.ts';
import { buildRepositoryVars } from './proxy.ts';
import { releaseNotesStep } from './release-notes.ts';
import { getAuditLogSpace } from './security/audit.ts';
import { effectiveKubeadm } from './security/components.ts';
import { podSecurityStep } from './security/index.ts';
import { getSecuritySetting } from './security/schema.ts';

const selectsOtherSnapshotter = (table: unknown): boolean =>
  Object.entries(isMap(table) ? table : {}).some(([key, value]) =>
    key === 'snapshotter' && typeof value === 'string'
      ? !['', 'overlayfs'].includes(value)
      : selectsOtherSnapshotter(value),
  );

/** Returns undefined if the kubelet reserves nothing. An eviction threshold in percent is not counted. */
function getReservations({ get }: KubeletSettings): { cpuList: string; cpus: number; memory: number } | undefined {
  const amount = (field: string, key: string): number => parseQuantity(getAtPath(get(field), [key])) ?? 0;
  const total = (key: string): number => amount('kubeReserved', key) + amount('systemReserved', key);
  const cpuList = toText(get('reservedSystemCPUs') ?? '');
  const cpus = total('cpu');
  const memory = Math.floor((total('memory') + amount('evictionHard', 'memory.available')) / 2 ** 20);
  return cpuList === '' && cpus + memory === 0 ? undefined : { cpuList, cpus, memory };
}

const defaultEvictionHard = { 'nodefs.available': '10%', 'imagefs.available': '15%' };

/** A node has the cluster's kubelet configuration, patched with its own fields. A flag replaces the whole field. */
export function listEvictionThresholds({ vars }: ClusterHost, controlPlane: ClusterHost, kubelet: KubeletSettings) {
  const get = (field: string): unknown => {
    const [shared, own] = [controlPlane.vars.kubeadm.kubelet[field], kubelet.get(field)];
    const isFlag = kubelet.pathOf(field).includes('kubeletExtraArgs');
    return isMap(shared) && isMap(own) && !isFlag ? { ...shared, ...own } : (own ?? shared);
  };
  // Any evictionHard turns off the defaults of the signals that it omits, unless they are merged.
  const hasDefaults = !isMap(get('evictionHard')) || parseBoolean(get('mergeDefaultEvictionSettings')) === true;
  const defaults = { evictionHard: hasDefaults ? defaultEvictionHard : {} };
  const paths = { 'nodefs.available': '/var/lib/kubelet', 'imagefs.available': containerdRoot(vars.containerd) };
  return ['evictionHard', 'evictionSoft'].flatMap((field) =>
    Object.entries(paths).flatMap(([signal, path]) => {
      const value = getAtPath(get(field), [signal]) ?? getAtPath(defaults, [field, signal]);
      return value === undefined ? [] : [{ field, signal, value: toText(value), path }];
    }),
  );
}

/** Returns the settings that preflight checks a new host against. `controlPlane` is the first control-plane node. */
export function buildPreflightRequirements(host: ClusterHost, controlPlane: ClusterHost = host) {
  const { vars } = host;
  const asText = (value: unknown): string | undefined => value?.toString();
  const kubelet = getKubeletSettings(effectiveKubeadm(vars));
  const resolvConf = asText(kubelet.get('resolvConf'));
  const cluster = controlPlane.vars;
  const hasCalico = cluster.network.plugin === 'calico';
  const needs = getPluginNeeds(cluster);
  const undecided = (['firewall', 'selinux'] as const).filter((name) => vars[name] === undefined);
  return {
    containerd: vars.versions.containerd,
    containerdRoot: containerdRoot(vars.containerd),
    overlayfs: !selectsOtherSnapshotter(readToml(vars.containerd.extra)),
    conflictingPackages: [...new Set([...containerdConflicts, ...runcConflicts])],
    calico: hasCalico ? cluster.versions.calico : undefined,
    modules: [...getRequirements(host, controlPlane).modules],
    tunnelModule: hasCalico ? cluster.calico.encapsulation : needs.tunnelModule,
    ...omitUndefined({ pluginKernel: needs.kernel, cniConfig: needs.cniConfig }),
    ...((cluster.coredns?.upstreams.length ?? 0) > 0 && { hasDnsUpstreams: true }),
    minimumMtu: hasCalico ? getRequiredMtu({ ...cluster.calico, podSubnet: vars.cluster.podSubnet }) : undefined,
    ...(cluster.calico.autodetection !== 'kubernetes-internal-ip' && { mayUseOtherInterface: true }),
    ...(isNode(host) && { sysctls: getRequiredSysctls(host, controlPlane) }),
    kubeProxyMode: usesKubeProxy(cluster) ? asText(cluster.kubeadm.kubeProxy['mode']) : 'none',
    // A new host does not have a file of `componentFiles` yet.
    resolvConf: resolvConf?.startsWith(`${componentFilesRoot}/`) === true ? '' : resolvConf,
    failCgroupV1: parseBoolean(kubelet.get('failCgroupV1')),
    ...omitUndefined({ shutdownSeconds: getShutdownSeconds(host, controlPlane) }),
    etcdDataDir: isEtcdMember(host) ? vars.etcd.dataDir : undefined,
    stackedEtcd: vars.cluster.etcd !== 'external',
    ...(isControlPlane(host) && omitUndefined({ auditLog: getAuditLogSpace(getSecuritySetting(vars, 'audit')) })),
    ...(isNode(host) && omitUndefined({ reserved: getReservations(kubelet) })),
    ...(isNode(host) && { eviction: listEvictionThresholds(host, controlPlane, kubelet) }),
    ...(vars.firewall !== 'unmanaged' && { managesFirewall: true }),
    ...(undecided.length > 0 && { undecided }),
    publicPorts: vars.firewall === 'rules' ? vars.firewalld.extra : undefined,
    ignorePreflightErrors: vars.kubeadm.ignorePreflightErrors,
  };
}

/** Lists the artifacts that a host needs but that have no checksum for `arch`. Workers do not need the etcd binaries. */
function listUnavailableArtifacts(host: ClusterHost, arch: 'amd64' | 'arm64'): string[] {
  return listArtifacts(host.vars)
    .filter((name) => (name === 'etcd' ? !isWorker(host) : isNode(host)))
    .filter((name) => artifactSources(name, host.vars)[arch] === undefined)
    .map((name) => checksumKey(name, host.vars));
}

export const preflightRoleVars = ({ first }: ClusterMembers) => ({
  preflight: (host: ClusterHost) => ({
    ...host.vars.preflight,
    controlPlane: host.groups.includes('controlPlane'),
    node: isNode(host),
    ports: [...listHostPorts(host, first)],
    version: host.vars.versions.kubernetes,
    unknown: { amd64: listUnavailableArtifacts(host, 'amd64'), arm64: listUnavailableArtifacts(host, 'arm64') },
    podSubnet: host.vars.cluster.podSubnet,
    serviceSubnet: host.vars.cluster.serviceSubnet,
    vip: getEndpoint(host.vars.cluster).vip ?? '',
    endpoint: formatEndpoint(buildEndpointVars(host.vars)),
    vipInterface: host.vars.keepalived.interface,
    ...(isNode(host) && { repository: buildRepositoryVars(host.vars) }),
    requirements: buildPreflightRequirements(host, first),
  }),
});

/** The checks that compare the vars with the running cluster. Run them on all nodes with `anyErrorsFatal`. */
export const clusterPreflightSteps: readonly Step<ClusterVars>[] = [
  networkPreflight
    .for(({ vars: { cluster } }: ClusterHost) => ({
      podSubnet: cluster.podSubnet,
      serviceSubnet: cluster.serviceSubnet,
    }))
    .when((host) => usesDualStack(host) || host.dnsName !== undefined)
    .tagged('preflight'),
  releasePreflight
    .for(({ vars }: ClusterHost) => ({ excluded: [...listBackupDefects(vars)], apiPort: vars.cluster.apiPort }))
    .when((host) => isControlPlane(host) && listBackupDefects(host.vars).length > 0),
  podSecurityStep,
  verifyPreflight.for(({ vars }: ClusterHost) => ({ apiPort: vars.cluster.apiPort })).when(isControlPlane),
  // A worker checks for itself if its firewall could close the ports in use, because --limit may exclude the others.
  ...networkPreflightSteps.map((step) =>
    step.when((host: ClusterHost) => isControlPlane(host) || host.vars.firewall === 'rules').tagged('firewalld'),
  ),
  releaseNotesStep,
];

function checkClockSkew({ preflight }: ClusterVars): readonly Problem[] {
  const message = 'certificates and tokens can be rejected with this much clock skew';
  return at(
    ['preflight', 'clockSkew'],
    preflight.clockSkew > 60 && note(message, 'remove it to use the default of 5 s'),
  );
}

export const preflightFeature: Feature = {
  effects: {
    preflight: anywhere,
    'preflight.minimum': perControlPlane,
    'preflight.workerMinimum': { scope: otherHosts },
  },
  checks: [onEachHost(checkClockSkew)],
};
