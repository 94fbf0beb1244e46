#!/usr/bin/env -S node --import tsx
import { main, play, playbook, withFlags, z } from 'konverge';
import { leavingHosts, roleVars } from 'konverge/cluster';
import { haproxy, hostname, keepalived, kubeadmLeave } from 'konverge/roles';
import type { inventory } from '../hosts.ts';

const flags = z.strictObject({
  wait: z.coerce
    .number()
    .int()
    .positive()
    .default(300)
    .describe('seconds for the pods of a host to go')
    .meta({ examples: [600] }),
  'delete-alone': z.boolean().default(false).describe('also pods that nothing makes anew'),
});

/** Hosts with `state: 'leaving'` are out of the cluster, and as before Kubernetes: docs/remove.md. */
export const remove = (given: z.output<typeof flags>) =>
  playbook<typeof inventory, 'etcd'>(
    'remove',
    ({ all, group, leaving }) => {
      const to = roleVars(group);
      const who = { leaving: leavingHosts(leaving), drainSeconds: given.wait, deleteAlone: given['delete-alone'] };
      return [
        play('No request is sent to those who leave', group('controlPlane'), [haproxy.for(to.haproxy)]),
        // The VIP must not do without a host that goes on claiming it.
        play(
          'They are out of the cluster',
          group('controlPlane'),
          [kubeadmLeave.for((host) => ({ ...to.kubeadmLeave(host), ...who }))],
          { anyErrorsFatal: true },
        ),
        play('The VIP does without them', group('controlPlane'), [keepalived.for(to.keepalived)]),
        play('Nobody knows their names any more', all, [hostname.for(to.hostname)]),
      ];
    },
    { optional: ['etcd'] },
  );

export const removing = withFlags({
  description: `DESTROYS DATA: remove the hosts marked state: 'leaving'.
Drains them, takes them out of the cluster and deletes their Kubernetes data.
Asks for confirmation; --check shows what would be deleted.`,
  flags,
  book: remove,
  consent: (_hosts, _given, leaving) => {
    const names = leaving.map(({ name }) => name).join(',');
    return { name: names, what: `${names} leaves the cluster, and what Kubernetes keeps there is deleted` };
  },
});

await main(import.meta, removing);
