#!/usr/bin/env -S node --import tsx
import { main, play, playbook } from 'konverge';
import { bundleHosts, settingsOf } from 'konverge/cluster';
import { bundleWhole, mirror, packageRepos } from 'konverge/roles';
import type { inventory } from '../hosts.ts';

/** A host has a bundle, and all others can install from it: docs/bundle.md. */
export const mirrors = playbook<typeof inventory, 'etcd'>(
  'mirror',
  ({ all, group }) => {
    const to = settingsOf(group);
    return [
      play('A host serves the bundle', bundleHosts(all), [
        bundleWhole.for(to.bundleWhole),
        packageRepos.for(to.packageRepos),
        mirror.for(to.mirror),
      ]),
    ];
  },
  { optional: ['etcd'] },
);

await main(import.meta, mirrors);
