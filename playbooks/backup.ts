#!/usr/bin/env -S node --import tsx
import { main, play, playbook } from 'konverge';
import { roleVars } from 'konverge/cluster';
import { backup } from 'konverge/roles';
import type { inventory } from '../hosts.ts';

/** All that a lost cluster is made again from, on this machine: docs/backup.md. */
export const backups = playbook<typeof inventory, 'etcd'>(
  'backup',
  ({ group, folder }) => [
    play('This machine has a backup', group('controlPlane'), [backup.for(roleVars(group, folder).backup)]),
  ],
  { optional: ['etcd'], description: "Back up etcd and the cluster's certificates to this machine." },
);

await main(import.meta, backups);
