#!/usr/bin/env node
import { hostSet, main, play, playbook, withFlags, z } from 'konverge';
import { isClusterHost, ownershipGuard, roleVars } from 'konverge/cluster';
import { kubeadmReset } from 'konverge/roles';
import type { inventory } from '../hosts.ts';

const flags = z.strictObject({
  'whole-cluster': z.boolean().default(false).describe('destroy the whole cluster, including the etcd data'),
});

/** Removes Kubernetes and its data from the selected hosts. See docs/operations/add-remove-nodes.md. */
export const reset = (options: z.output<typeof flags>) =>
  playbook<typeof inventory, 'etcd' | 'workers'>(
    'reset',
    ({ group, leaving }) => {
      const vars = roleVars(group);
      const hosts = hostSet([...group('controlPlane', 'workers').hosts, ...leaving.hosts]);
      return [
        play('Remove Kubernetes from hosts', hosts, [
          kubeadmReset.for((host) => ({ ...vars.kubeadmReset(host), givenUp: options['whole-cluster'] })),
        ]),
      ];
    },
    { optional: ['etcd', 'workers'], scope: isClusterHost, guard: ownershipGuard },
  );

export const resetCommand = withFlags({
  description: `DESTROYS DATA: delete Kubernetes and its data from hosts.
With --whole-cluster that includes etcd, and so everything the cluster stores.
Asks for confirmation; --check shows what would be deleted.`,
  flags,
  book: reset,
  consent: (hosts, options) => {
    const [first, ...others] = hosts;
    const name = others.length === 0 && first !== undefined ? first.name : (first?.vars.cluster.name ?? 'reset');
    const hostCount = `${hosts.length} ${hosts.length === 1 ? 'host' : 'hosts'}`;
    const what = options['whole-cluster']
      ? `this destroys the cluster and deletes all its data on ${hostCount}`
      : `this deletes the Kubernetes data on ${hostCount}`;
    return { name, what };
  },
});

await main(import.meta, resetCommand);
