#!/usr/bin/env node
import { type Cluster, extensionPoints, hostSet, main, play, type Step } from 'konverge';
import {
  type AddonSteps,
  addonSteps,
  type ClusterHost,
  type ClusterVars,
  checkDownloads,
  cisPlays,
  closingSteps,
  clusterPreflightSteps,
  containerRuntimeSteps,
  drainGateStep,
  etcdIntermediateStep,
  haproxyPlay,
  hasNetworkPlugin,
  isClusterHost,
  isControlPlane,
  isEtcdMember,
  isWorker,
  keepNewer,
  limitSteps,
  listSkippedHosts,
  networkImageSteps,
  networkSteps,
  registryRedirectsStep,
  roleVars,
  stageDownloads,
  unusedDownloadsStep,
  upgradeGuard,
  upgradeStages,
  usesExternalEtcd,
  usesHelm,
  usesKubeProxy,
  verifyStep,
  workerPlays,
} from 'konverge/cluster';
import {
  backup,
  backupSchedule,
  cniPlugins,
  etcd,
  etcdClient,
  helm,
  kubeadmPackage,
  kubeadmUpgrade,
  kubeconfig,
  kubeImages,
  kubeletUpgrade,
  kubePackages,
  kubeProxyConfig,
  networkReady,
  nodeDrained,
  upgradePreflight,
} from 'konverge/roles';
import type { inventory } from '../hosts.ts';

const stopOnFailure = { anyErrorsFatal: true } as const;
const oneAtATime = { serial: 1, anyErrorsFatal: true } as const;

/**
 * The places where a project adds plays and steps without editing this file: see docs/extending/playbooks.md.
 * `beforeNode` precedes a node's drain, and `afterNode` follows its uncordon.
 */
const points = extensionPoints({ plays: ['beforeUpgrade', 'afterUpgrade'], steps: ['beforeNode', 'afterNode'] });

/** Upgrades an existing cluster to the versions in the vars. See docs/operations/upgrade.md. */
export const upgrade = points.playbook<typeof inventory, 'etcd' | 'workers'>(
  'upgrade',
  (cluster, added) => {
    const { all, group, folder } = cluster;
    const controlPlane = group('controlPlane');
    const nodes = group('controlPlane', 'workers');
    const workers = hostSet(nodes.hosts.filter(isWorker));
    const nodesAndEtcd = hostSet(all.hosts.filter((host) => isNode(host) || isEtcdMember(host)));
    const vars = roleVars(group, folder);
    const addons = addonSteps(nodes, folder, cluster.isSelected);
    const downloads = stepsWithDownloads(vars, addons);
    // The last step waits until the node's workloads have recovered.
    const nodeUpgrade = [...added.beforeNode, ...upgradeNode(vars), ...added.afterNode, drainGateStep];

    return [
      // Checks and backup
      play('Resume an interrupted upgrade', controlPlane, [upgradeControlPlane(vars, 'resume')], stopOnFailure),
      play(
        'Run upgrade preflight checks',
        nodes,
        [checkUpgrade(vars, cluster), ...clusterPreflightSteps, ...limitSteps(cluster)],
        { ...stopOnFailure, endsPrefetch: true },
      ),
      play('Check the downloads', nodesAndEtcd, [checkDownloads([...downloads.flat(), packages(vars)])], stopOnFailure),
      play('Back up etcd and PKI', controlPlane, [backUp(vars)], stopOnFailure),

      ...added.beforeUpgrade,

      // Downloads
      // These plays get all that the later ones need, so that no node is out of service while a download fails.
      play(
        'Download programs, charts and manifests',
        nodesAndEtcd,
        [...downloads.map(stageDownloads), registryRedirectsStep],
        stopOnFailure,
      ),
      play(
        'Install kubeadm and pull images',
        nodes,
        [
          kubeadmPackage.for(vars.kubeadmPackage),
          stageDownloads([packages(vars)]),
          pullImages(vars),
          upgradeControlPlane(vars, 'pull').when(isControlPlane),
          ...networkImageSteps.download.map((step) => keepNewer(step).when(isControlPlane)),
        ],
        stopOnFailure,
      ),
      play('Pull the images of the network plugin', nodes, networkImageSteps.pull.map(keepNewer), stopOnFailure),

      haproxyPlay('Update haproxy configuration', group),

      // etcd
      // All members must run a certain patch release before the first one moves to the next minor version.
      play(
        'Prepare stacked etcd for its next minor version',
        controlPlane,
        [upgradeControlPlane(vars, 'etcd')],
        oneAtATime,
      ),
      play(
        'Prepare external etcd for its next minor version',
        group('etcd'),
        [keepNewer(etcdIntermediateStep)],
        oneAtATime,
      ),
      // Stacked etcd is upgraded by kubeadm.
      play('Upgrade external etcd', group('etcd'), [etcdMember(vars)], oneAtATime),
      play('Install etcd client certificates', controlPlane, [etcdAccess(vars)]),

      // Kubernetes
      play('Upgrade control-plane components', controlPlane, [upgradeControlPlane(vars, 'upgrade')], oneAtATime),
      // Kubelets follow the API servers, because a kubelet must not be newer than any API server it can reach.
      play('Upgrade control-plane nodes', controlPlane, nodeUpgrade, oneAtATime),
      ...workerPlays('Upgrade worker nodes', workers, nodeUpgrade),
      ...cisPlays(group),

      // Tools, pod network and add-ons
      play('Install admin kubeconfig and backup timer', controlPlane, [
        kubeconfig.for(vars.kubeconfig),
        helmProgram(vars),
        backupSchedule.for(vars.backupSchedule),
      ]),
      play('Upgrade the network plugin', controlPlane, [
        // The plugin gets the settings for this kube-proxy.
        configureKubeProxy(vars),
        ...addons.stages.beforeNetwork,
        ...networkSteps.map(keepNewer),
        ...addons.stages.beforeNetworkReady,
        networkReady.for(vars.networkReady).when(hasNetworkPlugin),
      ]),
      play('Upgrade add-ons', nodes, addons.stages.afterNetworkReady),

      play('Remove unused downloads', nodesAndEtcd, [unusedDownloadsStep]),
      play('Verify the cluster', nodes, [
        ...closingSteps(cluster, 'upgrade'),
        verifyStep(vars, cluster),
        ...addons.verify,
      ]),

      ...added.afterUpgrade,
    ];
  },
  {
    optional: ['etcd', 'workers'],
    scope: isClusterHost,
    guard: { ...upgradeGuard, canSkip: isWorker },
    stages: upgradeStages,
    description: 'Upgrade the cluster to the versions in the vars, draining nodes.',
  },
);

// The steps of these plays. With `keepNewer`, a version that is not set replaces only an older release.
// Only the built-in roles that install or compare versions need it.

type RoleVars = ReturnType<typeof roleVars>;
type ClusterStep = Step<ClusterVars>;
type Nodes = Pick<Cluster<'controlPlane' | 'workers', ClusterVars>, 'group' | 'isSelected'>;

/** Like kubeadm for stacked etcd, an upgrade leaves external etcd with certificates for a year or their whole lifetime. */
const renewBelow = 364;

/** A node is drained only if it is outdated, and stays so while the runtime is replaced. kubelet-upgrade uncordons it. */
function upgradeNode(vars: RoleVars): readonly ClusterStep[] {
  return [
    keepNewer(nodeDrained.for(vars.nodeDrained)),
    ...containerRuntimeSteps(vars).map(keepNewer),
    kubeletUpgrade.for(vars.kubeletUpgrade),
    plugins(vars),
  ];
}

function upgradeControlPlane(vars: RoleVars, step: 'resume' | 'pull' | 'etcd' | 'upgrade'): ClusterStep {
  return kubeadmUpgrade.for((host: ClusterHost) => ({ ...vars.kubeadmUpgrade(host), step }));
}

function plugins(vars: RoleVars): ClusterStep {
  return keepNewer(cniPlugins.for(vars.cniPlugins));
}

function etcdMember(vars: RoleVars): ClusterStep {
  const step = etcd.for((host: ClusterHost) => ({ ...vars.etcd(host), renewBelow, afterIntermediate: true }));
  return keepNewer(step).when(usesExternalEtcd);
}

function etcdAccess(vars: RoleVars): ClusterStep {
  const step = etcdClient.for((host: ClusterHost) => ({ ...vars.etcdClient(host), renewBelow }));
  return keepNewer(step).when(usesExternalEtcd);
}

/** Without `kubeadm.repairDrift`, manual edits are left to `site`, so that a refusal cannot interrupt the upgrade. */
function configureKubeProxy(vars: RoleVars): ClusterStep {
  return kubeProxyConfig
    .for((host: ClusterHost) => ({ repairDrift: false, ...vars.kubeProxyConfig(host) }))
    .when((host) => usesKubeProxy(host.vars));
}

function helmProgram(vars: RoleVars): ClusterStep {
  return keepNewer(helm.for(vars.helm)).when(usesHelm);
}

/** Returns one list for each kind of host, so that `--tags addons` needs no worker. */
function stepsWithDownloads(vars: RoleVars, addons: AddonSteps): readonly (readonly ClusterStep[])[] {
  const onNodes = [...containerRuntimeSteps(vars).map(keepNewer), plugins(vars)];
  const onEtcd = [keepNewer(etcdIntermediateStep), etcdMember(vars)];
  const onControlPlane = [etcdAccess(vars), helmProgram(vars), ...networkSteps.map(keepNewer), ...addons.install];

  return [
    onNodes.map((step) => step.when(isNode)),
    onEtcd.map((step) => step.when(isEtcdMember)),
    onControlPlane.map((step) => step.when(isControlPlane)),
  ];
}

/** This step never runs. It names the packages that kubelet-upgrade installs. */
function packages(vars: RoleVars): ClusterStep {
  return kubePackages.for(vars.kubePackages).when(isNode).tagged(kubeletUpgrade.role);
}

/** containerd's pause image can differ from kubeadm's. */
function pullImages(vars: RoleVars): ClusterStep {
  return kubeImages.for((host: ClusterHost) => ({
    ...vars.kubeImages(host),
    extra: [...host.vars.images.extra, vars.containerd(host).sandboxImage],
  }));
}

function backUp(vars: RoleVars): ClusterStep {
  return backup.for((host: ClusterHost) => ({ ...vars.backup(host), before: host.vars.versions.kubernetes }));
}

function checkUpgrade(vars: RoleVars, cluster: Nodes): ClusterStep {
  const skippedHosts = listSkippedHosts(cluster);
  const step = upgradePreflight.for((host: ClusterHost) => ({
    ...vars.upgradePreflight(host),
    runc: host.vars.versions.runc,
    skippedHosts,
  }));
  return keepNewer(step);
}

function isNode(host: ClusterHost): boolean {
  return isControlPlane(host) || isWorker(host);
}

await main(import.meta, upgrade);
