import { afterAll, describe, expect, test } from 'vitest';
import { acceptNotes, sh } from '../../../lib/index.ts';
import { converge } from '../../support/resource-harness.ts';
import { cents, open, products, servers, stopServers } from './servers.ts';

afterAll(stopServers);

const first = { '001-products': products };
const both = { ...first, '002-cents': cents };
const withFix = (text: string) => ({ details: { fix: expect.stringContaining(text) } });

describe.each(servers)('%s', (name) => {
  test('each migration runs once, in order, and a changed history is refused', async () => {
    const { run, check, declare, sql, database } = await open(name);
    expect(await check(database('fresh'), declare(both, {}, 'fresh'))).toEqual(
      expect.arrayContaining(['apply 001-products', 'apply 002-cents']),
    );
    await expect(check(declare(both, {}, 'shpo'))).rejects.toThrow('the database shpo does not exist');

    const files = { ...both, '10-text': "CREATE TABLE t (a text); INSERT INTO t VALUES ('ä;') -- no semicolon" };
    const all = ['apply 001-products', 'apply 002-cents', 'apply 10-text'];
    expect(await check(declare(files))).toEqual(all);
    expect(await run(declare(files))).toEqual(all);
    expect(await run(declare(files))).toEqual([]);
    expect(await sql('SELECT char_length(a) FROM t')).toBe('2');

    const { '002-cents': _, ...others } = files;
    expect(await run(declare({ ...others, '2-renamed': `${cents}\r\n` }))).toEqual([]);
    expect(await run(declare(first))).toEqual([]);
    await expect(run(declare({ ...others, '11-cents': cents }))).rejects.toThrow('would run a second time');
    await expect(run(declare({ ...others, '11-cents': `${cents} + 0` }))).rejects.toThrow('[migration-missing]');
    await expect(run(declare({ ...files, '002-cents': `${cents}0` }))).rejects.toThrow('[migration-edited]');
    const early = declare({ ...files, '003-early': 'CREATE TABLE e (a int)' });
    await expect(run(early)).rejects.toThrow('[migration-order]');
    expect(await run(acceptNotes(early, 'migration-order'))).toEqual(['apply 003-early']);
    expect(await sql('SELECT price FROM p')).toBe('500');

    await sql('DROP TABLE p, t, e');
    await expect(check(early)).rejects.toThrow('none of the tables');
  });

  test('a database with tables but no record needs a baseline, which an empty one ignores', async () => {
    const { run, declare, sql, create, isPostgres } = await open(name);
    await run(declare(both, { baseline: '001-products' }));
    expect(await sql('SELECT price FROM p')).toBe('500');

    await create('shop');
    await sql(`${products}${isPostgres ? 'ALTER TABLE p OWNER TO shop' : ''}`);
    await expect(run(declare(both))).rejects.toMatchObject(withFix("baseline: '001-products'"));
    const changes = await run(declare(both, { baseline: '001-products' }));
    expect(changes).toEqual(['record 001-products as applied', 'apply 002-cents']);
    expect(await run(declare(both))).toEqual([]);
    expect(await sql('SELECT price FROM p')).toBe('500');
  });

  test('a failure is rolled back with its record, and one after a commit is not repeated', async () => {
    const { run, declare, sql, table, isPostgres } = await open(name);
    await expect(run(declare({ ...first, '002-cents': `${cents};\nSELECT * FROM missing;` }))).rejects.toMatchObject({
      details: { fix: expect.stringContaining('it was rolled back'), said: expect.stringMatching(/:2:|line 2/) },
    });
    expect(await sql('SELECT price FROM p')).toBe('5');

    const commit = isPostgres ? 'COMMIT' : 'CREATE TABLE other (a int)';
    const partly = declare({ ...first, '002-cents': `${cents}; ${commit}; SELECT * FROM missing;` });
    await expect(run(partly)).rejects.toMatchObject(withFix('it was not rolled back'));
    await expect(run(declare(both))).rejects.toThrow('002-cents has failed or was interrupted');
    expect(await sql('SELECT price FROM p')).toBe('500');

    await sql(`UPDATE p SET price = 5; DELETE FROM ${table} WHERE version = '2'`);
    expect(await run(declare({ ...first, '002-cents': `BEGIN; ${cents}; COMMIT;` }))).toEqual(['apply 002-cents']);
    expect(await sql('SELECT price FROM p')).toBe('500');
  });

  test('a killed run is repeated, and two runs at once apply each migration once', async () => {
    const { run, declare, sql, box, sleep, isPostgres } = await open(name);
    await run(declare(first));
    const slow = declare({
      ...first,
      '002-cents': `${cents}; ${sleep};`,
      '003-more': 'UPDATE p SET price = price + 1',
    });

    // This client ends before the last statements, as one that is killed does.
    const client = isPostgres ? 'psql' : 'mariadb';
    const dying = `input=$(cat); PATH=\${PATH#*:}
case $input in *'* 100'*) input=$(printf '%s\\n' "$input" | head -n 1; printf '%s\\n' '${client === 'psql' ? String.raw`\! kill -9 $PPID` : ''}'); code=1;; esac
printf '%s\\n' "$input" | ${client} "$@" && exit \${code:-0}`;
    await box.put(`/srv/dying/${client}`, `#!/bin/sh\n${dying}\n`, 0o755);
    const path = ['/srv/dying', ...(box.environment.path ?? [])];
    await box.sh(sh`chmod 755 /srv /srv/dying`);
    await expect(converge('dash', slow, { ...box.environment, path })).rejects.toMatchObject(
      withFix('was rolled back'),
    );
    expect(await sql('SELECT price FROM p')).toBe('5');

    await Promise.all([box.ensure(slow), box.ensure(slow)]);
    expect(await sql('SELECT price FROM p')).toBe('501');
  });
});

test("PostgreSQL: a migration runs as the database's owner, with its search_path, and can leave the transaction", async () => {
  const { run, declare, sql, box } = await open('PostgreSQL');
  await sql('CREATE SCHEMA app AUTHORIZATION shop; ALTER ROLE shop SET search_path = app');
  const index = 'SELECT pg_sleep(0.5);\nCREATE INDEX CONCURRENTLY ON p (price);';
  await expect(run(declare({ ...first, '002-index': index }))).rejects.toMatchObject(withFix('no transaction'));

  const outside = declare({ ...first, '002-index': `-- konverge: no transaction\n${index}` });
  await Promise.all([box.ensure(outside), box.ensure(outside)]);
  expect(await sql("SELECT schemaname, tableowner FROM pg_tables WHERE tablename = 'p'")).toBe('app|shop');
  expect(await sql("SELECT count(*) FROM pg_index WHERE indrelid = 'app.p'::regclass AND indisvalid")).toBe('2');
  await expect(sql('SET ROLE shop; DELETE FROM konverge.migrations')).rejects.toThrow('permission denied');
});

test.each(['MariaDB', 'MySQL 8.4'] as const)('%s: DELIMITER works, and MyISAM counts as a commit', async (name) => {
  const { run, declare, sql } = await open(name);
  const files = {
    '001-products': products.replace('price int)', 'price int) ENGINE = MyISAM'),
    '002-procedure': 'DELIMITER //\nCREATE PROCEDURE two() BEGIN DO 1; SELECT 2; END//\n',
  };
  await run(declare(files));
  expect(await sql('CALL two()')).toBe('2');

  const failing = declare({ ...files, '003-cents': `${cents}; SELECT * FROM missing;` });
  await expect(run(failing)).rejects.toMatchObject(withFix('it was not rolled back'));
  await expect(run(failing)).rejects.toThrow('003-cents has failed');
  expect(await sql('SELECT price FROM p')).toBe('500');
});
