/* evidence
needs: own hosts
keepsDefaultCluster: false
covers: [applications/certificates, applications/postgres, docs/examples/web-and-database]
proves:
  Example project, with a new password, a new domain and a killed database: hosts without a cluster
*/

import { beforeAll, expect, test } from 'vitest';
import {
  databaseHost,
  editVars,
  exampleHosts,
  fetchPages,
  inProject,
  runExample,
  showPassword,
  startExample,
  webHost,
} from '../e2e/example-project.ts';
import { changed, expectSuccess, predictedChanges, ssh } from '../e2e/site.ts';
import { containerHosts } from '../lab/layout.ts';

const site = (...args: string[]) => expectSuccess('site', runExample('site', ...args));
const onBoth = (...changes: string[]) => exampleHosts.flatMap((host) => changes.map((change) => `${host} ${change}`));

/** Expects that one run makes these changes, that the shop works then, and that nothing is left to do. */
function expectOneRun(changes: readonly string[]): void {
  expect(predictedChanges(site('--check')).certain).toEqual(changes.toSorted());
  expect(changed(site())).toEqual(changes.toSorted());
  expect(fetchPages()).toEqual(['Teapot', 'Teapot']);
  expect(changed(site())).toEqual([]);
}

/** Logs in from the other host. */
function query(user: string, password: string, sql: string): string {
  const login = `host=${containerHosts[databaseHost].address} dbname=shop user=${user}`;
  const program = `import psycopg2; c = psycopg2.connect('${login}', password=input()).cursor(); c.execute('${sql}'); print(*c.fetchone())`;
  return ssh(webHost, `python3 -c "${program}"`, password);
}

beforeAll(startExample);

test('reports can read the table of the migration, and cannot write', () => {
  site();
  const password = showPassword('reports');

  expect(query('reports', password, 'SELECT name FROM products')).toBe('Teapot');
  expect(() => query('reports', password, 'DELETE FROM products')).toThrow('permission denied');
});

test('a changed password takes one run', () => {
  const [old, odd] = [showPassword('blue'), String.raw`a\b "c" 'd' $e #é`];
  inProject('npx konverge secrets encrypt --in group_vars/all.yaml --key passwords.blue', odd);

  expectOneRun([
    `${databaseHost} database postgresUser shop_blue`,
    ...onBoth('shop file /etc/shop.env', 'shop service shop'),
  ]);

  expect(query('shop_blue', odd, 'SELECT 1')).toBe('1');
  expect(() => query('shop_blue', old, 'SELECT 1')).toThrow('password authentication failed');
});

test('a new domain takes one run', () => {
  expect(() => fetchPages('www.example.com')).toThrow('no alternative certificate subject name');
  editVars('web', (text) => text.replace('[shop.example.com]', '[shop.example.com, www.example.com]'));

  expectOneRun(
    onBoth('shop certificate /etc/nginx/shop.crt', 'shop file /etc/nginx/sites-enabled/default', 'shop service nginx'),
  );

  expect(fetchPages('www.example.com')).toEqual(['Teapot', 'Teapot']);
});

test('a killed database takes one run, and the dump that failed meanwhile shows', async () => {
  const listDumps = 'cd /var/backups/shop; sha256sum *.dump';
  const dumps = ssh(databaseHost, `systemctl start dump-postgres-shop; ${listDumps}`);
  ssh(databaseHost, 'kill -KILL "$(head -n 1 /var/lib/postgresql/*/main/postmaster.pid)"');
  await expect.poll(() => ssh(databaseHost, 'pgrep -c -x postgres || :'), { timeout: 60_000 }).toBe('0');
  expect(fetchPages).toThrow('502');
  expect(() => ssh(databaseHost, 'systemctl start dump-postgres-shop')).toThrow('failed');

  expectOneRun([`${databaseHost} database service postgresql@15-main`]);

  expect(site().stdout).toContain('timer-failed');
  expect(ssh(databaseHost, listDumps)).toBe(dumps);
  expect(
    ssh(databaseHost, 'systemctl start dump-postgres-shop; pg_restore -f - /var/backups/shop/shop-latest.dump'),
  ).toContain('Teapot');
  expect(site().stdout).not.toContain('timer-failed');
});

test('a configuration that nginx rejects is rolled back on the first host, and reaches no other', () => {
  // With a second site on the port, nginx limits the length of a name.
  const other = 'server { listen 443 ssl; server_name other.example.com; ssl_reject_handshake on; }';
  for (const host of exampleHosts) ssh(host, 'cat >/etc/nginx/sites-enabled/other && nginx -t', other);
  editVars('web', (text) => text.replace('www.example.com', `${'w'.repeat(60)}.${'w'.repeat(60)}.example.com`));

  const { failures } = runExample('site');

  expect(failures.map(({ error }) => error.code)).toEqual(['CommandFailed', 'Refused']);
  expect(JSON.stringify(failures)).toContain('server_names_hash');
  expect(fetchPages('www.example.com')).toEqual(['Teapot', 'Teapot']);
  for (const host of exampleHosts) ssh(host, 'nginx -t');
});

test("apt's daily job runs unattended-upgrades", () => {
  const log = '/var/log/unattended-upgrades/unattended-upgrades.log';

  expect(ssh(webHost, `systemctl start apt-daily-upgrade; cat ${log}`)).toContain('Starting unattended upgrades');
});
