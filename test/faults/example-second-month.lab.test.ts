/* evidence
needs: own hosts
keepsDefaultCluster: false
covers: [applications/postgres, commands/secrets, docs/examples/web-and-database, lib/engine/rollback, lib/engine/undeclared]
proves:
  Example project under a client, with new passwords, a migration, a restore on a blank host and a removed user: hosts without a cluster
*/

import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { createSecrets, example, inProject, useKonverge } from '../e2e/example-project.ts';
import { expectSuccess, lab, predictedChanges, runNode, ssh } from '../e2e/site.ts';
import { hostEntry } from '../lab/host-entry.ts';
import type { ContainerName } from '../lab/layout.ts';

// The tests are the steps of one story. They edit a copy of the project, as its README says.

const webHosts = ['en10', 'en11'] as const;
const [firstDatabase, secondDatabase] = ['en12', 'en13'] as const;
const [role, template] = ['roles/database/index.ts', 'roles/shop/templates/site.conf.ejs'];

const project = mkdtempSync(join(tmpdir(), 'konverge-second-month-'));
const konverge = useKonverge(project, resolve('.'));
const site = (...args: string[]) => expectSuccess('site', konverge('site', ...args));
const expectClean = () => site('--check', '--exit-code');
let database: ContainerName = firstDatabase;

function edit(file: string, from: string | RegExp, to: string): void {
  const text = readFileSync(join(project, file), 'utf8');
  expect(text).toMatch(from);
  writeFileSync(join(project, file), text.replace(from, to));
}

function setHosts(): void {
  const entries = Object.entries({ web1: webHosts[0], web2: webHosts[1], db1: database }).map(([name, host]) => {
    const { address, ssh: login } = hostEntry(host);
    return [name, { address, ssh: login }];
  });
  edit('hosts.ts', /hosts: .*,\n {2}groups/s, `hosts: ${JSON.stringify(Object.fromEntries(entries))},\n  groups`);
}

const secrets = (command: string, key: string): string =>
  inProject(`npx konverge secrets ${command} --in group_vars/all.yaml --key passwords.${key}`, '', project).trim();

function switchLogin(to: 'blue' | 'green'): void {
  secrets('generate --replace', to);
  edit('group_vars/web.yaml', /login: \w+/, `login: ${to}`);
}

/** @throws Error if the user cannot log in from a web server */
function logIn(user: string, password: string): void {
  const login = `host=${hostEntry(database).address} dbname=shop user=${user}`;
  ssh(webHosts[0], `python3 -c "import psycopg2; psycopg2.connect('${login}', password=input())"`, password);
}

const query = (sql: string): string =>
  ssh(database, 'cd /; runuser -u postgres -- psql -XAt -v ON_ERROR_STOP=1 shop', sql);
const onWebHosts = (command: string, input = ''): string[] => webHosts.map((host) => ssh(host, command, input));
const startClients = () => onWebHosts('systemd-run --unit client --collect python3 /root/client.py');
const readLogs = (): string[][] =>
  onWebHosts('touch /var/log/client.log; cat /var/log/client.log').map((log) => log.split('\n'));

/** Returns a function that waits until both clients have had ten more successes, and lists the failures up to then. */
function watchClients(): () => Promise<string[]> {
  const lengths = () => readLogs().map((log) => log.length);
  const since = (starts: readonly number[]) => readLogs().map((log, i) => log.slice(starts[i]));
  const start = lengths();

  return async () => {
    const end = lengths();
    const works = (lines: string[]) => lines.length >= 10 && !lines.slice(-10).some(isFailure);
    await expect.poll(() => since(end).every(works), { timeout: 60_000, interval: 1000 }).toBe(true);
    return since(start).flat().filter(isFailure);
  };
}

const isFailure = (line: string): boolean => line.startsWith('failed ');

function expectAllRows(price: number): void {
  const confirmed = readLogs().flatMap((log) => log.flatMap((line) => /^row (\w{32})$/.exec(line)?.[1] ?? []));
  const stored = new Set(query('SELECT name FROM products').split('\n'));

  expect(confirmed.length).toBeGreaterThan(0);
  expect(confirmed.filter((name) => !stored.has(name))).toEqual([]);
  expect(query("SELECT price FROM products WHERE name = 'Teapot'")).toBe(String(price));
}

/** Runs with a template that nginx rejects, and then repairs that. */
function failWithBrokenTemplate(): void {
  edit(template, 'listen', 'lisen');
  const { code, failures } = konverge('site');
  edit(template, 'lisen', 'listen');

  expect(code).toBe(2);
  expect(failures.map(({ error }) => error.message).toSorted()).toEqual([
    expect.stringContaining('not changed, because a change failed on web'),
    expect.stringMatching(/nginx is invalid; the unit was left as it was; rolled back file [^;]*$/),
  ]);
}

beforeAll(() => {
  lab('reset', ...webHosts, firstDatabase, secondDatabase);
  cpSync(example, project, { recursive: true });
  setHosts();
});

beforeEach(({ task, skip }) => {
  skip(task.file.tasks.some(({ result }) => result?.state === 'fail'));
});

afterAll(() => {
  rmSync(project, { recursive: true });
  lab('stop', ...webHosts, firstDatabase, secondDatabase);
});

test('the first day', async () => {
  createSecrets(project);
  site();
  expectClean();

  onWebHosts('cat >/root/client.py', readFileSync(join(import.meta.dirname, 'example-client.py'), 'utf8'));
  startClients();
  expect(await watchClients()()).toEqual([]);
});

test('a new password fails no request, and the former one ends', async () => {
  const [listFailures, former] = [watchClients(), secrets('show', 'blue')];

  switchLogin('green');
  site();
  logIn('shop_blue', former);
  secrets('generate --replace', 'blue');
  site();

  expect(() => logIn('shop_blue', former)).toThrow('password authentication failed');
  expect(await listFailures()).toEqual([]);
  expectClean();
});

test('a new password together with a broken nginx template fails no request', async () => {
  const listFailures = watchClients();

  switchLogin('blue');
  failWithBrokenTemplate();
  site();

  expect(await listFailures()).toEqual([]);
  expectClean();
});

test('if the password in use is replaced, a rollback does not bring it back', async () => {
  const [listFailures, former] = [watchClients(), secrets('show', 'blue')];

  secrets('generate --replace', 'blue');
  failWithBrokenTemplate();

  expect(await listFailures()).toContainEqual(expect.stringContaining('password authentication failed'));
  expect(() => logIn('shop_blue', former)).toThrow('password authentication failed');
  expectClean();
});

test('a second migration is listed, and runs once', async () => {
  const listFailures = watchClients();
  writeFileSync(
    join(project, 'roles/database/files/migrations/002-cents.sql'),
    'UPDATE products SET price = price * 100;\n',
  );

  const check = konverge('site', '--check', '--exit-code');
  expect([check.code, predictedChanges(check).certain]).toEqual([
    5,
    [expect.stringContaining('postgresMigrations shop')],
  ]);
  expect(check.stdout).toContain('apply 002-cents');
  expectAllRows(5);
  site();

  expect(await listFailures()).toEqual([]);
  expectClean();
  expectAllRows(500);
});

test('a blank host replaces the lost one, and has every row of the last dump', async () => {
  // What is written after the last dump is lost with the host.
  onWebHosts('systemctl stop client');
  ssh(database, 'systemctl start dump-postgres-shop');
  expectSuccess('fetch-dump', konverge('fetch-dump'));
  const [copy] = readdirSync(join(project, 'dumps'));
  expect(copy).toMatch(/^shop-\d{4}-\d\d-\d\d\.dump$/);
  lab('cut', database);
  startClients();
  const listFailures = watchClients();

  database = secondDatabase;
  setHosts();
  site('-e', `restoreFrom=${project}/dumps/${copy}`);

  expect(await listFailures()).toContainEqual(expect.stringContaining('502'));
  expectClean();
  expectAllRows(500);
});

test('the printed lines remove a user', async () => {
  const [listFailures, password] = [watchClients(), secrets('show', 'reports')];
  logIn('reports', password);

  edit(role, /^ *\{ user: 'reports'.*\n/m, '');
  const { stdout } = expectSuccess('site', runNode([resolve('dist/program.js'), 'site'], project));
  const lines = stdout.match(/^.*Absent\(.*\n/gm) ?? [];
  expect(lines.map((line) => line.replace(/\(.*/s, '').trim())).toEqual(['postgresGrantAbsent', 'postgresUserAbsent']);
  expect(konverge('site', '--check', '--exit-code').code).toBe(5);

  edit(role, /(?<=await ensure\(\n)/, lines.join(''));
  edit(role, '  postgresUser,\n', '  postgresUser,\n  postgresUserAbsent,\n  postgresGrantAbsent,\n');
  site();

  expect(query("SELECT count(*) FROM pg_roles WHERE rolname = 'reports'")).toBe('0');
  expect(await listFailures()).toEqual([]);
  expectClean();
  expectAllRows(500);
});
