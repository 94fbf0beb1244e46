#!/usr/bin/env node
import { main, play, playbook } from 'konverge';
import { haproxyPlay, isClusterHost, maintenanceGuard, roleVars, usesExternalEtcd } from 'konverge/cluster';
import { etcdDefrag } from 'konverge/roles';
import type { inventory } from '../hosts.ts';

const oneAtATime = { serial: 1, anyErrorsFatal: true } as const;

/** Reclaims unused space in the etcd database and clears a NOSPACE alarm. See docs/operations/etcd-maintenance.md. */
export const defrag = playbook<typeof inventory, 'etcd' | 'workers'>(
  'defrag',
  ({ group }) => {
    const vars = roleVars(group);
    const defragment = etcdDefrag.for(vars.etcdDefrag);
    return [
      haproxyPlay('Update haproxy configuration', group),
      play(
        'Defragment stacked etcd',
        group('controlPlane'),
        [defragment.when((host) => !usesExternalEtcd(host))],
        oneAtATime,
      ),
      play('Defragment external etcd', group('etcd'), [defragment.when(usesExternalEtcd)], oneAtATime),
    ];
  },
  {
    optional: ['etcd', 'workers'],
    scope: isClusterHost,
    guard: maintenanceGuard,
    description: 'Defragment etcd, one member at a time, and clear a NOSPACE alarm.',
  },
);

await main(import.meta, defrag);
