#!/usr/bin/env -S node --import tsx
import { main, play, playbook } from 'konverge';
import { roleVars, usesExternalEtcd } from 'konverge/cluster';
import { etcdDefrag, haproxy } from 'konverge/roles';
import type { inventory } from '../hosts.ts';

const carefully = { serial: 1, anyErrorsFatal: true } as const;

/** etcd's files are hardly larger than its data, and one that was full takes writes again; see docs/defrag.md. */
export const defrag = playbook<typeof inventory, 'etcd'>(
  'defrag',
  ({ group }) => {
    const to = roleVars(group);
    const members = etcdDefrag.for(to.etcdDefrag);
    return [
      play('An API server can be taken out of service', group('controlPlane'), [haproxy.for(to.haproxy)]),
      play(
        'etcd on control planes',
        group('controlPlane'),
        [members.when((host) => !usesExternalEtcd(host))],
        carefully,
      ),
      play('etcd by itself', group('etcd'), [members.when(usesExternalEtcd)], carefully),
    ];
  },
  { optional: ['etcd'], description: 'Defragment etcd, one member at a time, and clear its space alarm.' },
);

await main(import.meta, defrag);
