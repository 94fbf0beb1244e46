#!/usr/bin/env node
import { main, play, playbook } from 'konverge';
import { isClusterHost, roleVars } from 'konverge/cluster';
import { backup } from 'konverge/roles';
import type { inventory } from '../hosts.ts';

/** Downloads everything needed to restore the cluster. See docs/operations/backup-restore.md. */
export const backupPlaybook = playbook<typeof inventory, 'etcd' | 'workers'>(
  'backup',
  ({ group, folder }) => [
    play('Back up etcd and PKI', group('controlPlane'), [backup.for(roleVars(group, folder).backup)]),
  ],
  {
    optional: ['etcd', 'workers'],
    scope: isClusterHost,
    description: "Back up etcd and the cluster's certificates to this machine.",
  },
);

await main(import.meta, backupPlaybook);
