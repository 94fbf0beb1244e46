#!/usr/bin/env node
import { main, play, playbook } from 'konverge';
import { bundleHosts, roleVars } from 'konverge/cluster';
import { bundleVerify, mirror, packageRepos } from 'konverge/roles';
import type { inventory } from '../hosts.ts';

/** Serves an offline bundle from one host, so that the others can install from it. See docs/operations/air-gapped.md. */
export const mirrorPlaybook = playbook<typeof inventory, 'etcd' | 'workers'>(
  'mirror',
  ({ all, group }) => {
    const vars = roleVars(group);
    return [
      play('Set up the bundle mirror', bundleHosts(all), [
        bundleVerify.for(vars.bundleVerify),
        packageRepos.for(vars.packageRepos),
        mirror.for(vars.mirror),
      ]),
    ];
  },
  { optional: ['etcd', 'workers'], description: 'Set up a host that serves an offline bundle to the others.' },
);

await main(import.meta, mirrorPlaybook);
