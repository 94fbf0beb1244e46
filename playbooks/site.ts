#!/usr/bin/env -S node --import tsx
import { extensionPoints, type HostView, main, play } from 'konverge';
import {
  addonSteps,
  type ClusterVars,
  checkDownloads,
  cisPlays,
  clusterGuard,
  clusterPreflightSteps,
  driftSteps,
  encryptionPlay,
  endpointPlays,
  firewallSteps,
  hasNetworkPlugin,
  hostnameStep,
  isClusterHost,
  isControlPlane,
  isEtcdMember,
  isWorker,
  keepInstalled,
  kubeconfigHint,
  leftoversStep,
  limitSteps,
  networkSteps,
  nodeMetadataPlay,
  roleVars,
  usesDualStack,
  usesExternalEtcd,
  usesHelm,
  usesKubeProxy,
  usesServerTlsBootstrap,
} from 'konverge/cluster';
import {
  backupSchedule,
  buildkit,
  certificateSchedule,
  chrony,
  cniPlugins,
  containerd,
  controlPlaneConfig,
  coredns,
  crictl,
  etcd,
  etcdClient,
  helm,
  ipv6Service,
  kubeadmInit,
  kubeadmJoin,
  kubeconfig,
  kubeImages,
  kubeletConfig,
  kubeletServing,
  kubePackages,
  kubeProxyConfig,
  kubeProxyRemoval,
  nerdctl,
  networkReady,
  packageRepos,
  preflight,
  proxyAndCa,
  runc,
  selinux,
  staticPods,
  swap,
  sysctl,
  verify,
} from 'konverge/roles';
import type { inventory } from '../hosts.ts';

/** See docs/extending/playbooks.md. */
const points = extensionPoints({ plays: ['beforePreflight', 'beforeKubernetes', 'afterCluster'] });

/** Builds and verifies a cluster. Changes nothing on a cluster that is already up to date. */
export const site = points.playbook<typeof inventory, 'etcd' | 'workers'>(
  'site',
  (cluster, added) => {
    const { all, group } = cluster;
    const vars = roleVars(group, '.', cluster.leaving);
    const nodes = group('controlPlane', 'workers');
    const addons = addonSteps(nodes, cluster.folder, cluster.isSelected);
    const drift = driftSteps(vars);
    const etcdMember = keepInstalled(etcd.for(vars.etcd)).when(usesExternalEtcd);
    const etcdAccess = keepInstalled(etcdClient.for(vars.etcdClient)).when(usesExternalEtcd);
    const helmProgram = keepInstalled(helm.for(vars.helm)).when(usesHelm);
    const network = networkSteps.map(keepInstalled);
    const runtime = [
      keepInstalled(runc.for(vars.runc)),
      keepInstalled(containerd.for(vars.containerd)),
      keepInstalled(crictl.for(vars.crictl)),
      keepInstalled(nerdctl.for(vars.nerdctl)),
      keepInstalled(buildkit.for(vars.buildkit)),
    ];
    // The CNI plugins follow the packages, whose dependency kubernetes-cni installs files in the same directory.
    const kubernetes = [
      kubePackages.for(vars.kubePackages),
      keepInstalled(cniPlugins.for(vars.cniPlugins)),
      kubeImages.for(vars.kubeImages),
    ];
    const nodeDownloads = checkDownloads([
      ...runtime,
      ...kubernetes,
      ...[etcdAccess, helmProgram, ...network].map((step) => step.when(isControlPlane)),
      ...addons.install.map(keepInstalled),
    ]);
    const skippedHosts = nodes.hosts.map(({ name }) => name).filter((name) => cluster.isSelected?.(name) === false);
    const verifyVars = (host: HostView<ClusterVars>) => ({ ...vars.verify(host), skippedHosts });
    // A host that is left out may be down, so the run does not wait for its certificate.
    const servingVars = (host: HostView<ClusterVars>) => {
      const { nodes: kubelets, ...rest } = vars.kubeletServing(host);
      return {
        ...rest,
        nodes: kubelets.map((node) => (skippedHosts.includes(node.name) ? { ...node, required: false } : node)),
      };
    };
    const configureKubelet = (step: 'node' | 'store') =>
      kubeletConfig.for((host: HostView<ClusterVars>) => ({ ...vars.kubeletConfig(host), step }));
    const hasKubeProxy = (): boolean => group('controlPlane').hosts.every((host) => usesKubeProxy(host.vars));
    const removeKubeProxy = (step: 'delete' | 'clean') =>
      kubeProxyRemoval
        .for((host: HostView<ClusterVars>) => ({ ...vars.kubeProxyRemoval(host), step }))
        .when(() => !hasKubeProxy());
    return [
      ...added.beforePreflight,
      play('Run preflight checks', all, [
        ...limitSteps(cluster),
        preflight.for(vars.preflight),
        checkDownloads([etcdMember.when(isEtcdMember)]),
      ]),
      // The next checks need admin.conf.
      play('Restore kubeconfigs and certificates', nodes, [drift.files]),
      play('Check the vars against the running cluster', nodes, [...clusterPreflightSteps, nodeDownloads], {
        anyErrorsFatal: true,
      }),

      play('Configure the operating system', all, [
        leftoversStep(group('controlPlane')),
        hostnameStep(vars),
        proxyAndCa.for(vars.proxyAndCa),
        packageRepos.for(vars.packageRepos),
        ...firewallSteps(vars, group('controlPlane').hosts),
        selinux.for(vars.selinux),
        swap.for(vars.swap),
        sysctl.for(vars.sysctl),
        chrony.for(vars.chrony),
      ]),

      ...added.beforeKubernetes,

      // Selects no hosts with stacked etcd. Serial, because etcd accepts one new member at a time.
      play('Set up external etcd', group('etcd'), [etcdMember], { serial: 1 }),
      play('Install etcd client certificates', group('controlPlane'), [etcdAccess]),

      play('Install the container runtime', nodes, runtime),

      // With a virtual IP, the keepalived election completes during the next play.
      ...endpointPlays(group, vars),

      play('Install Kubernetes on control-plane nodes', group('controlPlane'), kubernetes),
      // Precedes the plays that need an API server, which cannot start without its kubelet.
      play('Update kubelet configuration on control-plane nodes', group('controlPlane'), [configureKubelet('node')], {
        anyErrorsFatal: true,
      }),

      play('Restore control-plane pods that are down', group('controlPlane'), [drift.pods]),
      // One of these pods may serve the endpoint, which later plays need. A new node gets them in its init or join.
      play('Update static pods', nodes, [staticPods.for(vars.staticPods)], { oneByOne: group('controlPlane') }),

      // Workers need the packages only to join, so they install them while the first control-plane node starts.
      play(
        'Initialize the cluster and install Kubernetes on workers',
        nodes,
        [kubeadmInit.for(vars.kubeadmInit).when(isControlPlane), ...kubernetes.map((role) => role.when(isWorker))],
        { oneByOne: group('controlPlane') },
      ),
      // The role tries a change on one node first. Nodes that join later receive these settings when they join.
      play('Update kubelet configuration', nodes, [configureKubelet('node').when(isWorker)], { anyErrorsFatal: true }),
      play('Store the kubelet configuration in the cluster', group('controlPlane'), [configureKubelet('store')], {
        anyErrorsFatal: true,
      }),
      // Applied before the join, so that the network starts on each node as it joins.
      play('Configure kube-proxy and the network plugin', group('controlPlane'), [
        drift.restoreObjects,
        ipv6Service.for(vars.ipv6Service).when(usesDualStack),
        kubeProxyConfig.for(vars.kubeProxyConfig).when(hasKubeProxy),
        ...addons.stages.beforeNetwork.map(keepInstalled),
        coredns.for(vars.coredns),
        drift.noteObjects,
        ...network,
      ]),
      encryptionPlay('prepare', cluster),
      // etcd accepts one new member at a time, and each must become a voting member before the next joins.
      play('Join nodes to the cluster', nodes, [kubeadmJoin.for(vars.kubeadmJoin)], {
        oneByOne: group('controlPlane'),
      }),
      nodeMetadataPlay(cluster),
      // Precedes the API servers' flags, which may make them verify these certificates.
      play('Approve kubelet serving certificates', group('controlPlane'), [
        kubeletServing.for(servingVars).when(() => nodes.hosts.some(usesServerTlsBootstrap)),
      ]),
      ...cisPlays(group),
      // If the new flags fail on a node, that node is rolled back and the rollout stops.
      play(
        'Update control-plane configuration',
        group('controlPlane'),
        [controlPlaneConfig.for(vars.controlPlaneConfig)],
        {
          serial: 1,
          anyErrorsFatal: true,
        },
      ),
      encryptionPlay('finish', cluster),

      play('Install admin kubeconfig and backup timer', group('controlPlane'), [
        kubeconfig.for(vars.kubeconfig),
        helmProgram,
        backupSchedule.for(vars.backupSchedule),
        certificateSchedule.for(vars.certificateSchedule),
      ]),
      play('Install the certificate timer on etcd hosts', group('etcd'), [
        certificateSchedule
          .for(vars.certificateSchedule)
          .when((host) => usesExternalEtcd(host) && !isControlPlane(host)),
      ]),
      play('Wait for the pod network', group('controlPlane'), [
        ...addons.stages.beforeNetworkReady.map(keepInstalled),
        networkReady.for(vars.networkReady).when(hasNetworkPlugin),
        removeKubeProxy('delete'),
      ]),
      play('Remove the rules of kube-proxy', nodes, [removeKubeProxy('clean')]),
      play('Install add-ons', nodes, addons.stages.afterNetworkReady.map(keepInstalled)),

      play('Verify the cluster', nodes, [verify.for(verifyVars), ...addons.verify]),
      ...added.afterCluster,
    ];
  },
  {
    optional: ['etcd', 'workers'],
    scope: isClusterHost,
    guard: clusterGuard,
    description: 'Build the cluster, or bring it to the desired state.',
    epilogue: kubeconfigHint,
  },
);

await main(import.meta, site);
