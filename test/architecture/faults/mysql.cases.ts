import { onTestFinished } from 'vitest';
import * as k from '../../../entries/mysql.ts';
import { type AnyResource, secret, sh } from '../../../lib/index.ts';
import { hostWith } from '../../applications/mysql/host.ts';
import { mariadbHost } from '../../applications/mysql/role-host.ts';
import { startMysql } from '../../support/mysql-server.ts';
import type { FaultCases } from './case.ts';

async function runAfter(sql: string, declare: (socket: string) => AnyResource): Promise<void> {
  const server = await startMysql('MariaDB');
  onTestFinished(() => server.stop());
  await server.sql(`CREATE USER ada@'%'; CREATE DATABASE shop; ${sql}`);
  await hostWith(server.environment).run([declare(server.socket)]);
}

const ada = (socket: string) => ({ socket, host: '%' });

export const cases: FaultCases = {
  async 'mysql-several-servers'() {
    const host = await mariadbHost();
    await host.put('/etc/systemd/system/mariadb@.service', '[Service]\nExecStart=/bin/sleep infinity\n');
    await host.sh(sh`systemctl start mariadb@second`);
    await host.hosts.run(k.mariadb({ settings: { max_connections: 50 } }), 'web1');
  },
  async 'mysql-setting-ignored'() {
    const host = await mariadbHost();
    await host.put('/etc/mysql/mariadb.conf.d/tuning.cnf', '[mysqld]\nmax_connections = 70\n');
    await host.hosts.run(k.mariadb({ settings: { max_connections: 50 } }), 'web1');
  },
  'mysql-login-blocked': () =>
    runAfter("CREATE USER ''@localhost", (socket) =>
      k.mysqlUser('ada', { ...ada(socket), password: secret('example') }),
    ),
  'mysql-login-remains': () => runAfter('', (socket) => k.mysqlUserAbsent('ada', { socket })),
  'mysql-grant-exceeded': () =>
    runAfter("GRANT ALL ON `sho%`.* TO ada@'%'", (socket) =>
      k.mysqlGrantAbsent('ada', { ...ada(socket), database: 'shop' }),
    ),
  'mysql-database-missing': () =>
    runAfter('', (socket) => k.mysqlGrant('ada', { ...ada(socket), database: 'shpo', privileges: ['SELECT'] })),
};
