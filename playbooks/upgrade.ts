#!/usr/bin/env -S node --import tsx
import { extensionPoints, type HostView, hostSet, main, play } from 'konverge';
import {
  addonSteps,
  type ClusterVars,
  checkDownloads,
  cisPlays,
  closingSteps,
  clusterGuard,
  clusterPreflightSteps,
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
  networkImageSteps,
  networkSteps,
  roleVars,
  stageDownloads,
  unusedDownloadsStep,
  upgradeStages,
  usesExternalEtcd,
  usesHelm,
  usesKubeProxy,
  workerPlays,
} from 'konverge/cluster';
import {
  backup,
  backupSchedule,
  buildkit,
  cniPlugins,
  containerd,
  crictl,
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
  nerdctl,
  networkReady,
  nodeDrained,
  runc,
  upgradePreflight,
  verify,
} from 'konverge/roles';
import type { inventory } from '../hosts.ts';

const oneAtATime = { serial: 1, anyErrorsFatal: true } as const;

const isNode = (host: HostView<ClusterVars>): boolean => isControlPlane(host) || isWorker(host);

/** See docs/extending/playbooks.md. */
const points = extensionPoints({ plays: ['beforeUpgrade', 'afterUpgrade'], steps: ['beforeNode', 'afterNode'] });

/** Upgrades an existing cluster to the versions in the vars. See docs/operations/upgrade.md. */
export const upgrade = points.playbook<typeof inventory, 'etcd' | 'workers'>(
  'upgrade',
  (cluster, added) => {
    const { group, folder } = cluster;
    const vars = roleVars(group, folder);
    const backupVars = (host: HostView<ClusterVars>) => ({
      ...vars.backup(host),
      before: host.vars.versions.kubernetes,
    });
    const controlPlane = (step: 'resume' | 'pull' | 'etcd' | 'upgrade') =>
      kubeadmUpgrade.for((host: HostView<ClusterVars>) => ({ ...vars.kubeadmUpgrade(host), step }));
    // Like kubeadm for stacked etcd, an upgrade leaves external etcd with certificates for a year or their whole lifetime.
    const renewal = { renewBelow: 364 };
    const etcdVars = (host: HostView<ClusterVars>) => ({ ...vars.etcd(host), ...renewal, afterIntermediate: true });
    const etcdClientVars = (host: HostView<ClusterVars>) => ({ ...vars.etcdClient(host), ...renewal });
    const nodes = group('controlPlane', 'workers');
    const skippedHosts = nodes.hosts.map(({ name }) => name).filter((name) => cluster.isSelected?.(name) === false);
    const verifyVars = (host: HostView<ClusterVars>) => ({ ...vars.verify(host), skippedHosts });
    const preflightVars = (host: HostView<ClusterVars>) => ({
      ...vars.upgradePreflight(host),
      runc: host.vars.versions.runc,
      skippedHosts,
    });
    const addons = addonSteps(nodes, folder, cluster.isSelected);
    const workers = hostSet(nodes.hosts.filter(isWorker));
    const hosts = hostSet(cluster.all.hosts.filter((host) => isNode(host) || isEtcdMember(host)));
    // containerd's pause image can differ from kubeadm's.
    const imageVars = (host: HostView<ClusterVars>) => ({
      ...vars.kubeImages(host),
      extra: [...host.vars.images.extra, vars.containerd(host).sandboxImage],
    });

    const runtime = [
      runc.for(vars.runc),
      containerd.for(vars.containerd),
      crictl.for(vars.crictl),
      nerdctl.for(vars.nerdctl),
      buildkit.for(vars.buildkit),
    ].map(keepNewer);
    const plugins = keepNewer(cniPlugins.for(vars.cniPlugins));
    const etcdIntermediate = keepNewer(etcdIntermediateStep);
    const etcdMember = keepNewer(etcd.for(etcdVars)).when(usesExternalEtcd);
    const etcdAccess = keepNewer(etcdClient.for(etcdClientVars)).when(usesExternalEtcd);
    const helmProgram = keepNewer(helm.for(vars.helm)).when(usesHelm);
    const network = networkSteps.map(keepNewer);
    // One list for each kind of host, so that `--tags addons` needs no worker.
    const stepsWithFiles = [
      [...runtime, plugins].map((step) => step.when(isNode)),
      [etcdIntermediate, etcdMember].map((step) => step.when(isEtcdMember)),
      [etcdAccess, helmProgram, ...network, ...addons.install].map((step) => step.when(isControlPlane)),
    ];
    // This step never runs. It names the packages that kubelet-upgrade installs.
    const packages = kubePackages.for(vars.kubePackages).when(isNode).tagged(kubeletUpgrade.role);

    // The node stays drained while the runtime is replaced; kubelet-upgrade uncordons it.
    const nodeUpgrade = [
      ...added.beforeNode,
      keepNewer(nodeDrained.for(vars.nodeDrained)),
      ...runtime,
      kubeletUpgrade.for(vars.kubeletUpgrade),
      plugins,
      ...added.afterNode,
      drainGateStep,
    ];
    return [
      play('Resume an interrupted upgrade', group('controlPlane'), [controlPlane('resume')], { anyErrorsFatal: true }),
      play(
        'Run upgrade preflight checks',
        nodes,
        [keepNewer(upgradePreflight.for(preflightVars)), ...clusterPreflightSteps, ...limitSteps(cluster)],
        { anyErrorsFatal: true, endsPrefetch: true },
      ),
      play('Check the downloads', hosts, [checkDownloads([...stepsWithFiles.flat(), packages])], {
        anyErrorsFatal: true,
      }),
      play('Back up etcd and PKI', group('controlPlane'), [backup.for(backupVars)], { anyErrorsFatal: true }),
      ...added.beforeUpgrade,

      // These three plays get all that the later ones need, so that no node is out of service while a download fails.
      play('Download programs, charts and manifests', hosts, stepsWithFiles.map(stageDownloads), {
        anyErrorsFatal: true,
      }),
      play(
        'Install kubeadm and pull images',
        nodes,
        [
          kubeadmPackage.for(vars.kubeadmPackage),
          stageDownloads([packages]),
          kubeImages.for(imageVars),
          ...[controlPlane('pull'), ...networkImageSteps.download.map(keepNewer)].map((step) =>
            step.when(isControlPlane),
          ),
        ],
        { anyErrorsFatal: true },
      ),
      play('Pull the images of the network plugin', nodes, networkImageSteps.pull.map(keepNewer), {
        anyErrorsFatal: true,
      }),
      haproxyPlay('Update haproxy configuration', group),

      // All members must run a certain patch release before the first one moves to the next minor version.
      play(
        'Prepare stacked etcd for its next minor version',
        group('controlPlane'),
        [controlPlane('etcd')],
        oneAtATime,
      ),
      play('Prepare external etcd for its next minor version', group('etcd'), [etcdIntermediate], oneAtATime),
      // Stacked etcd is upgraded by kubeadm.
      play('Upgrade external etcd', group('etcd'), [etcdMember], oneAtATime),
      play('Install etcd client certificates', group('controlPlane'), [etcdAccess]),
      play('Upgrade control-plane components', group('controlPlane'), [controlPlane('upgrade')], oneAtATime),
      // Kubelets follow the API servers, because a kubelet must not be newer than any API server it can reach.
      play('Upgrade control-plane nodes', group('controlPlane'), nodeUpgrade, oneAtATime),
      ...workerPlays('Upgrade worker nodes', workers, nodeUpgrade),

      ...cisPlays(group),
      play('Install admin kubeconfig and backup timer', group('controlPlane'), [
        kubeconfig.for(vars.kubeconfig),
        helmProgram,
        backupSchedule.for(vars.backupSchedule),
      ]),
      play('Upgrade the network plugin', group('controlPlane'), [
        // The plugin gets the settings for this kube-proxy.
        kubeProxyConfig.for(vars.kubeProxyConfig).when((host) => usesKubeProxy(host.vars)),
        ...addons.stages.beforeNetwork,
        ...network,
        ...addons.stages.beforeNetworkReady,
        networkReady.for(vars.networkReady).when(hasNetworkPlugin),
      ]),
      play('Upgrade add-ons', nodes, addons.stages.afterNetworkReady),
      play('Remove unused downloads', hosts, [unusedDownloadsStep]),
      play('Verify the cluster', nodes, [
        ...closingSteps(cluster, 'upgrade'),
        verify.for(verifyVars),
        ...addons.verify,
      ]),
      ...added.afterUpgrade,
    ];
  },
  {
    optional: ['etcd', 'workers'],
    scope: isClusterHost,
    guard: { ...clusterGuard, canSkip: isWorker },
    stages: upgradeStages,
    description: 'Upgrade the cluster to the versions in the vars, draining nodes.',
  },
);

await main(import.meta, upgrade);
