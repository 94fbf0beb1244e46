#!/usr/bin/env -S node --import tsx
import { main, play, playbook } from 'konverge';
import {
  hasKubeletConfig,
  hasNetworkPlugin,
  isControlPlane,
  isWorker,
  kubeconfigHint,
  networkSteps,
  roleVars,
  usesExternalEtcd,
  usesServerTlsBootstrap,
} from 'konverge/cluster';
import {
  backupSchedule,
  buildkit,
  chrony,
  cniPlugins,
  containerd,
  controlPlaneConfig,
  crictl,
  etcd,
  etcdClient,
  firewalld,
  haproxy,
  hostname,
  keepalived,
  kubeadmInit,
  kubeadmJoin,
  kubeconfig,
  kubeImages,
  kubeletConfig,
  kubeletServing,
  kubePackages,
  kubeProxyConfig,
  nerdctl,
  networkReady,
  packageRepos,
  preflight,
  proxyAndCa,
  runc,
  selinux,
  swap,
  sysctl,
  verify,
} from 'konverge/roles';
import type { inventory } from '../hosts.ts';

/** From bare machines to a verified, highly available cluster; on a cluster that stands, nothing. */
export const site = playbook<typeof inventory, 'etcd'>(
  'site',
  ({ all, group }) => {
    const to = roleVars(group);
    const nodes = group('controlPlane', 'workers');
    // The plugins after the packages: kubernetes-cni, which they require, puts its own files in the same place.
    const kubernetes = [
      kubePackages.for(to.kubePackages),
      cniPlugins.for(to.cniPlugins),
      kubeImages.for(to.kubeImages),
    ];
    return [
      play('Every host is fit for it', all, [preflight.for(to.preflight)]),

      play('Every host is prepared', all, [
        hostname.for(to.hostname),
        proxyAndCa.for(to.wayOut),
        packageRepos.for(to.packageRepos),
        firewalld.for(to.firewalld),
        selinux.for(to.selinux),
        swap({}),
        sysctl.for(to.sysctl),
        chrony.for(to.chrony),
      ]),

      // Nobody where etcd is stacked. One at a time, as it takes one new member at a time.
      play('etcd runs by itself', group('etcd'), [etcd.for(to.etcd).when(usesExternalEtcd)], { serial: 1 }),
      play('API servers may speak to it', group('controlPlane'), [
        etcdClient.for(to.etcdClient).when(usesExternalEtcd),
      ]),

      play('Every host runs containers', nodes, [
        runc.for(to.runc),
        containerd.for(to.containerd),
        crictl.for(to.crictl),
        nerdctl.for(to.nerdctl),
        buildkit.for(to.buildkit),
      ]),

      // Who holds it is settled during the next play.
      play('The API server has one address', group('controlPlane'), [
        haproxy.for(to.haproxy),
        keepalived.for(to.keepalived),
      ]),

      play('Control planes have the programs and images of Kubernetes', group('controlPlane'), kubernetes),

      // Workers need them only to join: they come while the first control plane starts.
      play(
        'The cluster exists',
        nodes,
        [kubeadmInit.for(to.kubeadmInit).when(isControlPlane), ...kubernetes.map((role) => role.when(isWorker))],
        { oneByOne: group('controlPlane') },
      ),
      // One first: a field that a kubelet does not know must not stop them all. Who joins later gets them when he does.
      play('Kubelets are set as today', nodes, [kubeletConfig.for(to.kubeletConfig).when(hasKubeletConfig)], {
        serial: [1, '100%'],
        anyErrorsFatal: true,
      }),
      // It starts on each host that joins.
      play('It gets its network', group('controlPlane'), [kubeProxyConfig.for(to.kubeProxyConfig), ...networkSteps]),
      // etcd takes one new member at a time, and each must vote before the next comes.
      play('Every host is in it', nodes, [kubeadmJoin.for(to.kubeadmJoin)], { oneByOne: group('controlPlane') }),
      // Whose new flags do not work gets the old ones back, and nobody else gets them.
      play('Control planes are set as today', group('controlPlane'), [controlPlaneConfig.for(to.controlPlaneConfig)], {
        serial: 1,
        anyErrorsFatal: true,
      }),

      play('Kubelets show who they are', group('controlPlane'), [
        kubeletServing.for(to.kubeletServing).when(usesServerTlsBootstrap),
      ]),
      play('Its administrators can speak to it', group('controlPlane'), [
        kubeconfig.for(to.kubeconfig),
        backupSchedule.for(to.backupSchedule),
      ]),
      play('Pods have a network', group('controlPlane'), [networkReady.for(to.networkReady).when(hasNetworkPlugin)]),

      play('It is what it should be', nodes, [verify.for(to.verify)]),
    ];
  },
  { optional: ['etcd'], description: 'Build the cluster, or bring it to the desired state.', epilogue: kubeconfigHint },
);

await main(import.meta, site);
