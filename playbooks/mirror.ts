#!/usr/bin/env -S node --import tsx
import { main, play, playbook } from 'konverge';
import { bundleHosts, roleVars } from 'konverge/cluster';
import { bundleVerify, mirror, packageRepos } from 'konverge/roles';
import type { inventory } from '../hosts.ts';

/** A host has a bundle, and all others can install from it: docs/bundle.md. */
export const mirrors = playbook<typeof inventory, 'etcd'>(
  'mirror',
  ({ all, group }) => {
    const to = roleVars(group);
    return [
      play('A host serves the bundle', bundleHosts(all), [
        bundleVerify.for(to.bundleWhole),
        packageRepos.for(to.packageRepos),
        mirror.for(to.mirror),
      ]),
    ];
  },
  { optional: ['etcd'], description: 'Set up a host that serves an offline bundle to the others.' },
);

await main(import.meta, mirrors);
