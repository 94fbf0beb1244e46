import type { EndpointMode } from '../../../kube/kubeadm/settings.ts';
import { getAtPath, revealAll } from '../../../lib/internal.ts';
import { resolveMirror } from '../../artifacts/mirrors.ts';
import { getEndpoint } from '../../endpoint/index.ts';
import { usesKubeProxy } from '../../network/kube-proxy.ts';
import type { ClusterVars } from '../../schema/index.ts';
import { pluginName } from '../../schema/plugin-name.ts';
import { type DefaultedVersion, isDefaultVersion } from '../../schema/versions.ts';
import { error, type Finding, note } from '../findings.ts';
import {
  allHosts,
  controlPlanes,
  etcdAndControlPlanes,
  etcdMembers,
  firstHost,
  haproxyHosts,
  nodes,
  otherHosts,
  type Scope,
} from './scopes.ts';

type Condition = (vars: ClusterVars) => Finding | undefined;

/** Where and when a var has an effect. */
export interface Effect {
  readonly scope: Scope;
  /** Returns the reason why the var is ignored with these vars. */
  readonly unused?: Condition;
  /** Returns the consequence if the hosts in the scope disagree. Without it, each host may have its own value. */
  readonly ifDifferent?: Condition;
  /** Returns the value as a whole, or undefined if it is not set. Default: each key that differs from the schema's default. */
  readonly read?: (vars: ClusterVars) => string | undefined;
}

const section = (prefix: string, keys: string, effect: Effect): Readonly<Record<string, Effect>> =>
  Object.fromEntries(keys.split(/\s+/).map((key) => [prefix === '' ? key : `${prefix}.${key}`, effect]));

const unless =
  (isUsed: (vars: ClusterVars) => boolean, when: string, fix: string): Condition =>
  (vars) =>
    isUsed(vars) ? undefined : note(`has no effect ${when}`, fix);

const isExternal = ({ cluster }: ClusterVars): boolean => cluster.etcd === 'external';
const externalOnly = (fix: string): Condition => unless(isExternal, 'with a stacked etcd', fix);
const etcdFlag = (flag: string): Effect => ({
  scope: etcdMembers,
  unused: externalOnly(`set kubeadm.etcdExtraArgs.${flag} instead`),
});
const withPlugin = (name: string): Condition =>
  unless((vars) => pluginName(vars) === name, `unless network.plugin is ${name}`, 'remove it');
const withTool = (name: 'nerdctl' | 'buildkit'): Condition =>
  unless((vars) => vars[name].enabled, `while ${name} is disabled`, `remove it, or set ${name}.enabled: true`);
const withEndpoint = (modes: readonly EndpointMode[], when: string): Condition =>
  unless(({ cluster }) => modes.includes(getEndpoint(cluster).mode), when, 'remove it');
const withVip: Effect = { scope: controlPlanes, unused: withEndpoint(['virtual-ip'], 'without cluster.endpoint.vip') };
const withTypha = unless(({ calico }) => calico.variant === 'typha', 'with calico.variant: plain', 'remove it');

const setOnce = 'set it once, in all.yaml or control-plane.yaml';
const differs =
  (consequence: string, report = note): Condition =>
  () =>
    report(consequence, setOnce);

const anywhere: Effect = { scope: allHosts };
const perNode: Effect = { scope: nodes };
const perControlPlane: Effect = { scope: controlPlanes };
const clusterWide: Effect = {
  scope: controlPlanes,
  ifDifferent: differs('the cluster has one value, which comes from the first healthy control-plane node'),
};
const staticPod: Effect = {
  scope: controlPlanes,
  ifDifferent: differs('a join and an upgrade use the value of the first control-plane node, until site restores it'),
};
const calico: Effect = { ...clusterWide, unused: withPlugin('calico') };

const pluginSection = (plugin: string, key: keyof ClusterVars['network']): Effect => ({
  ...clusterWide,
  unused: withPlugin(plugin),
  read: ({ network }) => JSON.stringify(network[key]),
});

const sameOnControlPlanes: Effect = {
  scope: controlPlanes,
  ifDifferent: differs('all control-plane nodes must have the same value', error),
};

/** Vars below `prefix` that are compared as a whole. */
const wholeVars = (prefix: string, keys: string, effect: Effect): Readonly<Record<string, Effect>> =>
  Object.fromEntries(
    keys.split(' ').map((key) => {
      const read = (vars: ClusterVars): string | undefined => JSON.stringify(revealAll(getAtPath(vars, [prefix, key])));
      return [`${prefix}.${key}`, { ...effect, read }];
    }),
  );

const version = (name: DefaultedVersion, effect: Effect): Readonly<Record<string, Effect>> => ({
  [`versions.${name}`]: {
    ...effect,
    read: ({ versions }) => (isDefaultVersion(versions, name) ? undefined : versions[name]),
  },
});

/** The effect of every var, by its dotted path. A test fails if a var of the schema is missing. */
export const effects: Readonly<Record<string, Effect>> = {
  // checkSameCluster refuses differences in this section.
  ...section('cluster', 'name nodeNetwork podSubnet serviceSubnet dnsDomain certSANs apiPort etcd', anywhere),
  ...section('cluster.endpoint', 'vip host port name', anywhere),

  'versions.kubernetes': {
    scope: nodes,
    read: ({ versions }) => versions.kubernetes,
    ifDifferent: () => note('verify expects one version on all nodes', 'set it only in all.yaml'),
  },
  'versions.pause': perNode,
  ...section('', 'versions.helm helm.enabled', perControlPlane),
  ...version('containerd', perNode),
  ...version('runc', perNode),
  ...version('cniPlugins', perNode),
  ...version('crictl', perNode),
  ...version('nerdctl', { scope: nodes, unused: withTool('nerdctl') }),
  ...version('buildkit', { scope: nodes, unused: withTool('buildkit') }),
  ...version('calico', calico),
  ...version('etcd', {
    scope: etcdAndControlPlanes,
    unused: externalOnly('remove it; kubeadm selects the version, unless kubeadm.etcdImage.imageTag is set'),
  }),

  mirror: {
    scope: allHosts,
    read: (vars) => `${resolveMirror(vars).imageRepository} ${resolveMirror(vars).calicoImages}`,
    ifDifferent: () =>
      note(
        "all nodes run kube-proxy and Calico from the control plane's image repositories",
        'use the same repositories on all hosts',
      ),
  },
  ...section('bundle', 'images skipImages', anywhere),
  ...section('', 'kubernetesKeyUrl checksums trustedCAs nonClusterHosts timezone kernelModules sysctl', anywhere),
  ...section('', 'networkManager firewall selinux packages.extra preflight.clockSkew preflight.ignore', anywhere),
  authorities: {
    scope: allHosts,
    unused: unless(({ trustedCAs }) => trustedCAs === undefined, 'when trustedCAs is set', 'move it to trustedCAs'),
  },
  ...section('proxy', 'http https except', anywhere),
  ...section('chrony', 'servers pools allow waitForSync', anywhere),
  ...section('preflight.minimum', 'cpus memory disk', perControlPlane),
  ...section('preflight.workerMinimum', 'cpus memory disk', { scope: otherHosts }),
  'firewalld.extra': {
    scope: allHosts,
    unused: unless(({ firewall }) => firewall === 'rules', 'with firewall: off', 'remove it, or set firewall: rules'),
  },

  'etcd.dataDir': {
    scope: etcdMembers,
    ifDifferent: (vars) =>
      isExternal(vars) ? undefined : error('kubeadm uses one directory for all members', setOnce),
  },
  'etcd.heartbeatInterval': etcdFlag('heartbeat-interval'),
  'etcd.electionTimeout': etcdFlag('election-timeout'),
  'etcd.quota': etcdFlag('quota-backend-bytes'),
  'etcd.snapshotCount': etcdFlag('snapshot-count'),
  'etcd.extraArgs': { scope: etcdMembers, unused: externalOnly('move it to kubeadm.etcdExtraArgs') },
  'etcd.certificateDays': {
    scope: etcdAndControlPlanes,
    unused: externalOnly('remove it; kubeadm issues certificates for a year'),
  },
  'etcd.assumeNoCluster': { scope: etcdMembers, unused: externalOnly('set kubeadm.assumeNoCluster instead') },

  ...section('containerd', 'registries logins root restrictOomScoreAdj openFiles extra', perNode),
  ...section('', 'crictl.timeout cniPlugins.plugins images.extra nerdctl.enabled buildkit.enabled', perNode),
  'nerdctl.namespace': { scope: nodes, unused: withTool('nerdctl') },
  'buildkit.namespace': { scope: nodes, unused: withTool('buildkit') },

  // checkFailover compares virtualRouterId, weight and priority.
  ...section('keepalived', 'interface virtualRouterId weight priority interval fall rise', withVip),
  'keepalived.authPass': { ...withVip, ifDifferent: differs('both would claim the VIP', error) },
  'keepalived.unicast': { ...withVip, ifDifferent: differs('both can claim the VIP') },
  ...section('haproxy', 'livenessPort maxConnections connectTimeout idleTimeout fall rise', {
    scope: haproxyHosts,
    unused: withEndpoint(['virtual-ip', 'node-local'], 'with an external load balancer'),
  }),
  'haproxy.interval': withVip,
  'haproxy.nodeLocalInterval': {
    scope: nodes,
    unused: withEndpoint(['node-local'], 'with cluster.endpoint.vip or host'),
  },

  ...section('kubeadm', 'kubelet kubeletExtraArgs ignorePreflightErrors timeout', perNode),
  ...section('kubeadm', 'taintControlPlanes assumeNoCluster', perControlPlane),
  ...section('kubeadm', 'coreDnsImage.imageRepository coreDnsImage.imageTag', clusterWide),
  'kubeadm.kubeProxy': { ...clusterWide, unused: unless(usesKubeProxy, 'with network.kubeProxy: false', 'remove it') },
  ...section('coredns', 'upstreams stubDomains', clusterWide),
  ...section(
    'coredns.forward',
    'policy preferUdp forceTcp maxConcurrent maxFails healthCheck expire tlsServername',
    clusterWide,
  ),
  ...section('kubeadm', 'apiServerExtraArgs controllerManagerExtraArgs schedulerExtraArgs', staticPod),
  ...section('kubeadm', 'apiServerExtraVolumes controllerManagerExtraVolumes schedulerExtraVolumes', staticPod),
  ...section('kubeadm', 'etcdExtraArgs etcdImage.imageRepository etcdImage.imageTag', {
    ...staticPod,
    unused: unless((vars) => !isExternal(vars), 'with an external etcd', 'set versions.etcd and the etcd vars instead'),
  }),
  ...wholeVars('componentFiles', 'apiServer controllerManager scheduler', sameOnControlPlanes),
  ...wholeVars('componentFiles', 'etcd', {
    ...sameOnControlPlanes,
    unused: unless((vars) => !isExternal(vars), 'with an external etcd', 'remove it'),
  }),
  ...wholeVars('componentFiles', 'kubelet', perNode),
  ...wholeVars('security', 'encryption audit podSecurity oidc', sameOnControlPlanes),
  'security.profile': { scope: nodes, ifDifferent: () => note('only some nodes are hardened', 'set it in all.yaml') },
  'security.cisExceptions': anywhere,
  ...section('node', 'labels annotations taints', perNode),
  'kubeconfig.users': perControlPlane,

  'network.plugin': clusterWide,
  'network.kubeProxy': { scope: controlPlanes, ifDifferent: differs('kube-proxy runs on all nodes or on none', error) },
  'network.manifest': pluginSection('manifest', 'manifest'),
  'network.cilium': pluginSection('cilium', 'cilium'),
  'network.flannel': pluginSection('flannel', 'flannel'),
  'network.kubeRouter': pluginSection('kube-router', 'kubeRouter'),
  'network.chart': pluginSection('chart', 'chart'),
  'calico.enabled': clusterWide,
  ...section('calico', 'variant encapsulation mode mtu autodetection nftables', calico),
  'calico.typhaReplicas': { ...calico, unused: (vars) => withPlugin('calico')(vars) ?? withTypha(vars) },
  'calico.timeout': { scope: controlPlanes, unused: withPlugin('calico') },

  addons: clusterWide,

  upgradePath: { scope: controlPlanes, ifDifferent: differs('upgrade uses the value of the first control-plane node') },
  ...section('drain', 'seconds deleteUnmanagedPods evenAlone', perNode),
  ...section('drain', 'batch batchLabel', {
    scope: otherHosts,
    ifDifferent: () => error('all workers must have the same value', 'set it once, in all.yaml or workers.yaml'),
  }),
  ...section('patch', 'exclude reboot rebootOnce rebootSeconds allowQuorumLoss', anywhere),
  'certificates.days': { scope: etcdAndControlPlanes },
  ...section('certificates', 'validityDays caValidityDays', clusterWide),
  'certificates.schedule': perControlPlane,
  ...section('verify', 'seconds standaloneSeconds', perNode),
  ...section('verify', 'stableSeconds dataPlane', clusterWide),
  'verify.certificateDays': perControlPlane,
  ...section('backup', 'directory recipients', clusterWide),
  ...section('backup', 'schedule keep', perControlPlane),
  ...section('status', 'certificateDays backupHours clockMs', anywhere),
  'status.etcdFull': { scope: etcdMembers },
  ...section('status', 'etcdLag restartMinutes', { scope: firstHost }),
};
