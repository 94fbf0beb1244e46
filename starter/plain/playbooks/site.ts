#!/usr/bin/env node
import { main, pkg, play, playbook, tasks } from 'konverge';
import type { inventory } from '../hosts.ts';
import { base } from '../roles/base/index.ts';

// Brings the hosts to the desired state. Run it with: npx konverge site
export const site = playbook<typeof inventory>('site', ({ all, group }) => [
  play('Configure all hosts', all, [base.for(({ vars }) => vars.base)]),
  play('Configure web servers', group('web'), [
    tasks('web-packages', ({ ensure }, { webPackages }) => ensure(webPackages.length > 0 && pkg(webPackages))),
  ]),
]);

await main(import.meta, site);
