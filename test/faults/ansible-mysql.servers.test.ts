/* evidence
needs: no lab
covers: [applications/mysql]
proves:
  Users, databases and grants of MariaDB and MySQL, compared with Ansible's modules: hosts without a cluster
*/

import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import * as k from '../../entries/mysql.ts';
import { secret } from '../../lib/index.ts';
import { hostWith } from '../applications/mysql/host.ts';
import { installAnsibleWithCollections } from '../support/ansible.ts';
import { type MysqlServer, startMysql } from '../support/mysql-server.ts';

async function runTasks({ folder, socket }: MysqlServer, calls: readonly (readonly [string, object])[]): Promise<void> {
  const login = { login_unix_socket: socket, login_user: 'root' };
  const tasks = calls.map(([module, args]) => ({ [`community.mysql.mysql_${module}`]: { ...login, ...args } }));
  // Debian's Python has PyMySQL.
  const vars = { ansible_python_interpreter: '/usr/bin/python3' };
  writeFileSync(join(folder, 'play.json'), JSON.stringify([{ hosts: 'localhost', gather_facts: false, vars, tasks }]));

  const env = { PATH: process.env['PATH'], HOME: folder, ANSIBLE_REMOTE_TEMP: folder, LC_ALL: 'C.UTF-8' };
  const program = join(installAnsibleWithCollections(), 'ansible-playbook');
  await promisify(execFile)(program, ['play.json'], { cwd: folder, env }).catch(({ stdout, stderr }) => {
    throw new Error(stdout + stderr);
  });
}

/** MariaDB's SHOW GRANTS includes the hash. MySQL's hashes are salted, so logins compare those. */
async function describeState(server: MysqlServer, password: string): Promise<readonly string[]> {
  const accounts = await server.sql("SELECT CONCAT(QUOTE(User), '@', QUOTE(Host)) FROM mysql.user ORDER BY 1");
  const grants = accounts.split('\n').map((account) => `SHOW GRANTS FOR ${account};`);
  const state = await server.sql(`${grants.join('')} SELECT User, Host, plugin FROM mysql.user ORDER BY 1, 2;
SELECT * FROM information_schema.SCHEMATA ORDER BY SCHEMA_NAME`);

  return [...state.split('\n'), await server.sql('SELECT CURRENT_USER()', { user: 'shop', password })];
}

test.each(['MariaDB', 'MySQL 8.4'] as const)('%s ends in the same state', async (flavor) => {
  const [theirs, ours] = await Promise.all([startMysql(flavor), startMysql(flavor)]);
  onTestFinished(async () => {
    await Promise.all([theirs.stop(), ours.stop()]);
  });
  const { converge, run } = hostWith(ours.environment);

  // By default, Ansible asks for mysql_native_password, which MySQL 8.4 does not load.
  const login = (password: string) =>
    flavor === 'MariaDB' ? { password } : { plugin: 'caching_sha2_password', plugin_auth_string: password };

  const declare = ({ socket }: MysqlServer) => [
    k.mysqlDatabase('shop', { socket }),
    k.mysqlDatabase('old-shop', { socket, collation: 'latin1_bin' }),
    k.mysqlUser('shop', { socket, password: secret('first word') }),
    k.mysqlGrant('shop', { socket, database: 'shop', privileges: ['ALL'] }),
    k.mysqlUser('backup', { socket, host: '127.1.%', password: secret('other word') }),
    k.mysqlGrant('backup', { socket, host: '127.1.%', database: '*', privileges: ['PROCESS', 'REPLICATION CLIENT'] }),
    k.mysqlGrant('backup', { socket, host: '127.1.%', database: 'old-shop', privileges: ['SELECT', 'LOCK TABLES'] }),
  ];
  await converge(...declare(ours));
  await runTasks(theirs, [
    ['db', { name: 'shop', encoding: 'utf8mb4' }],
    ['db', { name: 'old-shop', collation: 'latin1_bin' }],
    ['user', { name: 'shop', ...login('first word'), priv: 'shop.*:ALL' }],
    [
      'user',
      {
        name: 'backup',
        host: '127.1.%',
        ...login('other word'),
        priv: '*.*:PROCESS,REPLICATION CLIENT/old-shop.*:SELECT,LOCK TABLES',
      },
    ],
  ]);
  expect(await describeState(ours, 'first word')).toEqual(await describeState(theirs, 'first word'));
  expect(await run(declare(theirs)), "the changes on Ansible's server").toEqual([]);

  const { socket } = ours;
  await converge(
    k.mysqlUser('shop', { socket, password: secret('second word') }),
    k.mysqlGrant('shop', { socket, database: 'shop', privileges: ['SELECT', 'INSERT'] }),
    k.mysqlUserAbsent('backup', { socket, host: '127.1.%' }),
    k.mysqlDatabaseAbsent('old-shop', { socket }),
  );
  await runTasks(theirs, [
    ['user', { name: 'shop', ...login('second word'), priv: 'shop.*:SELECT,INSERT' }],
    ['user', { name: 'backup', host: '127.1.%', state: 'absent' }],
    ['db', { name: 'old-shop', state: 'absent' }],
  ]);
  expect(await describeState(ours, 'second word')).toEqual(await describeState(theirs, 'second word'));
});
