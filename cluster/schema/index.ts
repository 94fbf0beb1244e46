import { z } from 'zod';
import { type PluginChoice, pluginName } from '../../lib/compat/calico-enabled.ts';
import { fields } from '../../lib/index.ts';
import { kubeadmSettings } from '../../lib/kubernetes/internal.ts';
import { backupSettings } from '../../roles/backup/index.ts';
import { buildkitSettings } from '../../roles/buildkit/index.ts';
import { chronySettings } from '../../roles/chrony/index.ts';
import { cniPluginsSettings } from '../../roles/cni-plugins/index.ts';
import { containerdSettings } from '../../roles/containerd/index.ts';
import { crictlSettings } from '../../roles/crictl/index.ts';
import { etcdSettings } from '../../roles/etcd/index.ts';
import { firewalldSettings } from '../../roles/firewalld/index.ts';
import { firewallMode } from '../../roles/firewalld/vars.ts';
import { haproxySettings } from '../../roles/haproxy/index.ts';
import { keepalivedSettings } from '../../roles/keepalived/index.ts';
import { keepalivedPriority } from '../../roles/keepalived/vars.ts';
import { certificatesSettings } from '../../roles/kube-certificates/index.ts';
import { kubeImagesSettings } from '../../roles/kube-images/index.ts';
import { kubeconfigSettings } from '../../roles/kubeconfig/index.ts';
import { nerdctlSettings } from '../../roles/nerdctl/index.ts';
import { drainSettings } from '../../roles/node-drained/index.ts';
import { packagesSettings } from '../../roles/package-repos/index.ts';
import { preflightSettings } from '../../roles/preflight/index.ts';
import { selinuxMode } from '../../roles/selinux/vars.ts';
import { kernelSettings } from '../../roles/sysctl/index.ts';
import { kernelModules, networkManager } from '../../roles/sysctl/vars.ts';
import { verifySettings } from '../../roles/verify/index.ts';
import { statusSettings } from '../status/thresholds.ts';
import { calico } from './calico.ts';
import { cluster } from './cluster.ts';
import { checksums, kubernetesKeyUrl, mirror } from './mirror.ts';
import { network } from './network.ts';
import { authorities, proxy } from './proxy.ts';
import { versions } from './versions.ts';

/**
 * Every var there is: what is true of the cluster as a whole, and what each role lets an operator say. The YAML files of
 * group_vars, hosts.ts and `-e` are all checked by it; nothing else is a var.
 */
export const clusterVars = z.strictObject({
  cluster,
  versions,
  mirror,
  kubernetesKeyUrl,
  checksums,
  proxy,
  authorities,
  network,
  preflight: preflightSettings.prefault({}),
  packages: packagesSettings.prefault({}),
  timezone: fields.timezone.default('UTC'),
  chrony: chronySettings,
  kernelModules: kernelModules
    .unwrap()
    .default([])
    .describe('kernel modules to load in addition to those a node requires'),
  sysctl: kernelSettings.describe('sysctls to set in addition to those a node requires; a list of numbers is one text'),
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
  keepalived: keepalivedSettings.extend({ priority: keepalivedPriority }).prefault({}),
  haproxy: haproxySettings.prefault({}),
  images: kubeImagesSettings.prefault({}),
  kubeadm: kubeadmSettings.prefault({}),
  kubeconfig: kubeconfigSettings.prefault({}),
  calico,
  drain: drainSettings.prefault({}),
  certificates: certificatesSettings.prefault({}),
  verify: verifySettings.prefault({}),
  backup: backupSettings.prefault({}),
  status: statusSettings.prefault({}),
});

export type ClusterVars = z.output<typeof clusterVars>;

type Configured = { readonly vars: Pick<ClusterVars, 'kubeadm'> };

/** For conditions of steps: whether the vars say anything of kubelets, and whether these ask the cluster for the certificate that they show. */
export const hasKubeletConfig = ({ vars: { kubeadm } }: Configured): boolean =>
  Object.keys({ ...kubeadm.kubelet, ...kubeadm.kubeletExtraArgs }).length > 0;
export const usesServerTlsBootstrap = ({ vars }: Configured): boolean =>
  vars.kubeadm.kubelet['serverTLSBootstrap'] === true;

type Networked = { readonly vars: PluginChoice };

/** For conditions of steps: which network plugin a host's cluster has. */
export const hasNetworkPlugin = ({ vars }: Networked): boolean => pluginName(vars) !== 'none';
