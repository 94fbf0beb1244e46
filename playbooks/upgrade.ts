#!/usr/bin/env -S node --import tsx
import { type HostView, main, play, playbook } from 'konverge';
import { type ClusterVars, hasNetworkPlugin, networkSteps, roleVars, usesExternalEtcd } from 'konverge/cluster';
import {
  backup,
  backupSchedule,
  buildkit,
  cniPlugins,
  containerd,
  crictl,
  etcd,
  etcdClient,
  haproxy,
  kubeadmPackage,
  kubeadmUpgrade,
  kubeconfig,
  kubeImages,
  kubeletUpgrade,
  nerdctl,
  networkReady,
  nodeDrained,
  runc,
  upgradePreflight,
  verify,
} from 'konverge/roles';
import type { inventory } from '../hosts.ts';

const carefully = { serial: 1, anyErrorsFatal: true } as const;

/** A cluster that stands gets the versions that the vars name; see docs/upgrade.md. */
export const upgrade = playbook<typeof inventory, 'etcd'>(
  'upgrade',
  ({ group, folder }) => {
    const to = roleVars(group, folder);
    const backupOf = (host: HostView<ClusterVars>) => ({ ...to.backup(host), before: host.vars.versions.kubernetes });
    const controlPlane = (step: 'resume' | 'upgrade') =>
      kubeadmUpgrade.for((host: HostView<ClusterVars>) => ({ ...to.kubeadmUpgrade(host), step }));
    const nodes = group('controlPlane', 'workers');
    // The kubelet last: it gives the node back. Until then its pods are elsewhere.
    const upgradedNode = [
      nodeDrained.for(to.nodeDrained),
      runc.for(to.runc),
      containerd.for(to.containerd),
      crictl.for(to.crictl),
      nerdctl.for(to.nerdctl),
      buildkit.for(to.buildkit),
      kubeletUpgrade.for(to.kubeletUpgrade),
      cniPlugins.for(to.cniPlugins),
    ];
    return [
      play('What broke off runs again', group('controlPlane'), [controlPlane('resume')], { anyErrorsFatal: true }),
      play('The cluster can be upgraded', nodes, [upgradePreflight.for(to.upgradePreflight)], { anyErrorsFatal: true }),
      play('There is a way back', group('controlPlane'), [backup.for(backupOf)], { anyErrorsFatal: true }),

      play(
        'Every host has what the upgrade needs',
        nodes,
        [kubeadmPackage.for(to.kubeadmPackage), kubeImages.for(to.kubeImages)],
        { anyErrorsFatal: true },
      ),
      play('An API server can be taken out of service', group('controlPlane'), [haproxy.for(to.haproxy)]),

      // kubeadm upgrades a stacked one itself.
      play('etcd runs by itself', group('etcd'), [etcd.for(to.etcd).when(usesExternalEtcd)], carefully),
      play('API servers may speak to it', group('controlPlane'), [
        etcdClient.for(to.etcdClient).when(usesExternalEtcd),
      ]),
      play('Control planes', group('controlPlane'), [controlPlane('upgrade')], carefully),
      // Only now: a kubelet must not be newer than any API server that it may be led to.
      play('Nodes of control planes', group('controlPlane'), upgradedNode, carefully),
      play('Workers', group('workers'), upgradedNode, { serial: '10%', anyErrorsFatal: true }),

      play('Its administrators can speak to it', group('controlPlane'), [
        kubeconfig.for(to.kubeconfig),
        backupSchedule.for(to.backupSchedule),
      ]),
      play('Pods have a network', group('controlPlane'), [
        ...networkSteps,
        networkReady.for(to.networkReady).when(hasNetworkPlugin),
      ]),
      play('It is what it should be', nodes, [verify.for(to.verify)]),
    ];
  },
  { optional: ['etcd'], description: 'Upgrade the cluster to the versions in the vars, draining nodes.' },
);

await main(import.meta, upgrade);
