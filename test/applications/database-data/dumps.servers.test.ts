import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { sh } from '../../../lib/index.ts';
import { runOn, tempDir } from '../../support/resource-harness.ts';
import { cents, open, products, type ServerName, servers, stopServers } from './servers.ts';

afterAll(stopServers);

const first = { '001-products': products };
const both = { ...first, '002-cents': cents };
const directory = "/srv/the shop's dumps";
const succeeded = { code: 0, said: '' };
const failedWith = (text: string) => ({ code: 1, said: expect.stringContaining(text) });

async function openWithDumps(name: ServerName) {
  const server = await open(name);
  const { box } = server;
  // Each dump gets the next second, without a wait.
  await box.stub('date', 'echo >>"$MEMORY/dates"; printf "20270101T%06dZ\\n" "$(wc -l <"$MEMORY/dates")"');
  const dump = server.dump({ directory, keep: 2 });

  return {
    ...server,
    dumpNow: () => server.runJob(dump),
    notes: () => (dump[0] === undefined ? undefined : box.notes(dump[0])),
    latest: () => box.sh(sh`echo ${directory}/*-latest.*`),
    listDumps: async () => (await box.sh(sh`ls ${directory} | grep -oE '[0-9]{6}Z|latest'`)).split('\n'),
    checksums: () => box.sh(sh`cd ${directory} && cksum *`),
  };
}

describe.each(servers)('%s', (name) => {
  test('a dump moves a database with its records, once, and never over data', async () => {
    const { run, check, declare, sql, box, create, restore, dumpNow, latest } = await openWithDumps(name);
    await run(declare(both));
    expect(await dumpNow()).toEqual(succeeded);
    const path = await latest();
    expect(await box.sh(sh`stat -c '%a %U' ${directory} ${path}`)).toBe('700 root\n600 root');
    const from = join(await tempDir(), 'moved');
    writeFileSync(from, (await runOn('dash', sh`cat ${path}`, box.environment)).stdout);
    await expect(run(restore({ from }))).rejects.toThrow('[restore-not-empty]');

    await create('shop');
    const migrations = declare({ ...both, '003-more': 'UPDATE p SET price = price + 1' });
    await expect(check(migrations, restore({ from }))).rejects.toThrow('the migrations would fill the database first');
    await expect(check(restore({ path: '/srv/none' }))).rejects.toThrow('the host has no file /srv/none');
    expect(await check(restore({ from }), migrations)).toEqual(
      expect.arrayContaining(['restore moved', 'apply 003-more?']),
    );
    expect(await run(restore({ from }), migrations)).toEqual(['restore moved', 'apply 003-more']);
    expect(await run(restore({ from }), migrations)).toEqual([]);
    await expect(run(restore({ path }))).rejects.toThrow('[restore-not-empty]');
    expect(await sql('SELECT price FROM p')).toBe('501');
    expect(await box.sh(sh`ls -A /var/lib/konverge/restore`)).toBe('');

    // The restored database is the one of the earlier dumps, and its own dump can be restored.
    expect(await dumpNow()).toEqual(succeeded);
    await create('copy');
    // PostgreSQL 18 repeats its table of contents after the data.
    const length = name === 'PostgreSQL 18' ? Math.floor(Number(await box.sh(sh`wc -c <${path}`)) / 2) : -30;
    await box.sh(sh`head -c ${length} ${path} >/srv/cut; echo 'SELECT 1;' >/srv/text`);
    for (const bad of ['/srv/cut', '/srv/text'])
      await expect(run(restore({ path: bad }, 'copy'))).rejects.toMatchObject({
        code: expect.stringMatching(/^(Refused|CommandFailed)$/),
      });
    await Promise.all([box.ensure(restore({ path }, 'copy')), box.ensure(restore({ path }, 'copy'))]);
    expect(await sql('SELECT price FROM p', 'copy')).toBe('501');
  });

  test('a failed dump, or that of a lost database, displaces no good one', async () => {
    const { run, declare, sql, box, create, dumpNow, listDumps, checksums, notes, isPostgres } =
      await openWithDumps(name);
    expect(await dumpNow(), 'a new database is no failure').toEqual(succeeded);
    await run(declare(first));
    for (let i = 0; i < 2; i += 1) expect(await dumpNow()).toEqual(succeeded);
    expect(await listDumps()).toEqual(['000002Z', '000003Z', 'latest']);
    expect(await notes()).toEqual([]);
    const good = await checksums();

    await sql('DELETE FROM p');
    expect(await dumpNow()).toEqual(failedWith('the database is empty'));
    await sql('DROP DATABASE shop', isPostgres ? 'postgres' : 'mysql');
    // The pipe to gzip hides the exit code of MySQL's program, so only the dump's last line shows its failure.
    expect(await dumpNow()).toEqual(failedWith(isPostgres ? 'the dump has failed' : 'the dump is not complete'));
    await create('shop');
    await run(declare(first));
    expect(await dumpNow()).toEqual(failedWith('the database was created anew'));
    expect(await checksums()).toBe(good);
    expect(await notes()).toEqual([expect.stringContaining('the last dump of shop failed')]);

    await box.sh(sh`rm ${directory}/*`);
    expect(await dumpNow()).toEqual(succeeded);
    expect(await notes()).toEqual([]);
  });
});

test.each(['PostgreSQL', 'MariaDB'] as const)('%s: a full disk, and a database that has shrunk', async (name) => {
  const { run, declare, sql, box, dumpNow, listDumps, checksums, isPostgres } = await openWithDumps(name);
  const grow = (rows: number) =>
    sql(
      `INSERT INTO big SELECT md5(concat(seq, '')) FROM ${isPostgres ? `generate_series(1, ${rows}) seq` : `seq_1_to_${rows}`}`,
    );
  await box.sh(sh`mkdir ${directory} && mount -t tmpfs -o size=256k tmpfs ${directory}`);
  await run(declare({ ...first, '002-big': 'CREATE TABLE big (a text)' }));
  await grow(2000);
  expect(await dumpNow()).toEqual(succeeded);
  const good = await checksums();

  await grow(30_000);
  expect(await dumpNow()).toEqual(failedWith('No space left'));
  expect(await checksums()).toBe(good);

  await sql('DELETE FROM big');
  for (let i = 0; i < 3; i += 1) expect(await dumpNow()).toEqual(succeeded);
  expect(await listDumps()).toEqual(['000001Z', '000004Z', '000005Z', 'latest']);
});

test.each(['PostgreSQL', 'PostgreSQL 18'] as const)(
  '%s: a restore copes with other users and another owner',
  async (name) => {
    const { run, declare, sql, box, create, restore, dumpNow, latest } = await openWithDumps(name);
    await run(declare(first));
    await sql(`CREATE USER "former one"; CREATE USER leaver; CREATE USER reports; CREATE USER staging;
CREATE EXTENSION file_fdw; SELECT lo_from_bytea(4711, 'large');
GRANT SELECT ON p TO "former one", reports; ALTER DEFAULT PRIVILEGES FOR ROLE shop GRANT SELECT ON TABLES TO "former one";
CREATE TABLE notes (a text); INSERT INTO notes VALUES ('COMMIT;'); ALTER TABLE notes OWNER TO leaver;
CREATE POLICY own ON notes TO leaver USING (true);
CREATE AGGREGATE tally(*) (sfunc = int8inc, stype = int8, initcond = 0); ALTER AGGREGATE tally(*) OWNER TO shop;`);
    expect(await dumpNow()).toEqual(succeeded);
    await sql('DROP OWNED BY "former one", leaver; DROP USER "former one", leaver');
    const path = await latest();

    await create('copy', 'staging');
    await sql('CREATE TYPE p AS (a int)', 'copy');
    await expect(run(restore({ path }, 'copy'))).rejects.toMatchObject({ code: 'CommandFailed' });
    expect(await sql("SELECT count(*) FROM pg_tables WHERE schemaname IN ('public', 'konverge')", 'copy')).toBe('0');

    await sql('DROP TYPE p', 'copy');
    expect(await box.notes(restore({ path }, 'copy'))).toEqual([expect.stringContaining('leaver, "former one"')]);
    expect(await sql("SELECT DISTINCT tableowner FROM pg_tables WHERE schemaname = 'public'", 'copy')).toBe('staging');
    expect(await sql("SELECT proowner::regrole FROM pg_proc WHERE proname = 'tally'", 'copy')).toBe('staging');
    expect(await sql('SET ROLE reports; SELECT price FROM p', 'copy')).toBe('5');
    expect(await sql("SELECT a, encode(lo_get(4711), 'escape') FROM notes", 'copy')).toBe('COMMIT;|large');
    expect(await sql("SELECT count(*) FROM pg_roles WHERE rolname IN ('leaver', 'former one')")).toBe('0');
    expect(await sql("SELECT tableowner FROM pg_tables WHERE tablename = 'p'"), 'the original').toBe('shop');
  },
);

test.each(['PostgreSQL', 'PostgreSQL 18'] as const)('%s: a restore keeps the settings of a database', async (name) => {
  const { run, declare, sql, create, restore, dumpNow, latest } = await openWithDumps(name);
  const files = {
    '001-schema': 'CREATE SCHEMA app; ALTER DATABASE shop SET search_path = app, public',
    '002-products': products,
  };
  await run(declare(files));
  await sql(`CREATE USER "a reader"; ALTER ROLE "a reader" IN DATABASE shop SET work_mem = '9MB';
ALTER DATABASE shop SET app.greeting = E'two\\nlines';
ALTER DATABASE shop CONNECTION LIMIT 0; ALTER DATABASE shop SET default_transaction_read_only = on`);
  expect(await dumpNow()).toEqual(succeeded);

  await create('copy');
  const later = declare({ ...files, '003-orders': 'CREATE TABLE orders ()' }, {}, 'copy');
  await run(restore({ path: await latest() }, 'copy'), later);
  expect(await sql('SELECT price FROM p; TABLE app.orders; SHOW app.greeting', 'copy')).toBe('5\ntwo\nlines');
  expect(await sql('SHOW default_transaction_read_only', 'copy')).toBe('off');
  const ofReader = `SELECT setconfig, datconnlimit FROM pg_db_role_setting JOIN pg_database d ON d.oid = setdatabase
WHERE datname = 'copy' AND setrole <> 0`;
  expect(await sql(ofReader)).toBe('{work_mem=9MB}|-1');
});

test.each(['MariaDB', 'MySQL 8.4'] as const)('%s: an interrupted restore, a dropped definer, and USE', async (name) => {
  const { run, declare, sql, box, create, restore, dumpNow, latest } = await openWithDumps(name);
  await run(declare(first));
  await sql(`CREATE USER leaver@localhost; GRANT ALL ON shop.* TO leaver@localhost;
CREATE DEFINER = leaver@localhost VIEW v AS SELECT price FROM p;
CREATE DEFINER = leaver@localhost TRIGGER t BEFORE DELETE ON p FOR EACH ROW SET @a = 1`);
  expect(await dumpNow()).toEqual(succeeded);
  await sql('DROP USER leaver@localhost');
  const path = await latest();

  await create('copy');
  await box.sh(
    sh`{ echo 'USE shop;'; gzip -dc ${path}; } >/srv/use; { gzip -dc ${path}; echo 'STOP HERE;'; } >/srv/stops`,
  );
  await expect(run(restore({ path: '/srv/use' }, 'copy'))).rejects.toThrow('reaches beyond this database: USE shop');
  await expect(run(restore({ path: '/srv/stops' }, 'copy'))).rejects.toMatchObject({ code: 'CommandFailed' });
  await expect(run(declare(both, {}, 'copy'))).rejects.toThrow('a restore of the database has not finished');

  await sql('INSERT INTO p VALUES (2, 7)', 'copy');
  const [moved = '', definers] = await box.notes(restore({ path }, 'copy'));
  expect(definers).toContain('leaver@localhost');
  expect(await sql(`SELECT count(*) FROM ${/konverge_unfinished_\w+/.exec(moved)?.[0]}.p`)).toBe('2');
  expect(await run(declare(both, {}, 'copy'))).toEqual(['apply 002-cents']);
  expect(await sql('SELECT price FROM p', 'copy')).toBe('500');

  await sql('CREATE USER leaver@localhost; GRANT ALL ON *.* TO leaver@localhost');
  expect(await sql('SELECT price FROM v', 'copy'), 'the view reads the copy').toBe('500');
});

test.each(['MariaDB', 'MySQL 8.4'] as const)('%s: stored programs are restored under another name', async (name) => {
  const { run, declare, sql, create, restore, dumpNow, latest } = await openWithDumps(name);
  const procedure = 'DELIMITER //\nCREATE PROCEDURE prices() BEGIN\nSELECT price FROM p\nUSE INDEX (PRIMARY);\nEND//';
  await run(declare({ ...first, '002-prices': procedure }));
  await sql('CREATE TRIGGER t BEFORE DELETE ON p FOR EACH ROW SET @a = 1; ALTER DATABASE shop COLLATE utf8mb4_bin');
  expect(await dumpNow()).toEqual(succeeded);
  await sql('ALTER DATABASE shop COLLATE utf8mb4_unicode_ci');

  await create('copy');
  await run(restore({ path: await latest() }, 'copy'));
  expect(await sql('SELECT @@collation_database'), 'the original').toBe('utf8mb4_unicode_ci');
  expect(await sql('CALL prices()', 'copy')).toBe('5');
});
