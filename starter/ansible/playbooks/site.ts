#!/usr/bin/env node
import { main, play, playbook, tasks } from 'konverge';
import type { inventory } from '../hosts.ts';

// Add your roles one at a time: node_modules/konverge/docs/migrating/ansible.md. Run it with: npx konverge site
export const site = playbook<typeof inventory>('site', ({ all }) => [
  play('Connect to all hosts', all, [tasks('connect', async ({ facts, note }) => note(`runs ${facts.os.id}`))]),
]);

await main(import.meta, site);
