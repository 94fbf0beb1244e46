#!/usr/bin/env node
import { type HostView, main, play, playbook } from 'konverge';
import { addonSteps, type ClusterVars, isClusterHost, roleVars } from 'konverge/cluster';
import { verify } from 'konverge/roles';
import type { inventory } from '../hosts.ts';

/** Checks the cluster's health without changing anything. */
export const verifyPlaybook = playbook<typeof inventory, 'etcd' | 'workers'>(
  'verify',
  ({ group, folder, isSelected }) => {
    const nodes = group('controlPlane', 'workers');
    const vars = roleVars(group);
    const skippedHosts = nodes.hosts.map(({ name }) => name).filter((name) => isSelected?.(name) === false);
    return [
      play('Verify the cluster', nodes, [
        verify.for((host: HostView<ClusterVars>) => ({ ...vars.verify(host), standalone: true, skippedHosts })),
        ...addonSteps(nodes, folder, isSelected, { standalone: true }).verify,
      ]),
    ];
  },
  {
    optional: ['etcd', 'workers'],
    scope: isClusterHost,
    description: 'Check that the cluster works and matches the inventory.',
  },
);

await main(import.meta, verifyPlaybook);
