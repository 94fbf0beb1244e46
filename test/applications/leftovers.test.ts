import { expect, test } from 'vitest';
import { postgres } from '../../applications/postgres/index.ts';
import { fakeHosts, host } from '../../entries/testing.ts';
import { tasks } from '../../lib/index.ts';

test('the server of a role that has moved is a leftover, and its unit comes before its files', async () => {
  const directory = '/etc/postgresql/15/main';
  const files = {
    [`${directory}/pg_hba.conf`]: '# BEGIN access (konverge)\nhost all all ::1/128 reject\n# END access (konverge)\n',
    [`${directory}/conf.d/konverge.conf`]: '',
    [`${directory}/conf.d/konverge-restart.conf`]: '',
  };
  const state = { files, units: { 'postgresql@15-main': { enabled: true, running: true } } };
  const hosts = fakeHosts({ hosts: [host('db1', '192.0.2.11')], state });
  const access = [{ database: 'shop', user: 'shop', from: ['192.0.2.5'] }];
  const server = tasks('shop', ({ use }) => use(postgres({ settings: { listen_addresses: '*' }, access })));
  const site = { playbook: 'site' };

  await hosts.run(server, 'db1', site);
  expect((await hosts.run(server, 'db1', site)).undeclared).toEqual([]);

  const { undeclared = [] } = await hosts.run(
    tasks('shop', ({ ensure }) => ensure([])),
    'db1',
    site,
  );
  expect(undeclared.map(({ kind, name }) => `${kind} ${name}`)).toEqual([
    'service postgresql@15-main.service',
    'block /etc/postgresql/15/main/pg_hba.conf: access',
    'file /etc/postgresql/15/main/conf.d/konverge-restart.conf',
    'file /etc/postgresql/15/main/conf.d/konverge.conf',
  ]);
});
