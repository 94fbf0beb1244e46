// Applies generated declarations to a real server, and compares what real logins can do with a model.

import * as fc from 'fast-check';
import { assert, expect } from 'vitest';
import * as postgres from '../../../entries/postgres.ts';
import { type AnyResource, secret, sh } from '../../../lib/index.ts';
import { seed } from '../../fuzz/property.ts';
import type { RunningServer } from './server.ts';

const quote = (name: string) => `"${name.replaceAll('"', '""')}"`;

const oddText = (...more: readonly string[]) =>
  fc
    .array(fc.constantFrom(...Array.from('aZ.-_ \'"\\$`;:=%,*{}\t\nü家'), '--', '/*', '$$', '://', '\\q', ...more), {
      minLength: 1,
      maxLength: 6,
    })
    .map((parts) => parts.join(''));

/** Finds a password in a log or a command line, however that has escaped the rest of it. */
const canary = 'Canary';
const passwords = oddText('\u00a0', 'e\u0301', '\ufb01', '\u00ad', '🔑').map((text) => `${canary}${text}`);

const index = fc.constantFrom(0, 1);
const steps = fc.oneof(
  fc.record({ do: fc.constant('user'), user: index, password: passwords, login: fc.boolean(), createdb: fc.boolean() }),
  {
    weight: 3,
    arbitrary: fc.record({
      do: fc.constant('grant'),
      user: index,
      access: fc.constantFrom('read', 'write', 'all'),
      future: fc.boolean(),
    }),
  },
  fc.record({ do: fc.constantFrom('revoke', 'drop user', 'manual grant', 'manual superuser'), user: index }),
);

const history = fc.record({
  names: fc.array(oddText(), { minLength: 6, maxLength: 6 }),
  password: passwords,
  steps: fc.array(steps, { minLength: 5, maxLength: 5 }),
});

const abilities = {
  none: [],
  read: ['select'],
  write: ['select', 'insert', 'update', 'delete'],
  all: ['select', 'insert', 'update', 'delete', 'truncate'],
} as const;

const selectCreatedb = "SELECT 'can createdb' FROM pg_roles WHERE rolname = user AND rolcreatedb;";

interface Model {
  password: string;
  login: boolean;
  createdb: boolean;
  access: keyof typeof abilities;
  future: boolean;
}

/** Runs `count` histories on one server, each with names of its own. `at` selects it, if the host has several. */
export async function expectHistoriesToMatch(
  server: RunningServer,
  count: number,
  at: postgres.PostgresServerOptions = {},
): Promise<void> {
  const { logFile } = server;
  // It records the arguments and the environment of each call, and runs the real program.
  await server.stub('runuser', `{ echo "$@"; env; } >>"$MEMORY/calls"; exec /usr/sbin/runuser "$@"`);

  for (const [run, sample] of (await fc.sample(history, { seed, numRuns: count })).entries()) {
    await checkHistory(server, at, run, sample).catch((cause: unknown) => {
      throw new Error(`seed ${seed}: ${JSON.stringify(sample)}`, { cause });
    });
  }

  const countLines = (text: string, path: ReturnType<typeof sh>) => server.sh(sh`grep -ac ${text} ${path} || :`);
  expect(await countLines('PASSWORD E.SCRAM-SHA-256', sh`${logFile}`)).not.toBe('0');
  expect(await countLines(canary, sh`${logFile}`)).toBe('0');
  expect(await countLines('psql', sh`"$MEMORY/calls"`)).not.toBe('0');
  expect(await countLines(`${canary}\\|SCRAM`, sh`"$MEMORY/calls"`)).toBe('0');
}

async function checkHistory(
  server: RunningServer,
  at: postgres.PostgresServerOptions,
  run: number,
  sample: typeof history extends fc.Arbitrary<infer T> ? T : never,
) {
  const [database, schema, table, owner, ...users] = sample.names.map((name, i) => `${name}${run}.${i}`);
  const asOwner = { user: owner, password: sample.password, database };
  const models = new Map<string, Model>();

  async function converge(resource: AnyResource) {
    const predicted = await server.check(resource);
    expect(await server.ensure(resource)).toEqual(predicted);
    expect(await server.check(resource)).toEqual([]);
  }

  async function declareUser(user: string, options: Pick<Model, 'password' | 'login' | 'createdb'>) {
    const { password, login, createdb } = options;
    await converge(postgres.postgresUser(user, { ...at, password: secret(password), login, createdb }));
    models.set(
      user,
      Object.assign(models.get(user) ?? { access: 'none', future: false }, { password, login, createdb }),
    );
  }

  const [existing, later] = [table, 'later'].map((name) => `${quote(schema)}.${quote(name)}`);
  await converge(postgres.postgresUser(owner, { ...at, password: secret(sample.password) }));
  await converge(postgres.postgresDatabase(database, { ...at, owner }));
  expect(
    await server.logIn(asOwner, `CREATE SCHEMA ${quote(schema)}; CREATE TABLE ${existing} (id serial, n int);`),
  ).toBe('');

  async function expectAbilities(user: string) {
    const model = models.get(user);
    const login = { user, password: model?.password ?? sample.password, database };
    if (model?.login !== true) return expect(await server.logIn(login)).toMatch(/FATAL/);
    if (model.access === 'none') {
      const rights = await server.logIn({ ...login, database: 'postgres' }, selectCreatedb);
      expect(rights).toBe(model.createdb ? 'can createdb' : '');
      return expect(await server.logIn(login)).toMatch(/FATAL: +permission denied for database/);
    }

    expect(await server.logIn(asOwner, `CREATE TABLE ${later} (id serial, n int);`)).toBe('');
    const tries = Object.entries({ existing, later }).flatMap(([key, name]) => [
      [`select ${key}`, `SELECT FROM ${name} LIMIT 0`],
      [`insert ${key}`, `INSERT INTO ${name} (n) VALUES (1)`],
      [`update ${key}`, `UPDATE ${name} SET n = 2`],
      [`delete ${key}`, `DELETE FROM ${name}`],
      [`truncate ${key}`, `TRUNCATE ${name}`],
    ]);
    tries.push(['create', `CREATE TABLE ${quote(schema)}.own ()`]);
    const script = tries.map(([label, sql]) => `BEGIN; ${sql}; SELECT 'can ${label}'; ROLLBACK;`).join('\n');
    const output = await server.logIn(login, `${script} ${selectCreatedb}`);
    expect(await server.logIn(asOwner, `DROP TABLE ${later};`)).toBe('');

    expect(output).not.toMatch(/FATAL/);
    expect(output.match(/(?<=^can ).*/gm) ?? []).toEqual([
      ...abilities[model.access].map((verb) => `${verb} existing`),
      ...abilities[model.future ? model.access : 'none'].map((verb) => `${verb} later`),
      ...(model.access === 'all' ? ['create'] : []),
      ...(model.createdb ? ['createdb'] : []),
    ]);
  }

  for (const step of sample.steps) {
    const user = users[step.user];
    if (step.do === 'user') await declareUser(user, step);
    else if (!models.has(user)) await declareUser(user, { password: sample.password, login: true, createdb: false });

    const model = models.get(user);
    assert(model !== undefined);
    if (step.do === 'manual grant') await server.sql(`GRANT ALL ON ${existing} TO ${quote(user)}`, database);
    if (step.do === 'manual superuser') {
      await server.sql(`ALTER ROLE ${quote(user)} SUPERUSER; GRANT pg_write_all_data TO ${quote(user)}`);
      await declareUser(user, model);
    }
    if (step.do === 'grant') Object.assign(model, { access: step.access, future: step.future });
    if (step.do === 'revoke' || step.do === 'drop user') Object.assign(model, { access: 'none', future: false });

    const { access, future } = model;
    await converge(
      access === 'none'
        ? postgres.postgresGrantAbsent(user, { ...at, database, schema })
        : postgres.postgresGrant(user, { ...at, database, schema, access, futureTablesOf: future ? owner : [] }),
    );
    if (step.do === 'drop user') {
      await converge(postgres.postgresUserAbsent(user, at));
      models.delete(user);
    }

    await expectAbilities(user);
  }

  await server.restart();
  for (const user of users) await expectAbilities(user);
  await converge(postgres.postgresDatabaseAbsent(database, at));
  expect(await server.logIn(asOwner)).toMatch(/does not exist/);
}
