import { z } from 'zod';
import { backupSettings } from '../kube/backup/vars.ts';
import { etcdSettings } from '../kube/etcd/external/vars.ts';
import { takeOverShape } from '../kube/host/replacement.ts';
import { buildkitSettings } from '../roles/buildkit/internal.ts';
import { cniPluginsSettings } from '../roles/cni-plugins/internal.ts';
import { containerdSettings } from '../roles/containerd/internal.ts';
import { corednsSettings } from '../roles/coredns/internal.ts';
import { crictlSettings } from '../roles/crictl/internal.ts';
import { firewalldSettings, firewallMode } from '../roles/firewalld/internal.ts';
import { haproxySettings } from '../roles/haproxy/internal.ts';
import { helmSettings } from '../roles/helm/internal.ts';
import { keepalivedPriority, keepalivedSettings } from '../roles/keepalived/internal.ts';
import { kubeImagesSettings } from '../roles/kube-images/internal.ts';
import { kubeconfigSettings } from '../roles/kubeconfig/internal.ts';
import { nerdctlSettings } from '../roles/nerdctl/internal.ts';
import { patchSettings } from '../roles/os-patch/internal.ts';
import { packagesSettings } from '../roles/package-repos/internal.ts';
import { preflightSettings } from '../roles/preflight/internal.ts';
import { selinuxMode } from '../roles/selinux/internal.ts';
import { kernelSettings, networkManager } from '../roles/sysctl/internal.ts';
import { ignoreRemovedApis } from '../roles/upgrade-preflight/internal.ts';
import { bundle, checksums, kubernetesKeyUrl, mirrorVar } from './core/mirrors.ts';
import { statusSettings } from './core/status.ts';
import { versions } from './core/versions.ts';
import { addons } from './features/addons/entries.ts';
import { certificates } from './features/certificates/schema.ts';
import { verify } from './features/health/schema.ts';
import { chrony, extraKernelModules, proxy, timezone, trustedCAs } from './features/host/schema.ts';
import { calicoVar } from './features/network/plugins/calico.ts';
import { network } from './features/network/schema.ts';
import { kubeadm, node } from './features/nodes/schema.ts';
import { componentFiles, security } from './features/security/schema.ts';
import { staticPods } from './features/static-pods/schema.ts';
import { cluster } from './features/topology/schema.ts';
import { drain, upgradePath } from './features/upgrade/schema.ts';

const buildkitEnabled = z
  .boolean()
  .optional()
  .describe('install BuildKit; false stops and disables an installed one, and keeps its cache; default: not installed');

const useContainerdSettings = z
  .boolean()
  .optional()
  .describe(
    'pull base images with proxy and containerd.registries; default: true, but a BuildKit without them gets them only with its next update',
  );

/**
 * The schema of all cluster vars: the cluster-wide settings and the settings of each role. It validates group_vars,
 * hosts.ts and `-e`, and rejects unknown keys.
 */
export const clusterVars = z.strictObject({
  cluster: cluster.prefault({}),
  versions,
  upgradePath,
  ignoreRemovedApis,
  mirror: mirrorVar,
  kubernetesKeyUrl,
  checksums,
  bundle,
  proxy,
  trustedCAs,
  network,
  nonClusterHosts: z
    .enum(['configure', 'ignore'])
    .optional()
    .describe(
      'hosts in none of controlPlane, workers and etcd: configure applies the OS settings of a node; ignore leaves them alone; default: ignore, unless the host was configured earlier or is the time server',
    ),
  preflight: preflightSettings.prefault({}),
  packages: packagesSettings.prefault({}),
  takeOver: takeOverShape.takeOver,
  timezone,
  chrony,
  kernelModules: extraKernelModules,
  sysctl: kernelSettings.describe(
    'sysctls to set in addition to those a node requires; write several numbers as one string',
  ),
  networkManager,
  firewall: firewallMode
    .optional()
    .describe(
      `${firewallMode.description}. Default: rules for a new host with an active firewalld; any other active firewall needs a value`,
    ),
  firewalld: firewalldSettings.prefault({}),
  selinux: selinuxMode
    .optional()
    .describe(`${selinuxMode.description}. Default: no change; a new cluster on enforcing hosts needs a value`),
  etcd: etcdSettings.prefault({}),
  containerd: containerdSettings.prefault({}),
  crictl: crictlSettings.prefault({}),
  cniPlugins: cniPluginsSettings.prefault({}),
  nerdctl: nerdctlSettings.prefault({}),
  buildkit: buildkitSettings.extend({ enabled: buildkitEnabled, useContainerdSettings }).prefault({}),
  helm: helmSettings.prefault({}),
  keepalived: keepalivedSettings.extend({ priority: keepalivedPriority }).prefault({}),
  haproxy: haproxySettings.prefault({}),
  images: kubeImagesSettings.prefault({}),
  kubeadm,
  componentFiles,
  staticPods,
  security,
  node,
  kubeconfig: kubeconfigSettings.prefault({}),
  calico: calicoVar,
  coredns: corednsSettings.optional().describe('name servers and resources of the cluster DNS'),
  addons,
  drain,
  patch: patchSettings.optional().describe('operating system updates with `konverge patch`'),
  certificates,
  verify,
  backup: backupSettings.prefault({}),
  status: statusSettings.prefault({}),
});

export type ClusterVars = z.output<typeof clusterVars>;
