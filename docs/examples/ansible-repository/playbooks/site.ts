#!/usr/bin/env node
import { main, play, playbook } from 'konverge';
import { ansibleRole } from 'konverge/ansible';
import type { inventory } from '../hosts.ts';
import { motd } from '../roles/motd/index.ts';

// The same play as in site.yml. Only motd has been ported.
export const site = playbook<typeof inventory>('site', ({ all }) => [
  play('Configure all hosts', all, [motd.for(({ vars }) => vars), ansibleRole('accounts'), ansibleRole('backup')]),
]);

await main(import.meta, site);
