#!/usr/bin/env -S node --import tsx
import { hostSet, main, play, playbook, withFlags, z } from 'konverge';
import { isEtcdMember, roleVars } from 'konverge/cluster';
import { resolveBackupFile, restore, verify } from 'konverge/roles';
import type { inventory } from '../hosts.ts';

/** etcd has the data of a backup again, on all its members: docs/backup.md. `id`: of this restore, should it begin now. */
export const restored = (file: string, id: string) =>
  playbook<typeof inventory, 'etcd'>(
    'restore',
    ({ all, group }) => {
      const backup = resolveBackupFile(file);
      const to = roleVars(group);
      const step = (name: 'stage' | 'stop' | 'swap' | 'serve' | 'refresh' | 'finish') =>
        restore.for((host: (typeof all.hosts)[number]) => ({ ...to.restore(host), ...backup, id, step: name }));
      const controlPlanes = group('controlPlane');
      const nodes = group('controlPlane', 'workers');
      const members = hostSet(all.hosts.filter(isEtcdMember));
      const both = hostSet(all.hosts.filter((host) => isEtcdMember(host) || host.groups.includes('controlPlane')));
      const together = { anyErrorsFatal: true };
      return [
        play('The data of the backup lie beside those of now', both, [step('stage')], together),
        play('Nobody serves the old data', both, [step('stop')], together),
        play('etcd has the data of the backup', members, [step('swap')], together),
        play('API servers serve them', controlPlanes, [step('serve')], together),
        play('Every kubelet looks at them', nodes, [step('refresh')]),
        play('So does everybody else', both, [step('finish')]),
        play('It is what it should be', nodes, [verify.for(to.verify)]),
      ];
    },
    { optional: ['etcd'] },
  );

export const restoring = withFlags({
  description: `DESTROYS DATA: replace the contents of etcd with a backup.
Everything stored since the backup is lost, and the API is down for minutes.
Asks for confirmation; --check shows what would change.`,
  flags: z.strictObject({
    from: z
      .string()
      .describe('the backup that is put back')
      .meta({ examples: ['backups/lab-2026-12-19T183012Z.tgz'] }),
  }),
  book: ({ from }) => restored(from, new Date().toISOString().replaceAll(/[:.]/g, '')),
  consent: ([first], { from }) => ({
    name: first?.vars.cluster.name ?? '',
    what: `the cluster goes back to ${from}: what it has stored since then is lost, and it has no API for minutes`,
  }),
});

await main(import.meta, restoring);
