#!/usr/bin/env node
import { type Cluster, extensionPoints, type HostSet, main, play, type Step } from 'konverge';
import {
  type AddonSteps,
  addonSteps,
  type ClusterHost,
  type ClusterVars,
  checkDownloads,
  cisPlays,
  clusterGuard,
  clusterPreflightSteps,
  containerRuntimeSteps,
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
  listSkippedHosts,
  networkSteps,
  nodeMetadataPlay,
  roleVars,
  usesDualStack,
  usesExternalEtcd,
  usesHelm,
  usesKubeProxy,
  usesServerTlsBootstrap,
  verifyStep,
} from 'konverge/cluster';
import {
  backupSchedule,
  certificateSchedule,
  chrony,
  cniPlugins,
  controlPlaneConfig,
  coredns,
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
  networkReady,
  packageRepos,
  preflight,
  proxyAndCa,
  selinux,
  staticPods,
  swap,
  sysctl,
} from 'konverge/roles';
import type { inventory } from '../hosts.ts';

const stopOnFailure = { anyErrorsFatal: true } as const;
const oneAtATime = { serial: 1, anyErrorsFatal: true } as const;

/**
 * The places where a project adds plays without editing this file: see docs/extending/playbooks.md. `beforeKubernetes`
 * also precedes etcd and the container runtime.
 */
const points = extensionPoints({ plays: ['beforePreflight', 'beforeKubernetes', 'afterCluster'] });

/** Builds and verifies a cluster. Changes nothing on a cluster that is already up to date. */
export const site = points.playbook<typeof inventory, 'etcd' | 'workers'>(
  'site',
  (cluster, added) => {
    const { all, group } = cluster;
    const controlPlane = group('controlPlane');
    const nodes = group('controlPlane', 'workers');
    // One function for each built-in role, which returns that role's vars for a host.
    const vars = roleVars(group, '.', cluster.leaving);
    const addons = addonSteps(nodes, cluster.folder, cluster.isSelected);
    const drift = driftSteps(vars);

    return [
      ...added.beforePreflight,

      // Checks
      play('Run preflight checks', all, [
        ...limitSteps(cluster),
        preflight.for(vars.preflight),
        checkDownloads([etcdMember(vars).when(isEtcdMember)]),
      ]),
      // The next checks need admin.conf.
      play('Restore kubeconfigs and certificates', nodes, [drift.files]),
      play(
        'Check the vars against the running cluster',
        nodes,
        [...clusterPreflightSteps, checkNodeDownloads(vars, addons)],
        stopOnFailure,
      ),

      // Operating system
      play('Configure the operating system', all, [
        leftoversStep(controlPlane),
        hostnameStep(vars),
        proxyAndCa.for(vars.proxyAndCa),
        packageRepos.for(vars.packageRepos),
        ...firewallSteps(vars, controlPlane.hosts),
        selinux.for(vars.selinux),
        swap.for(vars.swap),
        sysctl.for(vars.sysctl),
        chrony.for(vars.chrony),
      ]),

      ...added.beforeKubernetes,

      // External etcd, container runtime and load balancer
      // Selects no hosts with stacked etcd. Serial, because etcd accepts one new member at a time.
      play('Set up external etcd', group('etcd'), [etcdMember(vars)], { serial: 1 }),
      play('Install etcd client certificates', controlPlane, [etcdAccess(vars)]),
      play('Install the container runtime', nodes, containerRuntimeSteps(vars).map(keepInstalled)),
      // Runs haproxy and, with a virtual IP, keepalived, whose election completes during the next play.
      ...endpointPlays(group, vars),

      // First control-plane node
      play('Install Kubernetes on control-plane nodes', controlPlane, kubernetes(vars)),
      // Precedes the plays that need an API server, which cannot start without its kubelet.
      play(
        'Update kubelet configuration on control-plane nodes',
        controlPlane,
        [configureKubelet(vars, 'node')],
        stopOnFailure,
      ),
      play('Restore control-plane pods that are down', controlPlane, [drift.pods]),
      // One of these pods may serve the endpoint, which later plays need. A new node gets them in its init or join.
      play('Update static pods', nodes, [staticPods.for(vars.staticPods)], { oneByOne: controlPlane }),
      // Workers need the packages only to join, so they install them while the first control-plane node starts.
      play(
        'Initialize the cluster and install Kubernetes on workers',
        nodes,
        [
          kubeadmInit.for(vars.kubeadmInit).when(isControlPlane),
          ...kubernetes(vars).map((step) => step.when(isWorker)),
        ],
        { oneByOne: controlPlane },
      ),

      // Settings that a node receives when it joins
      // kubelet-config tries a change on one node first.
      play('Update kubelet configuration', nodes, [configureKubelet(vars, 'node').when(isWorker)], stopOnFailure),
      play(
        'Store the kubelet configuration in the cluster',
        controlPlane,
        [configureKubelet(vars, 'store')],
        stopOnFailure,
      ),
      play('Configure kube-proxy and the network plugin', controlPlane, [
        drift.restoreObjects,
        ipv6Service.for(vars.ipv6Service).when(usesDualStack),
        kubeProxyConfig.for(vars.kubeProxyConfig).when(() => hasKubeProxy(controlPlane)),
        ...addons.stages.beforeNetwork.map(keepInstalled),
        coredns.for(vars.coredns),
        drift.noteObjects,
        // Runs calico, unless `network.plugin` selects another plugin. `keepInstalled` is explained below.
        ...networkSteps.map(keepInstalled),
      ]),
      encryptionPlay('prepare', cluster),

      // Other nodes
      // etcd accepts one new member at a time, and each must become a voting member before the next joins.
      play('Join nodes to the cluster', nodes, [kubeadmJoin.for(vars.kubeadmJoin)], { oneByOne: controlPlane }),
      nodeMetadataPlay(cluster),

      // Control-plane settings
      // Precedes the API servers' flags, which may make them verify these certificates.
      play('Approve kubelet serving certificates', controlPlane, [
        approveCertificates(vars, cluster).when(() => nodes.hosts.some(usesServerTlsBootstrap)),
      ]),
      ...cisPlays(group),
      // If the new flags fail on a node, that node is rolled back and the rollout stops.
      play(
        'Update control-plane configuration',
        controlPlane,
        [controlPlaneConfig.for(vars.controlPlaneConfig)],
        oneAtATime,
      ),
      encryptionPlay('finish', cluster),

      // Tools and timers
      play('Install admin kubeconfig and backup timer', controlPlane, [
        kubeconfig.for(vars.kubeconfig),
        helmProgram(vars),
        backupSchedule.for(vars.backupSchedule),
        certificateSchedule.for(vars.certificateSchedule),
      ]),
      play('Install the certificate timer on etcd hosts', group('etcd'), [
        certificateSchedule
          .for(vars.certificateSchedule)
          .when((host) => usesExternalEtcd(host) && !isControlPlane(host)),
      ]),

      // Pod network and add-ons
      play('Wait for the pod network', controlPlane, [
        ...addons.stages.beforeNetworkReady.map(keepInstalled),
        networkReady.for(vars.networkReady).when(hasNetworkPlugin),
        removeKubeProxy(vars, 'delete').when(() => !hasKubeProxy(controlPlane)),
      ]),
      play('Remove the rules of kube-proxy', nodes, [
        removeKubeProxy(vars, 'clean').when(() => !hasKubeProxy(controlPlane)),
      ]),
      play('Install add-ons', nodes, addons.stages.afterNetworkReady.map(keepInstalled)),

      play('Verify the cluster', nodes, [verifyStep(vars, cluster), ...addons.verify]),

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

// The steps of these plays. With `keepInstalled`, a running cluster keeps its version of a program unless the vars set one.

type RoleVars = ReturnType<typeof roleVars>;
type ClusterStep = Step<ClusterVars>;
type Nodes = Pick<Cluster<'controlPlane' | 'workers', ClusterVars>, 'group' | 'isSelected'>;

function kubernetes(vars: RoleVars): readonly ClusterStep[] {
  return [
    kubePackages.for(vars.kubePackages),
    // The CNI plugins follow the packages, whose dependency kubernetes-cni installs files in the same directory.
    keepInstalled(cniPlugins.for(vars.cniPlugins)),
    kubeImages.for(vars.kubeImages),
  ];
}

function etcdMember(vars: RoleVars): ClusterStep {
  return keepInstalled(etcd.for(vars.etcd)).when(usesExternalEtcd);
}

function etcdAccess(vars: RoleVars): ClusterStep {
  return keepInstalled(etcdClient.for(vars.etcdClient)).when(usesExternalEtcd);
}

function helmProgram(vars: RoleVars): ClusterStep {
  return keepInstalled(helm.for(vars.helm)).when(usesHelm);
}

/** Refuses a node if a source lacks a file that a later play would download. */
function checkNodeDownloads(vars: RoleVars, addons: AddonSteps): ClusterStep {
  const onControlPlane = [etcdAccess(vars), helmProgram(vars), ...networkSteps.map(keepInstalled)];

  return checkDownloads([
    ...containerRuntimeSteps(vars).map(keepInstalled),
    ...kubernetes(vars),
    ...onControlPlane.map((step) => step.when(isControlPlane)),
    ...addons.install.map(keepInstalled),
  ]);
}

function configureKubelet(vars: RoleVars, step: 'node' | 'store'): ClusterStep {
  return kubeletConfig.for((host: ClusterHost) => ({ ...vars.kubeletConfig(host), step }));
}

function removeKubeProxy(vars: RoleVars, step: 'delete' | 'clean'): ClusterStep {
  return kubeProxyRemoval.for((host: ClusterHost) => ({ ...vars.kubeProxyRemoval(host), step }));
}

function hasKubeProxy(controlPlane: HostSet<ClusterVars>): boolean {
  return controlPlane.hosts.every((host) => usesKubeProxy(host.vars));
}

/** A skipped host may be down, so the run does not wait for its certificate. */
function approveCertificates(vars: RoleVars, cluster: Nodes): ClusterStep {
  const skippedHosts = listSkippedHosts(cluster);

  return kubeletServing.for((host: ClusterHost) => {
    const { nodes, ...rest } = vars.kubeletServing(host);
    return {
      ...rest,
      nodes: nodes.map((node) => (skippedHosts.includes(node.name) ? { ...node, required: false } : node)),
    };
  });
}

await main(import.meta, site);
