import { main, play, playbook } from 'konverge';
import type { inventory } from '../hosts.ts';
import { admins } from '../roles/admins/index.ts';
import { database } from '../roles/database/index.ts';
import { metrics } from '../roles/metrics/index.ts';
import { sshd } from '../roles/sshd/index.ts';
import { website } from '../roles/website/index.ts';

export const site = playbook<typeof inventory>('site', ({ all, group }) => [
  play('Configure all hosts', all, [
    admins.for(({ vars }) => vars.admins),
    sshd.for(({ vars }) => vars.sshd),
    metrics(),
  ]),
  play('Prepare the database host', group('db'), [database.for(({ vars }) => vars.database)]),
  play('Deploy the website', group('web'), [website.for(({ vars }) => vars.website)], { serial: 1 }),
]);

await main(import.meta, site);
