#!/usr/bin/env -S node --import tsx
import { hostSet, main, play, playbook, withFlags, z } from 'konverge';
import { roleVars } from 'konverge/cluster';
import { kubeadmReset } from 'konverge/roles';
import type { inventory } from '../hosts.ts';

const flags = z.strictObject({
  'whole-cluster': z.boolean().default(false).describe('give up the cluster with all that is in it'),
});

/** Hosts are as before Kubernetes: docs/remove.md. */
export const reset = (given: z.output<typeof flags>) =>
  playbook<typeof inventory, 'etcd'>(
    'reset',
    ({ group, leaving }) => {
      const to = roleVars(group);
      const hosts = hostSet([...group('controlPlane', 'workers').hosts, ...leaving.hosts]);
      return [
        play('Hosts are as before Kubernetes', hosts, [
          kubeadmReset.for((host) => ({ ...to.kubeadmReset(host), givenUp: given['whole-cluster'] })),
        ]),
      ];
    },
    { optional: ['etcd'] },
  );

export const resetting = withFlags({
  description: `DESTROYS DATA: delete Kubernetes and its data from hosts.
With --whole-cluster that includes etcd, and so everything the cluster stores.
Asks for confirmation; --check shows what would be deleted.`,
  flags,
  book: reset,
  consent: (hosts, given) => {
    const [first, ...more] = hosts;
    const name = more.length === 0 && first !== undefined ? first.name : (first?.vars.cluster.name ?? 'reset');
    const on = `${hosts.length} ${hosts.length === 1 ? 'host' : 'hosts'}`;
    const what = given['whole-cluster']
      ? `the cluster is given up: all that it holds is deleted on ${on}`
      : `what Kubernetes left is deleted on ${on}`;
    return { name, what };
  },
});

await main(import.meta, resetting);
