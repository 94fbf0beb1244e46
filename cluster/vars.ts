import { z } from 'zod';
import { takeOverShape } from '../kube/host/replacement.ts';
import { newerVar, renamedVar } from '../lib/internal.ts';
import { backupSettings } from '../roles/backup/index.ts';
import { buildkitSettings } from '../roles/buildkit/index.ts';
import { cniPluginsSettings } from '../roles/cni-plugins/index.ts';
import { containerdSettings } from '../roles/containerd/index.ts';
import { corednsSettings } from '../roles/coredns/internal.ts';
import { crictlSettings } from '../roles/crictl/index.ts';
import { etcdSettings } from '../roles/etcd/index.ts';
import { firewalldSettings } from '../roles/firewalld/index.ts';
import { firewallMode } from '../roles/firewalld/internal.ts';
import { haproxySettings } from '../roles/haproxy/index.ts';
import { helmSettings } from '../roles/helm/index.ts';
import { keepalivedSettings } from '../roles/keepalived/index.ts';
import { keepalivedPriority } from '../roles/keepalived/internal.ts';
import { kubeImagesSettings } from '../roles/kube-images/index.ts';
import { kubeconfigSettings } from '../roles/kubeconfig/index.ts';
import { nerdctlSettings } from '../roles/nerdctl/index.ts';
import { patchSettings } from '../roles/os-patch/internal.ts';
import { packagesSettings } from '../roles/package-repos/index.ts';
import { preflightSettings } from '../roles/preflight/index.ts';
import { selinuxMode } from '../roles/selinux/internal.ts';
import { kernelSettings } from '../roles/sysctl/index.ts';
import { networkManager } from '../roles/sysctl/internal.ts';
import { ignoreRemovedApis } from '../roles/upgrade-preflight/internal.ts';
import { extensible } from './core/fields.ts';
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

const useContainerdSettings = z
  .boolean()
  .optional()
  .describe(
    'pull base images with proxy and containerd.registries; default: true, unless BuildKit is installed without them',
  );

/**
 * The schema of all cluster vars: the cluster-wide settings and the settings of each role. It validates group_vars,
 * hosts.ts and `-e`, and rejects unknown keys.
 */
export const clusterVars = z.strictObject({
  cluster: extensible(cluster, (object) => object.prefault({})),
  versions,
  upgradePath,
  ignoreRemovedApis,
  mirror: mirrorVar,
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
  takeOver: newerVar('takeOver', takeOverShape.takeOver),
  timezone,
  chrony,
  kernelModules: extraKernelModules,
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
  buildkit: buildkitSettings.extend({ useContainerdSettings }).prefault({}),
  helm: newerVar('helm', helmSettings.prefault({})),
  keepalived: keepalivedSettings.extend({ priority: keepalivedPriority }).prefault({}),
  haproxy: haproxySettings.prefault({}),
  images: kubeImagesSettings.prefault({}),
  kubeadm,
  componentFiles,
  staticPods: newerVar('staticPods', staticPods),
  security: newerVar('security', security),
  node: newerVar('node', node),
  kubeconfig: kubeconfigSettings.prefault({}),
  calico: calicoVar,
  coredns: newerVar('coredns', corednsSettings.optional().describe('name servers and resources of the cluster DNS')),
  addons: newerVar('addons', addons),
  drain,
  patch: newerVar('patch', patchSettings.optional().describe('operating system updates with `konverge patch`')),
  certificates,
  verify,
  backup: backupSettings.prefault({}),
  status: statusSettings.prefault({}),
});

export type ClusterVars = z.output<typeof clusterVars>;
