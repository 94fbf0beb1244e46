import { expect, test } from 'vitest';
import * as k from '../../../entries/mysql.ts';
import { secret, sh, tasks } from '../../../lib/index.ts';
import { mariadbHost } from './role-host.ts';

const path = '/etc/mysql/mariadb.conf.d/99-konverge.cnf';

async function createHost() {
  const host = await mariadbHost();
  const run = async (settings, check = false) => {
    const { appliedChanges } = await host.hosts.run(k.mariadb({ settings }), 'web1', { check });
    return appliedChanges.map(({ name }) => name);
  };
  const invocation = () => host.sh(sh`systemctl show --value -p InvocationID mariadb`);

  /** Returns whether the server was started or restarted. */
  async function converge(settings): Promise<boolean> {
    const before = await invocation();
    expect(await run(settings, true), 'what --check listed').toEqual(await run(settings));
    expect(await run(settings), 'the second run').toEqual([]);
    return before !== (await invocation());
  }
  return { ...host, run, converge, invocation };
}

test('puts settings in force, and restarts only for those that need it', { timeout: 300_000 }, async () => {
  const { converge, sql, ...host } = await createHost();
  const base = { bind_address: '0.0.0.0', innodb_buffer_pool_size: '70M', log_bin: true, tmpdir: '/tmp/' };
  expect(await converge({ ...base, max_connections: 50 })).toBe(true);
  expect(await sql('SELECT @@bind_address, @@log_bin, @@max_connections')).toBe('0.0.0.0\t1\t50');

  const text = String.raw`SET @a = "#\\n'"`;
  const dynamic = {
    'max-connections': 60,
    max_allowed_packet: 20_000_001,
    tmp_table_size: '8M',
    long_query_time: 0.5,
    slow_query_log: false,
    sql_mode: 'TRADITIONAL',
    query_cache_type: 0,
    binlog_format: 'row',
    optimizer_switch: 'mrr=on',
    init_connect: text,
    // It is read-only, and has this value.
    port: 3306,
  };
  const select = 'SELECT @@max_connections, @@long_query_time, @@binlog_format, @@init_connect';
  expect(await converge({ ...base, ...dynamic })).toBe(false);
  expect(await sql(select)).toBe(`60\t0.500000\tROW\t${text}`);

  await sql('SET GLOBAL max_connections = 99');
  expect(await host.run({ ...base, ...dynamic })).toEqual(['mariadbSettings /run/mysqld/mysqld.sock']);
  await host.sh(sh`systemctl restart mariadb`);
  expect([await host.run({ ...base, ...dynamic }), await sql(select)]).toEqual([[], `60\t0.500000\tROW\t${text}`]);

  expect(await converge({})).toBe(true);
  expect(await sql('SELECT @@bind_address, @@max_connections')).toBe('127.0.0.1\t151');
});

test('takes over a running server without a restart', { timeout: 300_000 }, async () => {
  const { converge, ...host } = await createHost();
  await host.put('/etc/mysql/mariadb.conf.d/60-log.cnf', '[mysqld]\nlog_bin\n');
  await host.run({});

  const current = { character_set_server: 'utf8mb4', default_storage_engine: 'InnoDB', log_bin: true };
  expect(await converge(current)).toBe(false);

  // These variables have the declared values too, but an option of their name would keep the server from starting.
  for (const name of ['time_zone', 'system_time_zone']) {
    const value = await host.sql(`SELECT @@${name}`);
    await expect(host.run({ ...current, [name]: value })).rejects.toThrow('rolled back');
  }
  expect(await converge({ ...current, collation_server: 'utf8mb4_bin' })).toBe(true);
});

test('a setting that is not in force fails the host, which keeps its previous files', {
  timeout: 300_000,
}, async () => {
  const host = await createHost();
  const base = { max_connections: 50 };
  await host.run(base);
  const describe = async () => [await host.get(path), await host.invocation()];
  const before = await describe();

  for (const [settings, message] of [
    [{ max_conections: 1 }, 'unknown variable'],
    [{ max_connections: 'lots' }, 'Incorrect argument type'],
    [{ max_connections: 5 }, "can't be set to the value"],
    [{ local_infile: 'yes' }, "can't be set to the value"],
    [{ innodb_flush_method: 'none' }, 'Error while setting value'],
  ]) {
    const error = await host.run({ ...base, ...settings }).catch((thrown) => thrown);
    expect(`${error} ${error.details?.said}`).toContain(message);
    expect(await describe()).toEqual(before);
  }

  await host.put('/etc/mysql/mariadb.conf.d/tuning.cnf', '[mysqld]\nmax-connections = 70\n');
  for (const check of [true, false])
    await expect(host.run(base, check)).rejects.toThrow(
      'max_connections: a later option file overrides it with max-connections=70',
    );
  await host.sh(sh`rm /etc/mysql/mariadb.conf.d/tuning.cnf; sed -i.old '/mariadb.conf.d/d' /etc/mysql/mariadb.cnf`);
  await expect(host.run(base)).rejects.toThrow(`the server does not read ${path}`);
  await host.sh(sh`mv /etc/mysql/mariadb.cnf.old /etc/mysql/mariadb.cnf`);

  await expect(host.run({ ...base, ssl_key: '/none.key', ssl_cert: '/none.crt' })).rejects.toThrow('rolled back');
  expect([await host.get(path), await host.sql('SELECT @@max_connections')]).toEqual([before[0], '50']);
  expect(await host.run(base)).toEqual([]);
});

test('leftovers are asked of the server, and grants come before their users', {
  timeout: 300_000,
}, async () => {
  const host = await createHost();
  await host.run({});
  await host.sql('CREATE DATABASE found');
  const play = async (...resources) => {
    const step = tasks('shop', ({ ensure }) => ensure(resources));
    const { undeclared } = await host.hosts.run(step, 'web1', { playbook: 'site' });
    return undeclared.map(({ kind, name, keepReason }) => [`${kind} ${name}`, keepReason]);
  };
  const shop = (options = {}) => [
    k.mysqlUser('shop', { ...options, password: secret('example') }),
    k.mysqlDatabase('shop', options),
    k.mysqlDatabase('found', options),
    k.mysqlGrant('shop', { ...options, database: 'shop', privileges: ['ALL'] }),
  ];

  await play(...shop());
  expect(await play()).toEqual([
    ['mysqlGrant shop@localhost on shop', undefined],
    ['mysqlDatabase found', 'it was there before its first declaration'],
    ['mysqlDatabase shop', undefined],
    ['mysqlUser shop@localhost', undefined],
  ]);

  expect(await play(...shop({ socket: '/run/mysqld/mysqld.sock' })), 'another name for the server').toEqual([]);
  await host.sql('DROP USER shop@localhost; DROP DATABASE shop; DROP DATABASE found');
  expect(await play()).toEqual([]);
});
