import { z } from 'zod';
import { builtInVars, newerVar } from '../../compat/redefined-vars.ts';
import { fields } from '../../lib/index.ts';
import { renamedVar } from '../../lib/internal.ts';
import { backupSettings } from '../../roles/backup/index.ts';
import { buildkitSettings } from '../../roles/buildkit/index.ts';
import { cniPluginsSettings } from '../../roles/cni-plugins/index.ts';
import { containerdSettings } from '../../roles/containerd/index.ts';
import { corednsSettings } from '../../roles/coredns/vars.ts';
import { crictlSettings } from '../../roles/crictl/index.ts';
import { etcdSettings } from '../../roles/etcd/index.ts';
import { firewalldSettings } from '../../roles/firewalld/index.ts';
import { firewallMode } from '../../roles/firewalld/vars.ts';
import { haproxySettings } from '../../roles/haproxy/index.ts';
import { helmSettings } from '../../roles/helm/index.ts';
import { keepalivedSettings } from '../../roles/keepalived/index.ts';
import { keepalivedPriority } from '../../roles/keepalived/vars.ts';
import { kubeImagesSettings } from '../../roles/kube-images/index.ts';
import { kubeconfigSettings } from '../../roles/kubeconfig/index.ts';
import { nerdctlSettings } from '../../roles/nerdctl/index.ts';
import { patchSettings } from '../../roles/os-patch/vars.ts';
import { packagesSettings } from '../../roles/package-repos/index.ts';
import { preflightSettings } from '../../roles/preflight/index.ts';
import { selinuxMode } from '../../roles/selinux/vars.ts';
import { kernelSettings } from '../../roles/sysctl/index.ts';
import { kernelModules, networkManager } from '../../roles/sysctl/vars.ts';
import { addons } from '../addons/schema.ts';
import { componentFiles } from '../security/component-files.ts';
import { effectiveKubeadm } from '../security/components.ts';
import type { SecurityVars } from '../security/contributions.ts';
import { security } from '../security/schema.ts';
import { statusSettings } from '../status/schema.ts';
import { bundle } from './bundle.ts';
import { certificates } from './certificates.ts';
import { chrony } from './chrony.ts';
import { cluster } from './cluster.ts';
import { drain } from './drain.ts';
import { extensible } from './extensible.ts';
import { kubeadm } from './kubeadm.ts';
import { checksums, kubernetesKeyUrl, mirror } from './mirror.ts';
import { network } from './network.ts';
import { node } from './node.ts';
import { type PluginChoice, pluginName } from './plugin-name.ts';
import { calico } from './plugins.ts';
import { proxy, trustedCAs } from './proxy.ts';
import { upgradePath } from './upgrade-path.ts';
import { verify } from './verify.ts';
import { versions } from './versions.ts';

/** The var holds this very array when it is not set, which tells the default from the same list in a vars file. */
const defaultKernelModules = kernelModules.parse(undefined);

/**
 * The schema of all cluster vars: the cluster-wide settings and the settings of each role. It validates group_vars,
 * hosts.ts and `-e`, and rejects unknown keys.
 */
export const clusterVars = z.strictObject({
  cluster: extensible(cluster, (object) => object.prefault({})),
  versions,
  upgradePath,
  mirror,
  kubernetesKeyUrl,
  checksums,
  bundle: newerVar('bundle', bundle),
  proxy,
  trustedCAs,
  authorities: renamedVar(trustedCAs.unwrap(), 'authorities', 'trustedCAs').optional(),
  network,
  nonClusterHosts: z
    .enum(['configure', 'ignore'])
    .optional()
    .describe(
      'hosts in none of controlPlane, workers and etcd: configure (the default) applies the OS settings of a node; ignore leaves them alone',
    ),
  preflight: preflightSettings.prefault({}),
  packages: packagesSettings.prefault({}),
  timezone: fields.timezone.default('UTC'),
  chrony,
  kernelModules: kernelModules
    .unwrap()
    .default(() => defaultKernelModules)
    .describe('kernel modules to load in addition to those a node requires; the default applies only to nodes'),
  sysctl: kernelSettings.describe(
    'sysctls to set in addition to those a node requires; write several numbers as one string',
  ),
  networkManager,
  firewall: firewallMode,
  firewalld: firewalldSettings.prefault({}),
  selinux: selinuxMode,
  etcd: etcdSettings.prefault({}),
  containerd: containerdSettings.prefault({}),
  crictl: crictlSettings.prefault({}),
  cniPlugins: cniPluginsSettings.prefault({}),
  nerdctl: nerdctlSettings.prefault({}),
  buildkit: buildkitSettings.prefault({}),
  helm: newerVar('helm', helmSettings.prefault({})),
  keepalived: keepalivedSettings.extend({ priority: keepalivedPriority }).prefault({}),
  haproxy: haproxySettings.prefault({}),
  images: kubeImagesSettings.prefault({}),
  kubeadm,
  componentFiles,
  security: newerVar('security', security),
  node: newerVar('node', node),
  kubeconfig: kubeconfigSettings.prefault({}),
  calico,
  coredns: newerVar('coredns', corednsSettings.optional().describe('name servers of the cluster DNS')),
  addons: newerVar('addons', addons),
  drain,
  patch: newerVar('patch', patchSettings.optional().describe('operating system updates with `konverge patch`')),
  certificates,
  verify,
  backup: backupSettings.prefault({}),
  status: statusSettings.prefault({}),
});

export type ClusterVars = z.output<typeof clusterVars>;

/** Returns the kernel modules that the operator has listed. */
export const listedKernelModules = (vars: Pick<ClusterVars, 'kernelModules'>): readonly string[] =>
  vars.kernelModules === defaultKernelModules ? [] : vars.kernelModules;

/** Whether the vars ask for the program `helm` on the control-plane nodes. */
export const usesHelm = ({ vars }: { readonly vars: Pick<ClusterVars, 'helm'> }): boolean =>
  builtInVars(vars).helm.enabled;

type Configured = { readonly vars: Pick<ClusterVars, 'kubeadm'> | SecurityVars };

const getKubeadm = (vars: Configured['vars']) =>
  'versions' in vars && 'cluster' in vars ? effectiveKubeadm(vars) : vars.kubeadm;

/** Whether the vars set or require any kubelet field or flag. */
export const hasKubeletConfig = ({ vars }: Configured): boolean =>
  Object.keys({ ...getKubeadm(vars).kubelet, ...getKubeadm(vars).kubeletExtraArgs }).length > 0;

/** Whether kubelets request their serving certificates from the cluster. The flag overrides the field. */
export const usesServerTlsBootstrap = ({ vars }: Configured): boolean => {
  const { kubelet, kubeletExtraArgs } = getKubeadm(vars);
  const flag = kubeletExtraArgs['rotate-server-certificates'];
  return flag === undefined ? kubelet['serverTLSBootstrap'] === true : /^(?:1|t|true)$/i.test(flag);
};

type Networked = { readonly vars: PluginChoice };

/** Whether konverge installs a network plugin. */
export const hasNetworkPlugin = ({ vars }: Networked): boolean => pluginName(vars) !== 'none';
