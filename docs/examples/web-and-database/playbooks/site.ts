import { firstHost, main, play, playbook } from 'konverge';
import type { inventory } from '../hosts.ts';
import { admins } from '../roles/admins/index.ts';
import { database } from '../roles/database/index.ts';
import { shop } from '../roles/shop/index.ts';
import { sshd } from '../roles/sshd/index.ts';
import { upgrades } from '../roles/upgrades/index.ts';

export const site = playbook<typeof inventory>('site', ({ all, group }) => {
  const clients = group('web').hosts.map(({ address }) => address);
  const { address } = firstHost(group('db'));

  return [
    play('Configure all hosts', all, [
      admins.for(({ vars }) => vars.admins),
      sshd.for(({ vars }) => vars.sshd),
      upgrades,
    ]),
    play('Run the database', group('db'), [
      database.for(({ vars: { passwords, restoreFrom } }) => ({ passwords, restoreFrom, clients })),
    ]),
    play('Deploy the shop', group('web'), [
      shop.for(({ vars }) => ({ ...vars.shop, database: address, password: vars.passwords[vars.shop.login] })),
    ]),
  ];
});

await main(import.meta, site);
