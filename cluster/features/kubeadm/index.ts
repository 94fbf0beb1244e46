import type { HostSet, HostView, Problem } from '../../../lib/index.ts';
import { omitUndefined } from '../../../lib/internal.ts';
import {
  clusterWide,
  controlPlanes,
  differs,
  type Effect,
  type Feature,
  onEachHost,
  perControlPlane,
  perNode,
  unless,
} from '../../core/feature.ts';
import { getKubeletSettings } from '../../core/kubelet-settings.ts';
import { dnsImageOnMirror, resolveMirror } from '../../core/mirrors.ts';
import { at, note } from '../../core/problems.ts';
import { asNote, each, imageTag, matching } from '../../core/rules.ts';
import {
  buildAdmissionVars,
  buildWorkloadVars,
  conntrackMax,
  findSysctl,
  undoDroppedVars,
  usesKubeProxy,
} from '../../core/settings.ts';
import { type ClusterHost, type ClusterMembers, externalEtcd, usesExternalEtcd } from '../../core/topology.ts';
import type { ClusterVars } from '../../vars.ts';
import { kubeProxyFields } from '../addons/entries.ts';
import {
  buildEndpointVars,
  getApiServerFlags,
  getIgnoredKubeadmChecks,
  listBalancerSans,
  shutdownDelayFlags,
} from '../endpoint/modes.ts';
import { getEndpoint } from '../endpoint/schema.ts';
import { getPluginNeeds, networkPlugin } from '../network/schema.ts';
import { registrationTaints } from '../nodes/index.ts';
import { buildRepositoryVars } from '../proxy.ts';
import { effectiveKubeadm, getComponentFiles } from '../security/components.ts';
import { getStaticPods } from '../static-pods/schema.ts';
import { checkComponents, checkPodCapacity } from './checks/index.ts';
import { checkReservedFlags } from './checks/reserved-flags.ts';
import { kubeletRoleVars } from './kubelet.ts';

/** Builds the vars that all kubeadm roles share. `etcd` is the inventory group of that name. */
export function buildKubeadmVars({ vars }: Pick<HostView<ClusterVars>, 'vars'>, etcd: HostSet<ClusterVars>) {
  const { cluster, versions } = vars;
  const kubeadm = effectiveKubeadm(vars);
  const external = externalEtcd(vars, etcd);
  return {
    ...buildEndpointVars(vars),
    version: versions.kubernetes,
    podSubnet: cluster.podSubnet,
    serviceSubnet: cluster.serviceSubnet,
    dnsDomain: cluster.dnsDomain,
    clusterName: cluster.name,
    imageRepository: resolveMirror(vars).imageRepository,
    certSANs: [...listBalancerSans(cluster), ...cluster.certSANs],
    apiServer: {
      extraArgs: { ...getApiServerFlags(cluster), ...getRenewalFlags(vars), ...kubeadm.apiServerExtraArgs },
      extraVolumes: kubeadm.apiServerExtraVolumes,
    },
    controllerManager: {
      extraArgs: kubeadm.controllerManagerExtraArgs,
      extraVolumes: kubeadm.controllerManagerExtraVolumes,
    },
    scheduler: { extraArgs: kubeadm.schedulerExtraArgs, extraVolumes: kubeadm.schedulerExtraVolumes },
    etcd: {
      dataDir: vars.etcd.dataDir,
      ...(external === undefined ? { extraArgs: kubeadm.etcdExtraArgs, image: kubeadm.etcdImage } : { external }),
    },
    ...omitUndefined({ files: getComponentFiles(vars) }),
    dns: dnsImageOnMirror(resolveMirror(vars), kubeadm.coreDnsImage),
    kubelet: kubeadm.kubelet,
    kubeProxy: buildKubeProxyConfig(vars),
    kubeletExtraArgs: kubeadm.kubeletExtraArgs,
    ignorePreflightErrors: [...new Set([...kubeadm.ignorePreflightErrors, ...getIgnoredKubeadmChecks(cluster)])],
    timeout: kubeadm.timeout,
    ...buildOptionalKubeadmVars(vars),
  };
}

/**
 * Builds the kube-proxy configuration. If `sysctl` sets nf_conntrack_max, kube-proxy must not manage it: it would set
 * 32768 per CPU at startup, and every run would change the value back.
 */
export function buildKubeProxyConfig(vars: ClusterVars): ClusterVars['kubeadm']['kubeProxy'] {
  const kubeProxy = kubeProxyFields(vars);
  if (findSysctl(vars, conntrackMax) === undefined) return kubeProxy;
  const { conntrack } = kubeProxy;
  const configured = typeof conntrack === 'object' && !Array.isArray(conntrack) ? conntrack : {};
  return { ...kubeProxy, conntrack: { maxPerCore: 0, min: 0, ...configured } };
}

/** The fields of the kubeadm roles' vars that most clusters leave unset. */
const buildOptionalKubeadmVars = (vars: ClusterVars) =>
  omitUndefined({
    pods: vars.kubeadm.pods,
    repairDrift: vars.kubeadm.repairDrift,
    staticPods: getStaticPods(vars),
    corednsResources: vars.coredns?.resources,
    corednsOnePerNode: vars.coredns?.onePerNode,
    skipKubeProxy: usesKubeProxy(vars) ? undefined : true,
    certificateValidityDays: vars.certificates.validityDays,
    caValidityDays: vars.certificates.caValidityDays,
  });

/** Whether a missing kube-proxy is installed even if konverge did not remove it. Other plugins may have replaced it unannounced. */
export const requiresKubeProxy = (vars: ClusterVars): boolean =>
  vars.network.kubeProxy ?? (networkPlugin(vars).name !== 'calico' && getPluginNeeds(vars).kubeProxy !== undefined);

/** The timer cannot drain the haproxy of another node, which needs some seconds to notice a stopped API server. */
const getRenewalFlags = ({ certificates, cluster }: ClusterVars): Readonly<Record<string, string>> =>
  (certificates.schedule ?? 'never') !== 'never' && getEndpoint(cluster).mode === 'virtual-ip'
    ? shutdownDelayFlags
    : {};

export const buildPackageVars = ({ vars }: ClusterHost) => ({
  version: vars.versions.kubernetes,
  ...buildRepositoryVars(vars),
});

export function kubeadmRoleVars({ etcd, nodes, hasWorkers }: ClusterMembers) {
  const { sharedKubelet, builders: kubelet } = kubeletRoleVars(nodes);
  const kubeadm = (host: ClusterHost) => ({
    ...buildKubeadmVars(host, etcd),
    ...registrationTaints(host, hasWorkers),
    sharedKubelet,
  });
  const withAuthorities = (host: ClusterHost) => ({
    ...kubeadm(host),
    ...omitUndefined({ authorities: host.vars.certificates.authorities }),
  });
  return {
    ...kubelet,
    kubePackages: buildPackageVars,
    kubeImages: (host: ClusterHost) => ({ ...kubeadm(host), ...host.vars.images }),
    kubeadmInit: (host: ClusterHost) => ({
      ...withAuthorities(host),
      assumeNoCluster: host.vars.kubeadm.assumeNoCluster,
    }),
    kubeadmJoin: kubeadm,
    controlPlaneConfig: (host: ClusterHost) => ({
      ...withAuthorities(host),
      ...(host.vars.security?.encryption === false && { decrypts: true }),
    }),
    kubeProxyConfig: ({ vars }: ClusterHost) => ({
      kubeProxy: buildKubeProxyConfig(vars),
      podSubnet: vars.cluster.podSubnet,
      ...omitUndefined({ repairDrift: vars.kubeadm.repairDrift }),
      ...(requiresKubeProxy(vars) && { required: true }),
      ...buildAdmissionVars(vars),
      apiPort: vars.cluster.apiPort,
    }),
    kubeadmLeave: (host: ClusterHost) => ({
      ...kubeadm(host),
      ...buildAdmissionVars(host.vars),
      ...buildWorkloadVars(host.vars),
    }),
    kubeadmReset: kubeadm,
    kubeconfig: ({ vars }: ClusterHost) => ({ ...vars.kubeconfig, ...undoDroppedVars(vars) }),
  };
}

/** Builds the vars that all roles which run kubeadm have. */
export type KubeadmBuilder = ReturnType<typeof kubeadmRoleVars>['kubeadmJoin'];

const staticPod: Effect = {
  scope: controlPlanes,
  ifDifferent: differs('a join and an upgrade use the value of the first control-plane node, until site restores it'),
};

const withStackedEtcd = unless(
  (vars) => !usesExternalEtcd({ vars }),
  'with an external etcd',
  'set versions.etcd and the etcd vars instead',
);

/** The names in kubeadm's `[ERROR Name]`, which it compares in lower case. */
const preflightCheck = new RegExp(
  `^(?:(?:Service|Port|DirAvailable|FileAvailable|FileContent|FileExisting)-\\S+|${`NumCPU Mem Swap SystemVerification CRI
    IsPrivilegedUser Hostname KubeletVersion KubernetesVersion ImagePull Firewalld HTTPProxy HTTPProxyCIDR
    ExternalEtcd\\w+ ContainerRuntimeVersion CreateJob ControlPlaneNodesReady StaticPodManifest CoreDNS\\w+`.replaceAll(
    /\s+/g,
    '|',
  )})$`,
  'i',
);

function checkReadOnlyPort({ kubeadm }: ClusterVars): readonly Problem[] {
  const message = 'the read-only port exposes the pods of the node without authentication';
  const fix = 'remove it; port 10250 serves the same data to authorized clients';
  const { get, pathOf } = getKubeletSettings(kubeadm);
  return at(pathOf('readOnlyPort'), Number(get('readOnlyPort')) > 0 && note(message, fix));
}

function checkNodeRestriction(vars: ClusterVars): readonly Problem[] {
  const flag = 'enable-admission-plugins';
  const isMissing =
    flag in vars.kubeadm.apiServerExtraArgs &&
    effectiveKubeadm(vars).apiServerExtraArgs[flag]?.split(',').includes('NodeRestriction') === false;
  const problem = note('without NodeRestriction a kubelet can modify other Nodes', 'add NodeRestriction to the list');
  return at(['kubeadm', 'apiServerExtraArgs', flag], isMissing && problem);
}

export const kubeadmFeature: Feature = {
  effects: {
    kubeadm: staticPod,
    ...each('kubeadm.kubelet kubeadm.kubeletExtraArgs kubeadm.ignorePreflightErrors kubeadm.timeout', perNode),
    ...each('kubeadm.taintControlPlanes kubeadm.assumeNoCluster kubeadm.pods kubeconfig', perControlPlane),
    'kubeadm.repairDrift': perNode,
    'kubeadm.coreDnsImage': clusterWide,
    'kubeadm.kubeProxy': {
      ...clusterWide,
      unused: unless(usesKubeProxy, 'with network.kubeProxy: false', 'remove it'),
    },
    ...each('kubeadm.etcdExtraArgs kubeadm.etcdImage', { ...staticPod, unused: withStackedEtcd }),
    'kubeadm.pods.etcd': { ...perControlPlane, unused: withStackedEtcd },
  },
  rules: {
    ...each('kubeadm.coreDnsImage.imageTag kubeadm.etcdImage.imageTag', (value: unknown) =>
      value === '' ? undefined : imageTag(value),
    ),
    'kubeadm.ignorePreflightErrors': asNote(
      matching(
        preflightCheck,
        'a check of kubeadm that konverge knows',
        'write the name in [ERROR Name], one per item',
      ),
    ),
  },
  checks: [checkReservedFlags, onEachHost(checkReadOnlyPort), onEachHost(checkNodeRestriction)],
  generalChecks: [checkComponents, checkPodCapacity],
};
