#!/usr/bin/env -S node --import tsx
import { main, play, playbook } from 'konverge';
import { addonSteps, isClusterHost, roleVars } from 'konverge/cluster';
import { verify } from 'konverge/roles';
import type { inventory } from '../hosts.ts';

/** Checks the cluster's health without changing anything. */
export const verifyPlaybook = playbook<typeof inventory, 'etcd' | 'workers'>(
  'verify',
  ({ group, folder, isSelected }) => {
    const nodes = group('controlPlane', 'workers');
    return [
      play('Verify the cluster', nodes, [
        verify.for(roleVars(group).verify),
        ...addonSteps(nodes, folder, isSelected).verify,
      ]),
    ];
  },
  {
    optional: ['etcd', 'workers'],
    scope: isClusterHost,
    description: 'Check that the cluster works and matches the inventory.',
  },
);

/** @deprecated Use `verifyPlaybook`. */
export const proof = verifyPlaybook;

await main(import.meta, verifyPlaybook);
