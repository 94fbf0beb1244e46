import { expect, onTestFinished, test } from 'vitest';
import { postgresDatabase, postgresUser } from '../../../../../docs/examples/web-and-database/resources/postgres.ts';
import { postgres } from '../../../../../docs/examples/web-and-database/roles/postgres/index.ts';
import { planRole, resourceTitles } from '../../../../../entries/testing.ts';
import { secret, sh } from '../../../../../lib/index.ts';
import { expectChanges } from '../../../../lib/resources/interrupt.ts';
import { machineWithOwnNetwork } from '../../../../lib/resources/own-network.ts';
import { localWriter, noPriorChanges } from '../../../../support/resource-harness.ts';

const [first, second] = ["it's $ecret 1", 'second-secret'];

test('manages a user and a database on a real PostgreSQL', { timeout: 180_000 }, async () => {
  const host = await machineWithOwnNetwork(['/etc/postgresql', '/var/lib/postgresql']);
  const [user, database] = [
    postgresUser('shop', { password: secret(first) }),
    postgresDatabase('shop', { owner: 'shop' }),
  ];
  expect([await host.check(user), await host.check(database)]).toEqual([['create user'], ['create database']]);
  const version = await host.sh(sh`ls /usr/lib/postgresql | tail -n 1`);
  await host.sh(sh`chmod 755 /run /var/log; install -d -o postgres /run/postgresql
pg_createcluster --start ${version} test -- --no-sync`);
  onTestFinished(async () => void (await host.sh(sh`pg_ctlcluster --mode immediate ${version} test stop`)));
  const logIn = (password: string) =>
    host.sh(sh`PGPASSWORD=${password} psql -h 127.0.0.1 -U shop -Atc 'SELECT current_database()'`);

  await expectChanges(host, user, ['create user']);
  await expectChanges(host, database, ['create database']);
  expect(await logIn(first)).toBe('shop');

  const renewed = postgresUser('shop', { password: secret(second) });
  await host.sh(sh`runuser -u postgres -- psql -c 'ALTER ROLE shop NOLOGIN; ALTER DATABASE shop OWNER TO postgres'`);
  await expectChanges(host, renewed, ['allow login', 'set password']);
  await expectChanges(host, database, ['owner postgres shop']);
  expect(await logIn(second)).toBe('shop');
  await expect(logIn(first)).rejects.toThrow('password authentication failed');

  await host.sh(sh`runuser -u postgres -- psql -c ${`ALTER ROLE shop PASSWORD '${second}'`}`);
  expect(await host.check(renewed)).toEqual([]);
  const writer = localWriter('dash', host.environment);
  await user.apply(writer, await host.read(user.probe), noPriorChanges);
  expect(writer.scripts.map(({ text }) => text).join('')).not.toMatch(/ecret|SCRAM/);
});

test('rejects a name that is not safe in SQL', () => {
  expect(() => postgresDatabase("shop'; --", { owner: 'shop' })).toThrow('not a valid PostgreSQL name');
});

test.each(['debian', 'rhel'] as const)('the role creates the user before the database on %s', async (family) => {
  const plan = await planRole(postgres({ name: 'shop', password: secret(first) }), { family });
  expect(resourceTitles(plan).slice(-2)).toEqual(['postgresUser shop', 'postgresDatabase shop']);
});
