#!/usr/bin/env node
import { badInput, hostSet, main, play, playbook, withFlags, z } from 'konverge';
import { cisPlays, isClusterHost, isEtcdMember, ownershipGuard, restoreGuard, roleVars } from 'konverge/cluster';
import { resolveBackupFile, restore, restoreMember, verify } from 'konverge/roles';
import type { inventory } from '../hosts.ts';

/** Restores a backup on all etcd members. `id` identifies the restore unless one is resumed. See docs/operations/backup-restore.md. */
export const restorePlaybook = (file: string, id: string) =>
  playbook<typeof inventory, 'etcd' | 'workers'>(
    'restore',
    ({ all, group }) => {
      const backup = resolveBackupFile(file);
      const vars = roleVars(group);
      const step = (name: 'stage' | 'stop' | 'swap' | 'serve' | 'refresh' | 'finish' | 'secrets' | 'dns') =>
        restore.for((host: (typeof all.hosts)[number]) => ({ ...vars.restore(host), ...backup, id, step: name }));
      const controlPlanes = group('controlPlane');
      const nodes = group('controlPlane', 'workers');
      const members = hostSet(all.hosts.filter(isEtcdMember));
      const etcdAndControlPlane = hostSet(
        all.hosts.filter((host) => isEtcdMember(host) || host.groups.includes('controlPlane')),
      );
      // The cluster is often down when a restore begins, so nothing tells which pods of other parties were healthy.
      const verifyVars = (host: (typeof all.hosts)[number]) => ({ ...vars.verify(host), managedPodsOnly: true });
      const fatal = { anyErrorsFatal: true };
      return [
        play('Stage and verify the etcd snapshot', etcdAndControlPlane, [step('stage')], fatal),
        play('Stop etcd and the control plane', etcdAndControlPlane, [step('stop')], fatal),
        play('Restore etcd from the snapshot', members, [step('swap')], fatal),
        play('Start the control plane', controlPlanes, [step('serve')], fatal),
        play('Restart kubelets', nodes, [step('refresh')]),
        play('Restart kube-system pods', etcdAndControlPlane, [step('finish')]),
        ...cisPlays(group),
        play('Verify the cluster', nodes, [verify.for(verifyVars)]),
        play('Rewrite the restored Secrets', controlPlanes, [step('secrets')], fatal),
        play('Spread CoreDNS over the nodes', controlPlanes, [step('dns')]),
      ];
    },
    { optional: ['etcd', 'workers'], scope: isClusterHost, guard: restoreGuard },
  );

/** Replaces one etcd member, which gets its data from the others. */
const memberPlaybook = (name: string, id: string) =>
  playbook<typeof inventory, 'etcd' | 'workers'>(
    'restore',
    ({ all, group }) => {
      const vars = roleVars(group);
      const members = all.hosts.filter(isEtcdMember);
      const target = hostSet(members.filter((host) => host.name === name));
      if (target.hosts.length === 0) {
        const fix = `name one of ${members.map((host) => host.name).join(', ')}`;
        throw badInput(`--member: ${name} is not the host of an etcd member`, { fix });
      }
      return [
        play('Replace the etcd member', target, [
          restoreMember.for((host: (typeof all.hosts)[number]) => ({ ...vars.restoreMember(host), id })),
        ]),
        ...cisPlays(group),
      ];
    },
    { optional: ['etcd', 'workers'], scope: isClusterHost, guard: ownershipGuard },
  );

export const restoreCommand = withFlags({
  description: `DESTROYS DATA: replace the contents of etcd with a backup.
Everything stored since the backup is lost, and the API is down for minutes.
With --member, restores only that member, from the others, while the API runs.
Asks for confirmation; --check shows what would change.`,
  flags: z.strictObject({
    from: z
      .string()
      .optional()
      .describe('backup file to restore')
      .meta({ examples: ['backups/lab-2026-12-19T183012Z.tgz'] }),
    member: z
      .string()
      .optional()
      .describe('host whose damaged etcd member to replace')
      .meta({ examples: ['cp2'] }),
  }),
  book({ from, member }) {
    const id = new Date().toISOString().replaceAll(/[:.]/g, '');
    if (from !== undefined && member === undefined) return restorePlaybook(from, id);
    if (member !== undefined && from === undefined) return memberPlaybook(member, id);
    throw badInput(from === undefined ? '--member or --from is required' : '--member and --from cannot be combined', {
      fix: 'use --from FILE to roll the cluster back to a backup, or --member HOST to replace one etcd member',
    });
  },
  consent: ([first], { from, member }) =>
    member === undefined
      ? {
          name: first?.vars.cluster.name ?? '',
          what: `this rolls the cluster back to ${from}; newer data is lost and the API is down for minutes`,
        }
      : {
          name: member,
          what: `this sets the etcd data of ${member} aside, and replaces it with that of the other members`,
        },
});

await main(import.meta, restoreCommand);
