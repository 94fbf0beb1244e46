import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import * as k from '../../../entries/postgres.ts';
import { secret, sh } from '../../../lib/index.ts';
import { buildLastRelease, hasLastRelease } from '../../compat/releases.ts';
import { installIn } from '../../support/install-package.ts';
import { tempDir } from '../../support/resource-harness.ts';
import { addresses, startCluster } from './cluster.ts';

const password = 'example password';
const users = ['shop', 'reports', 'admin', 'unnamed'];
const vars = {
  settings: { listen_addresses: '*', work_mem: '8MB' },
  access: [
    { database: 'shop', user: 'shop', from: [addresses[0]], tls: true },
    { database: 'all', user: 'reports', from: [addresses[0]] },
  ],
};

const files = {
  'hosts.ts': `import { defineInventory, groupVars, z } from 'konverge';
export const inventory = defineInventory({ vars: groupVars('group_vars', z.strictObject({})), hosts: { web1: { address: '127.0.0.1', local: true } }, groups: {} });`,
  'site.ts': `import { main, play, playbook, secret, tasks } from 'konverge';
import * as k from 'konverge/postgres';
const shop = tasks('shop', async ({ ensure, use }) => {
  await use(k.postgres(${JSON.stringify(vars)}));
  await ensure(
    ${JSON.stringify(users)}.map((name) => k.postgresUser(name, { password: secret(${JSON.stringify(password)}) })),
    k.postgresDatabase('shop', { owner: 'shop' }),
    k.postgresGrant('reports', { database: 'shop', access: 'read', futureTablesOf: 'shop' }),
  );
});
await main(import.meta, playbook('site', ({ all }) => [play('Shop', all, [shop])]));`,
};

test.runIf(hasLastRelease())(
  '[needs the git history] what the last release has created loses only the access that tls forbids',
  async () => {
    const [server, release, project] = await Promise.all([startCluster(), buildLastRelease(), tempDir()]);
    for (const [name, text] of Object.entries(files)) writeFileSync(join(project, name), text);
    mkdirSync(join(project, 'group_vars'));
    installIn(project, release);

    await server.sh(sh`echo 'host all all 0.0.0.0/0 md5' >>${server.directory}/pg_hba.conf
cd ${project}; KONVERGE_TYPE_CHECK=0 ${process.execPath} --import tsx site.ts >&2`);
    await server.sql('ALTER ROLE admin SUPERUSER CREATEDB; GRANT pg_monitor TO unnamed');
    expect(await server.logIn({ user: 'shop', password, database: 'shop' }, 'CREATE TABLE orders ()')).toBe('');

    const abilities = `SELECT has_table_privilege('orders', 'SELECT'), rolsuper, rolcreatedb, pg_has_role('pg_monitor', 'USAGE'),
  pg_postmaster_start_time() FROM pg_roles WHERE rolname = user`;
    async function observe() {
      const logins = users.flatMap((user) => ['require', 'disable'].map((sslmode) => ({ user, sslmode })));
      const results = logins.map(async (login) => [
        `${login.user} ${login.sslmode}`,
        await server.logIn({ ...login, password, database: 'shop', address: addresses[0] }, abilities),
      ]);
      return Object.fromEntries(await Promise.all(results));
    }
    const before = await observe();
    expect(Object.values(before).join()).not.toMatch(/FATAL|ERROR/);

    const { changes } = await server.deploy(vars, [
      ...users.map((name) => k.postgresUser(name, { password: secret(password) })),
      k.postgresDatabase('shop', { owner: 'shop' }),
      k.postgresGrant('reports', { database: 'shop', access: 'read', futureTablesOf: 'shop' }),
    ]);
    expect(Object.keys(changes)).toEqual([
      `block ${server.directory}/pg_hba.conf: require TLS`,
      `service postgresql@${server.cluster.replace('/', '-')}`,
    ]);
    expect(await observe()).toEqual({ ...before, 'shop disable': expect.stringMatching('rejects connection') });
  },
  300_000,
);
