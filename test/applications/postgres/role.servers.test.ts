import { expect, test } from 'vitest';
import * as k from '../../../entries/postgres.ts';
import { secret, sh } from '../../../lib/index.ts';
import { addresses, issueCertificate, startCluster } from './cluster.ts';
import { expectRoleHistoryToMatch } from './role-sequences.ts';
import { expectHistoriesToMatch } from './sequences.ts';

const [address] = addresses;
const password = 'example password';
const startTime = 'SELECT pg_postmaster_start_time()';

const failure = (run: Promise<unknown>): Promise<string> =>
  run.then(
    () => 'succeeded',
    (error) => `${error.message}\n${error.details?.said}`,
  );

test('on the second of two clusters, generated declarations hold for real logins, also after a restart', async () => {
  const server = await startCluster({ isSecond: true });
  const inMain = (sql: string) => server.sh(sh`runuser -u postgres -- psql -XAt -p 5432 -c ${sql}`);
  await inMain('CREATE DATABASE shop');
  await server.sql('CREATE DATABASE shop');

  // A cluster counts while it is down, too.
  for (const verb of ['stop', 'start']) {
    await server.sh(sh`systemctl ${verb} ${`postgresql@${server.cluster.replace('/shop', '-main')}`}`);
    await expect(server.ensure(k.postgresDatabaseAbsent('shop'))).rejects.toThrow(
      /several PostgreSQL servers: \d+\/main at port 5432, \d+\/shop at port 5433$/,
    );
  }
  expect(await server.ensure(k.postgresDatabaseAbsent('shop', { port: server.port }))).toEqual([
    'drop database with its data',
    `server ${server.cluster}`,
  ]);

  await expectRoleHistoryToMatch(server, 2);
  await server.sh(sh`sed -i '/ # earlier$/d' ${server.directory}/pg_hba.conf`);
  await server.deploy({});
  await expectHistoriesToMatch(server, 1, { port: server.port });

  const others =
    'SELECT datname FROM pg_database WHERE oid >= 16384 UNION SELECT rolname FROM pg_roles WHERE oid >= 16384';
  expect(await inMain(others)).toBe('shop');
});

test('settings are in force, or the host fails', async () => {
  const server = await startCluster();
  const { directory } = server;
  const started = await server.sql(startTime);

  // Without include_dir, the server is not restarted for nothing.
  const tuned = { settings: { work_mem: '64MB', max_connections: 150 } };
  await server.sh(sh`sed -i 's/^include_dir/#&/' ${directory}/postgresql.conf`);
  expect((await server.deploy(tuned, [], true)).notes.join()).toMatch(/may fail.*reads no file in conf.d/);
  expect(await failure(server.deploy(tuned))).toMatch("postgresql.conf lacks include_dir = 'conf.d'");
  await server.sh(sh`sed -i 's/^#include_dir/include_dir/' ${directory}/postgresql.conf`);

  // A key that only root can read, and settings that only the start of TLS rejects.
  const issue = issueCertificate('/etc/ssl/db');
  const tls = { work_mem: '6MB', ssl_cert_file: '/etc/ssl/db.crt', ssl_key_file: '/etc/ssl/db.key' };
  await server.sh(issue);
  expect(await failure(server.deploy({ settings: tls }))).toMatch(/rolled back.*could not load private key file/s);
  expect(await failure(server.deploy({ settings: { ssl_ciphers: 'NONE' } }))).toMatch('could not set the cipher list');

  // A warning at each login is only a note.
  await server.sh(sh`chown postgres /etc/ssl/db.key`);
  await server.sql("UPDATE pg_database SET datcollversion = '1' WHERE datname = 'postgres'");
  expect((await server.deploy({ settings: tls })).notes.join()).toMatch(
    /warns at a login:\nWARNING.*collation version/,
  );
  await server.sql("UPDATE pg_database SET datcollversion = NULL WHERE datname = 'postgres'");

  // A renewed certificate is served.
  await server.sh(sh`${issue}; chown postgres /etc/ssl/db.key`);
  const verified = sh`psql -w 'host=db hostaddr=127.0.0.1 sslmode=verify-full sslrootcert=/etc/ssl/db.crt' 2>&1 || :`;
  expect(await server.sh(verified)).toMatch('certificate verify failed');
  expect((await server.deploy({ settings: tls })).changes).toEqual({
    [`postgresServer ${server.cluster}`]: ['reload for the certificate'],
  });
  expect(await server.sh(verified)).toMatch('no password supplied');
  expect(await server.sql(startTime)).toBe(started);

  // What goes wrong later is drift.
  await server.sh(sh`chown root /etc/ssl/db.key`);
  await server.sql("ALTER ROLE ALL SET work_mem = '5MB'");
  expect(await failure(server.deploy({ settings: tls }, [], true))).toMatch(
    /overridden by ALTER ROLE ALL.*would not start again/s,
  );
  await server.sh(sh`chown postgres /etc/ssl/db.key`);

  const faults = await failure(server.deploy({ settings: { listen_addresses: 'localhost,192.0.2.77' } }));
  expect(faults).toMatch(/^listen_addresses: the server does not listen at 192.0.2.77 \[postgres-setting-ignored\]$/m);
  expect(faults).not.toMatch('localhost');
});

test('rules decide who logs in, or the host fails', async () => {
  const server = await startCluster();
  const rulesFile = `${server.directory}/pg_hba.conf`;
  const declareUser = (name: string) => k.postgresUser(name, { password: secret(password) });
  const resources = [...['shop', 'monitor', 'other'].map(declareUser), k.postgresDatabase('shop', { owner: 'shop' })];
  const logIn = (user: string) => server.logIn({ user, password, database: 'shop' });
  const rule = (user: string, from = '127.0.0.1') => ({ database: 'shop', user, from: [from] });

  // Debian's rule for the loopback address asks for the same password, and so hides nothing.
  await server.deploy({ access: [rule('monitor')] }, resources);
  expect([await logIn('shop'), await logIn('monitor')]).toEqual(['logged in', 'logged in']);
  expect(await logIn('other')).toMatch('permission denied for database');

  // A rule and a grant share CONNECT.
  await server.ensure(k.postgresGrant('monitor', { database: 'shop', access: 'read' }));
  await server.ensure(k.postgresGrantAbsent('monitor', { database: 'shop' }));
  expect(await logIn('monitor')).toBe('logged in');

  const { changes } = await server.deploy({ access: [rule('other')] });
  expect(changes).toMatchObject({
    [`block ${rulesFile}: access`]: [
      'write block',
      'remove host "shop" "monitor" 127.0.0.1/32 scram-sha-256',
      'add host "shop" "other" 127.0.0.1/32 scram-sha-256',
    ],
    [`postgresServer ${server.cluster}`]: ['admit other to shop', 'no longer admit monitor to shop without a grant'],
  });
  expect([await logIn('other'), await logIn('monitor')]).toEqual(['logged in', expect.stringMatching('denied')]);
  await server.ensure(k.postgresUserAbsent('other'));

  await server.sql('CREATE ROLE staff ROLE shop; CREATE DATABASE old; REVOKE CONNECT ON DATABASE old FROM PUBLIC');
  await server.sh(sh`sed -i '1i host all +staff ${address}/32 trust' ${rulesFile}`);
  const access = [rule('shop', address), rule('+staff'), { ...rule('monitor'), database: 'old' }];
  expect((await failure(server.deploy({ access }))).match(/.+(?= \[postgres-rule-ineffective\])/g)).toEqual([
    `the rule for shop on shop from ${address} is hidden by ${rulesFile}:1 (trust)`,
    'an access rule names "+staff", and there is no user or database of that name',
    'an access rule names monitor, who may not connect to old',
    expect.stringMatching(/^the rule for shop on shop from 192.0.2.11 admits nobody, because .* only at .*127.0.0.1/),
  ]);
});
