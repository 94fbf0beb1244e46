#!/usr/bin/env -S node --import tsx
import { hostSet, main, play, playbook, withFlags, z } from 'konverge';
import { hasMember, settingsOf } from 'konverge/cluster';
import { backupAt, restore, verify } from 'konverge/roles';
import type { inventory } from '../hosts.ts';

/** etcd has the data of a backup again, on all its members: docs/backup.md. `id`: of this restore, should it begin now. */
export const restored = (file: string, id: string) =>
  playbook<typeof inventory, 'etcd'>(
    'restore',
    ({ all, group }) => {
      const backup = backupAt(file);
      const to = settingsOf(group);
      const step = (name: 'stage' | 'stop' | 'swap' | 'serve' | 'refresh' | 'finish') =>
        restore.for((host: (typeof all.hosts)[number]) => ({ ...to.restore(host), ...backup, id, step: name }));
      const controlPlanes = group('controlPlane');
      const nodes = group('controlPlane', 'workers');
      const members = hostSet(all.hosts.filter(hasMember));
      const both = hostSet(all.hosts.filter((host) => hasMember(host) || host.groups.includes('controlPlane')));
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
