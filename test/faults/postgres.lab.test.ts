/* evidence
needs: own hosts
keepsDefaultCluster: true
covers: [applications/postgres]
proves:
  The role postgres, with Debian's package and unit: hosts without a cluster
*/

import { beforeAll, expect, test, vi } from 'vitest';
import { changed, expectSuccess, lab, playbook, predictedChanges, type SiteRun, ssh } from '../e2e/site.ts';
import { hostEntry } from '../lab/host-entry.ts';
import { plainInventory } from './plain-hosts.ts';

const host = 'xn03';
const { address } = hostEntry(host);
const unit = 'postgresql@15-main';
const directory = '/etc/postgresql/15/main';

const access = [{ database: 'shop', user: 'shop', from: [address] }];
const base = { listen_addresses: '*', work_mem: '8MB' };

function run(vars: object, ...args: readonly string[]): SiteRun {
  vi.stubEnv('KONVERGE_TEST_STEP', JSON.stringify({ settings: base, access, ...vars }));
  return playbook('test/faults/postgres-playbook.ts', ...plainInventory([host]), ...args);
}

const converge = (vars: object = {}, ...args: readonly string[]) => expectSuccess('postgres', run(vars, ...args));
const withSettings = (settings: object) => ({ settings: { ...base, ...settings } });

const logIn = (sql: string, user = 'shop') =>
  ssh(host, `PGPASSWORD='${user} password' psql -XAtq -h ${address} -U ${user} shop 2>&1 || :`, sql);
const asSuperuser = (sql: string) => ssh(host, 'cd /; runuser -u postgres -- psql -XAtq', sql);
const startTime = () => logIn('SELECT pg_postmaster_start_time()');
const readFiles = () => ssh(host, `cat ${directory}/pg_hba.conf ${directory}/conf.d/*`);
const serviceChanges = ({ resources }: SiteRun) =>
  resources.filter(({ kind }) => kind === 'service').flatMap(({ changes }) => changes.map(({ path }) => path));

beforeAll(() => {
  lab('up', host);
  lab('reset', host);
});

test('a blank host gets what the dry run lists, and a second run changes nothing', () => {
  const check = converge({}, '--check');
  expect(predictedChanges(check).dependent).toEqual(changed(check).filter((name) => name.includes(' shop postgres')));

  expect(changed(converge())).toEqual(changed(check));
  expect(logIn('CREATE TABLE orders AS SELECT 42; TABLE orders')).toBe('42');
  expect(logIn('SELECT 1', 'reports')).toMatch('no pg_hba.conf entry');
  expect(changed(converge())).toEqual([]);
});

test('a setting or rule that a reload applies does not restart the server', () => {
  const before = startTime();
  const text = String.raw`it's \n # %m `;
  const rules = [...access, { database: 'all', user: 'reports', from: [`${address}/32`, '::1'], tls: true }];
  const vars = { ...withSettings({ work_mem: '16MB', log_line_prefix: text, jit: false }), access: rules };

  expect(serviceChanges(converge(vars, '--check'))).toContainEqual(expect.stringMatching(/^reload/));
  converge(vars);
  expect(logIn(`SHOW work_mem; SHOW log_line_prefix; SHOW jit`)).toBe(`16MB\n${text}\noff`);
  expect(logIn('TABLE orders', 'reports')).toBe('42');
  expect(ssh(host, `PGSSLMODE=disable psql -w -h ${address} -U reports shop 2>&1 || :`)).toMatch(
    'pg_hba.conf rejects connection',
  );

  converge({ access: [] });
  expect(logIn('SELECT 1')).toMatch('no pg_hba.conf entry');
  converge();
  expect([logIn('SHOW jit'), startTime()]).toEqual(['on', before]);
});

test('a setting that needs a restart gets one, also when it is removed', () => {
  const vars = withSettings({ max_connections: 57 });
  expect(serviceChanges(converge(vars, '--check'))).toContainEqual(expect.stringMatching(/^restart/));
  converge(vars);
  expect(logIn('SHOW max_connections')).toBe('57');

  converge({ settings: { port: 5433 }, access: [] });
  expect(asSuperuser('SHOW listen_addresses; SHOW max_connections; SHOW port')).toBe('localhost\n100\n5433');
  expect(changed(converge({ settings: { port: 5433 }, access: [] }))).toEqual([]);

  converge({ settings: {}, access: [] });
  expect(asSuperuser('SHOW port')).toBe('5432');
  converge();
});

test.each([
  [{ work_mem: 'lots' }, /invalid value for parameter .*work_mem/],
  [{ work_memory: '1MB' }, /unrecognized configuration parameter/],
])('the rejected setting %j leaves the server untouched', (settings, message) => {
  const before = [readFiles(), startTime()];
  expect(JSON.stringify(run(withSettings(settings)).failures)).toMatch(message);
  expect([readFiles(), startTime()]).toEqual(before);
});

test('a setting with which the server cannot start is rolled back', () => {
  const [files, started] = [readFiles(), startTime()];
  expect(JSON.stringify(run(withSettings({ shared_preload_libraries: 'nothing' })).failures)).toMatch('nothing');
  expect([readFiles(), logIn('TABLE orders')]).toEqual([files, '42']);
  expect(startTime()).not.toBe(started);
  expect(changed(converge())).toEqual([]);
});

test('a setting that another file or ALTER SYSTEM overrides fails the host', () => {
  asSuperuser(`ALTER SYSTEM SET work_mem = '5MB'`);
  expect(JSON.stringify(run({}, '--check').failures)).toMatch('ALTER SYSTEM has overridden work_mem');
  asSuperuser('ALTER SYSTEM RESET work_mem');

  ssh(host, `echo 'work_mem = 6MB' >${directory}/conf.d/tuning.conf`);
  expect(JSON.stringify(run({}).failures)).toMatch(`work_mem: overridden by ${directory}/conf.d/tuning.conf`);
  ssh(host, `rm ${directory}/conf.d/tuning.conf`);
});

test("someone's invalid rule prevents a restart, after which the server would stay down", () => {
  const before = startTime();
  ssh(host, `sed -i '1i nonsense' ${directory}/pg_hba.conf`);
  expect(JSON.stringify(run(withSettings({ max_connections: 58 })).failures)).toMatch('pg_hba.conf, line 1');
  expect(startTime()).toBe(before);
  ssh(host, `sed -i 1d ${directory}/pg_hba.conf`);
});

test('a killed server is unknown to the dry run, and starts in one run', async () => {
  converge();
  ssh(host, 'systemctl start postgresql; kill -KILL $(head -n 1 /var/lib/postgresql/15/main/postmaster.pid)');
  await expect
    .poll(() => ssh(host, `systemctl is-active postgresql ${unit} || :`), { timeout: 60_000 })
    .toBe('active\nfailed');
  expect(logIn('TABLE orders')).toMatch('Connection refused');

  const check = converge({}, '--check');
  const start = [`${host} postgres service ${unit}`];
  expect(predictedChanges(check).certain).toEqual(start);
  expect(check.stdout).not.toMatch(/create (user|database)/);

  expect(changed(converge())).toEqual(start);
  expect(logIn('TABLE orders')).toBe('42');
});

test('a host with two clusters needs `cluster`', () => {
  ssh(host, 'pg_createcluster 15 second -- --no-sync');
  expect(JSON.stringify(run({}, '--check').failures)).toMatch('the PostgreSQL clusters 15/main, 15/second');

  // The resources after the role have no `port`.
  const { failures } = run({ cluster: '15/second', settings: { work_mem: '9MB' }, access: [] });
  expect(JSON.stringify(failures)).toMatch('several PostgreSQL servers: 15/main at port 5432, 15/second at port 5433');
  expect(ssh(host, `cd /; runuser -u postgres -- psql --cluster 15/second -XAtc 'SHOW work_mem'`)).toBe('9MB');
  expect(logIn('SHOW work_mem')).toBe('8MB');
});
