import * as fc from 'fast-check';
import { afterAll, describe, expect, test } from 'vitest';
import { type AnyResource, command, sh } from '../../../lib/index.ts';
import { assertProperty } from '../../fuzz/property.ts';
import { batchHost } from '../batch-host.ts';
import { open, type ServerName, stopServers } from './servers.ts';

afterAll(stopServers);

const names = ['u1', 'u2', 'u3'];

async function start(name: ServerName) {
  const server = await open(name);
  const host = await batchHost(server.box, server.client);

  async function reset(): Promise<void> {
    await server.sql('DROP DATABASE IF EXISTS blog');
    await server.create('shop');
    const accounts = names.map((user) => (server.isPostgres ? user : `${user}@localhost`));
    await server.sql(`DROP USER IF EXISTS ${accounts.join(', ')}`);
    await server.sql('CREATE TABLE t (a int)');
    // With this comment, u2 is a user of an access rule, and gets CONNECT when it is created.
    if (server.isPostgres) await server.sql(String.raw`COMMENT ON DATABASE shop IS E'Created by konverge.\nu2'`);
  }

  const observe = () =>
    server.sql(
      server.isPostgres
        ? "SELECT rolname FROM pg_roles ORDER BY 1; SELECT datname, datacl FROM pg_database ORDER BY 1; SELECT relacl FROM pg_class WHERE relname = 't'"
        : 'SELECT User FROM mysql.user ORDER BY 1; SELECT * FROM mysql.db ORDER BY User, Db; SHOW DATABASES',
    );

  /** Expects the events and the state of one `ensure` for each resource. */
  async function compare(resources: readonly AnyResource[]) {
    await reset();
    const single = { log: await host.runOneByOne(resources), state: await observe() };
    await reset();
    const batched = await host.run(resources);
    expect({ log: batched.log, state: await observe() }).toEqual(single);
    return batched;
  }

  const pairs = names.flatMap((user) => [server.user(user), server.grant(user, 'shop')]);
  return { ...server, ...host, reset, compare, pairs };
}

describe.each(['PostgreSQL', 'MariaDB'] as const)('%s', (name) => {
  test('users and their grants share one write, and a second run starts one client', async () => {
    const { compare, run, pairs, user, grant } = await start(name);
    const first = await compare(pairs);
    expect(first.trips).toBe(2);
    expect(first.starts.join()).not.toMatch(/SCRAM|\*\w{40}|pw7f3a/);

    const second = await run(pairs);
    expect(second).toMatchObject({ log: pairs.map(() => ({ status: 'ok' })), trips: 1 });
    expect(second.starts).toHaveLength(1);

    expect(
      (await compare([...names.map((each) => user(each)), ...names.map((each) => grant(each, 'shop'))])).trips,
    ).toBe(2);
  });

  test('a resource sees what an earlier one has done, within a batch or before it', async () => {
    const { compare, user, grant, database, isPostgres, runSql } = await start(name);
    const createUser = command('create u2', {
      run: sh`${runSql} ${isPostgres ? 'CREATE USER u2' : 'CREATE USER u2@localhost'}`,
      unless: sh`${runSql} ${isPostgres ? 'SET ROLE u2' : 'SHOW GRANTS FOR u2@localhost'}`,
    });

    const { log } = await compare([
      createUser,
      user('u1'),
      user('u2'),
      database('blog'),
      grant('u1', 'blog'),
      grant('u2', 'shop'),
    ]);
    expect(log.filter(({ status }) => status === 'changed')).toHaveLength(6);
  });

  test('grants on a database that an earlier resource creates share a write', async () => {
    const { compare, user, grant, database } = await start(name);
    const { trips } = await compare([database('blog'), ...names.flatMap((each) => [user(each), grant(each, 'blog')])]);
    expect(trips).toBeLessThanOrEqual(5);
  });

  test('a write that fails ends the batch, and has its own error', async () => {
    const { compare, user, database, isPostgres } = await start(name);
    // The server rejects a membership that closes a cycle, and a name that would be a path.
    const failing = isPostgres ? user('shop', { memberOf: 'u1' }) : database('#mysql50#a/b');

    const { log } = await compare([user('u1', isPostgres ? { memberOf: 'shop' } : {}), failing, user('u3')]);
    expect(log.at(-1)).toMatchObject({ code: 'CommandFailed', place: { resource: `${failing.kind} ${failing.id}` } });
  });

  test('a query that fails is reported by its own resource', async () => {
    const { run, runOneByOne, user, grant, database, sql, isPostgres } = await start(name);
    if (isPostgres) await sql('CREATE DATABASE closed ALLOW_CONNECTIONS false');
    const failing = isPostgres ? grant('shop', 'closed') : database('blog', { charset: 'unknown' });

    const { log } = await run([user('u1'), failing, grant('u1', 'shop')], true);
    expect(log.at(-1)).toMatchObject({ code: 'Refused', place: { resource: `${failing.kind} ${failing.id}` } });
    expect(log).toEqual(await runOneByOne([failing]));
  });

  test('all probes share the error of a server that gives no answer', async () => {
    const { run, user, isPostgres } = await start(name);
    const elsewhere = isPostgres ? { port: 1 } : { socket: '/srv/none' };

    const { log, starts } = await run(
      names.map((each) => user(each, elsewhere)),
      true,
    );
    expect(log).toMatchObject(
      names.map(() => ({ changes: [{ dependsOn: expect.stringContaining('gives no answer') }] })),
    );
    expect(starts).toHaveLength(1);
  });

  test('after a kill within the batch, the next run converges and loses no handler', async () => {
    const { reset, expectRecovery, pairs } = await start(name);
    await assertProperty(
      [fc.noBias(fc.integer({ min: 1, max: 100 }))],
      async (percent) => {
        await reset();
        await expectRecovery(pairs.slice(0, 4), percent / 100);
      },
      50,
    );
  });
});
