#!/usr/bin/env -S node --import tsx
import { main, play, playbook } from 'konverge';
import { roleVars } from 'konverge/cluster';
import { verify } from 'konverge/roles';
import type { inventory } from '../hosts.ts';

/** Is the cluster what it should be? Reads only. */
export const proof = playbook<typeof inventory, 'etcd'>(
  'verify',
  ({ group }) => [
    play('It is what it should be', group('controlPlane', 'workers'), [verify.for(roleVars(group).verify)]),
  ],
  { optional: ['etcd'], description: 'Check that the cluster works and matches the inventory.' },
);

await main(import.meta, proof);
