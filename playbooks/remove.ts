#!/usr/bin/env node
import { main, play, playbook, withFlags, z } from 'konverge';
import {
  type ClusterHost,
  clusterPreflightSteps,
  firewallListsHosts,
  firewallSteps,
  haproxyPlay,
  hostnameStep,
  isClusterHost,
  isControlPlane,
  keepalivedStep,
  keepInstalled,
  lastWorkerPlays,
  leavingHosts,
  maintenanceGuard,
  networkSteps,
  roleVars,
  usesExternalEtcd,
} from 'konverge/cluster';
import { backupSchedule, certificateSchedule, kubeadmLeave } from 'konverge/roles';
import type { inventory } from '../hosts.ts';

const flags = z.strictObject({
  wait: z.coerce
    .number()
    .int()
    .positive()
    .default(300)
    .describe('seconds to wait for a node to drain (default 300)')
    .meta({ examples: [600] }),
  'delete-unmanaged-pods': z.boolean().optional().describe('also delete pods that have no controller'),
  'abandon-local-volumes': z.boolean().optional().describe('also remove nodes that have the only copy of a volume'),
});

/** Removes the hosts with `state: 'leaving'` from the cluster and resets them. See docs/operations/add-remove-nodes.md. */
export const remove = (options: z.output<typeof flags>) =>
  playbook<typeof inventory, 'etcd' | 'workers'>(
    'remove',
    (cluster) => {
      const { all, group, leaving } = cluster;
      const hasFewNodes = group('controlPlane', 'workers').hosts.length < 3;
      const vars = roleVars(group);
      const deleteUnmanagedPods = options['delete-unmanaged-pods'] === true;
      const abandonLocalVolumes = options['abandon-local-volumes'] === true;
      const removal = {
        leaving: leavingHosts(leaving),
        drainSeconds: options.wait,
        deleteUnmanagedPods,
        abandonLocalVolumes,
      };
      return [
        ...lastWorkerPlays(cluster),
        // A replica that needs a node of its own would stay Pending, and its disruption budget would block the next drain.
        play(
          'Fit the network plugin to the remaining nodes',
          group('controlPlane'),
          hasFewNodes ? [...clusterPreflightSteps, ...networkSteps.map(keepInstalled)] : [],
          { anyErrorsFatal: true },
        ),
        haproxyPlay('Remove leaving nodes from haproxy', group),
        // A failure is fatal: a host that still claims the VIP must stay in its peers' keepalived configuration.
        play(
          'Drain and remove nodes',
          group('controlPlane'),
          [kubeadmLeave.for((host) => ({ ...vars.kubeadmLeave(host), ...removal }))],
          { anyErrorsFatal: true },
        ),
        play('Remove leaving nodes from keepalived', group('controlPlane'), [keepalivedStep(group)]),
        // A replacement may be in the inventory before it has joined, and a timer would fail there.
        play('Update the backup timer', group('controlPlane'), [
          backupSchedule.for((host: ClusterHost) => ({ ...vars.backupSchedule(host), onlyUpdate: true })),
        ]),
        // They sign and approve certificates for the nodes that they list.
        play('Update the certificate timers', group('controlPlane', 'etcd'), [
          certificateSchedule
            .for((host: ClusterHost) => ({ ...vars.certificateSchedule(host), onlyUpdate: true }))
            .when((host) => isControlPlane(host) || usesExternalEtcd(host)),
        ]),
        play('Delete removed nodes from /etc/hosts', all, [hostnameStep(vars)]),
        play(
          'Close the firewall to removed nodes',
          all,
          firewallSteps(vars, group('controlPlane').hosts).map((step) => step.when(firewallListsHosts)),
        ),
      ];
    },
    { optional: ['etcd', 'workers'], scope: isClusterHost, guard: maintenanceGuard },
  );

export const removeCommand = withFlags({
  description: `DESTROYS DATA: remove the hosts marked state: 'leaving'.
Drains them, takes them out of the cluster and deletes their Kubernetes data.
Asks for confirmation; --check shows what would be deleted.`,
  flags,
  book: remove,
  consent: (_hosts, _options, leaving) => {
    const names = leaving.map(({ name }) => name).join(',');
    return { name: names, what: `this removes ${names} from the cluster and deletes the Kubernetes data there` };
  },
});

await main(import.meta, removeCommand);
