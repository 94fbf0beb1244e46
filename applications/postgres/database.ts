import { badInput, type Change, fault, type Resource, z } from '../../lib/index.ts';
import { applyAdmission, closeDatabase } from './admission.ts';
import { ownedObjects, selectOwnedObjects, transferObjects } from './ownership.ts';
import { inDatabase } from './psql.ts';
import type { Requirement } from './requirements.ts';
import { noChanges, type Plan, type PostgresServerOptions, type PostgresState, serverResource } from './resource.ts';
import { checkNames, displayName, identifier, literal } from './sql.ts';

/** An option that is left out changes nothing about an existing database. */
export interface PostgresDatabaseOptions extends PostgresServerOptions {
  /** Default for a new database: postgres. */
  readonly owner?: string;
  /** Gives a new `owner` the objects that the former one has in this database, unless that is a superuser. */
  readonly transferObjects?: boolean;
  /** It cannot be changed later. Default: the server's, or UTF8 if that is SQL_ASCII. */
  readonly encoding?: string;
}

const databaseRow = z.object({
  /** If not, the other fields describe template1. */
  exists: z.boolean(),
  isUnfinished: z.boolean(),
  owner: z.string(),
  encoding: z.string(),
  /** The server's name for the declared encoding. Empty if it has none. */
  declaredEncoding: z.string(),
  /** What the owner has in it, if another one is declared. */
  owned: ownedObjects.optional(),
});
type DatabaseRow = z.infer<typeof databaseRow>;

/** CREATE DATABASE cannot be a part of a transaction. Until the rest is done, a database has this connection limit. */
const unfinishedLimit = 987_654_321;

/**
 * Manages a database of the host's PostgreSQL server. It never recreates one. A new one admits only its owner, and the
 * users whom a grant or an access rule names.
 * @throws BadInput for an invalid name
 * @example
 * ```ts
 * await ensure(postgresDatabase('shop', { owner: 'shop' }));
 * ```
 */
export function postgresDatabase(name: string, options: PostgresDatabaseOptions = {}): Resource<PostgresState> {
  const { port, owner, encoding } = options;
  checkNames('postgresDatabase', [name, ...[owner, encoding].filter((value) => value !== undefined)]);
  if (!['boolean', 'undefined'].includes(typeof options.transferObjects))
    throw badInput(`postgresDatabase ${displayName(name)}: transferObjects is not a boolean`, {
      fix: 'use true or false',
    });

  const parts = [`database ${name}`];
  return serverResource({
    kind: 'postgresDatabase',
    name: displayName(name),
    port,
    users: owner === undefined ? [] : [owner],
    select: `SELECT datname = ${literal(name)} AS exists, pg_get_userbyid(datdba) AS owner,
  datconnlimit = ${unfinishedLimit} AND NOT datallowconn AS "isUnfinished",
  pg_encoding_to_char(encoding) AS encoding,
  pg_encoding_to_char(pg_char_to_encoding(${literal(encoding ?? '')})) AS "declaredEncoding"
FROM pg_database WHERE datname IN (${literal(name)}, 'template1') ORDER BY 1 DESC LIMIT 1`,
    selectMore: owner && selectIfOtherOwner(name, owner),
    row: databaseRow,
    plan(row) {
      if (encoding !== undefined && row?.declaredEncoding === '')
        return { ...noChanges, problem: { message: `there is no encoding ${encoding}`, fix: 'use one such as UTF8' } };
      if (row?.exists !== true) return { ...planCreation(name, options, row), reads: parts };

      // Another owner changes the privileges of any user.
      const update = planUpdate(name, options, row);
      return update.changes.length === 0 ? { ...update, reads: parts } : update;
    },
    writes: parts,
    settings: { owner },
  });
}

const selectIfOtherOwner = (name: string, owner: string): string => String.raw`SELECT EXISTS (SELECT FROM pg_database
  WHERE datname = ${literal(name)} AND pg_get_userbyid(datdba) <> ${literal(owner)} AND datconnlimit <> ${unfinishedLimit}) AS differs \gset
\if :differs
${inDatabase(name, selectOwnedObjects)}
\endif`;

function planCreation(name: string, options: PostgresDatabaseOptions, template: DatabaseRow | undefined): Plan {
  // A server that was installed without a locale has SQL_ASCII, which stores any bytes unchecked.
  const { owner, encoding = template?.encoding === 'SQL_ASCII' ? 'UTF8' : undefined } = options;
  const hasOtherEncoding =
    encoding !== undefined && (template === undefined || template.encoding !== template.declaredEncoding);

  const clauses = [
    `CREATE DATABASE ${identifier(name)} ALLOW_CONNECTIONS false CONNECTION LIMIT ${unfinishedLimit}`,
    ...(owner === undefined ? [] : [`OWNER ${identifier(owner)}`]),
    // Only template0 can be copied with another encoding. Its locale may not be that of the server's other databases.
    ...(hasOtherEncoding ? [`TEMPLATE template0 ENCODING ${literal(encoding)}`] : []),
  ];
  const details = Object.entries({ owner, encoding }).flatMap(([path, to]) => (to ? [{ path, to }] : []));

  return { changes: [{ path: 'create database' }, ...details], sql: () => `${clauses.join(' ')};\n${finish(name)}` };
}

const setOwner = (name: string, owner: string): string =>
  `ALTER DATABASE ${identifier(name)} OWNER TO ${identifier(owner)};`;

const finish = (name: string, owner?: string): string => `BEGIN;
${owner === undefined ? '' : setOwner(name, owner)}
${closeDatabase(name)}
ALTER DATABASE ${identifier(name)} ALLOW_CONNECTIONS true CONNECTION LIMIT -1;
COMMIT;`;

function planUpdate(name: string, options: PostgresDatabaseOptions, row: DatabaseRow): Plan {
  const { owner, encoding } = options;
  if (encoding !== undefined && row.encoding !== row.declaredEncoding) {
    const message = `the database ${displayName(name)} has the encoding ${row.encoding}, which cannot be changed to ${encoding}`;
    return { ...noChanges, problem: { message, fix: 'declare its value, or restore a dump into a new database' } };
  }

  if (row.isUnfinished) return { changes: [{ path: 'finish the creation' }], sql: () => finish(name, owner) };
  if (owner === undefined || owner === row.owner) return noChanges;

  const { objects = [], isSuperuser = false } = row.owned ?? {};
  const isTransfer = options.transferObjects === true && !isSuperuser;
  const changes: readonly Change[] = [
    { path: 'owner', from: row.owner, to: owner },
    ...(isTransfer ? objects.map((text) => ({ path: `transfer ${text}` })) : []),
  ];

  // The former owner's privileges pass to the new one, although an access rule may name it.
  const statements = [
    isTransfer ? transferObjects(owner) : '',
    setOwner(name, owner),
    applyAdmission({ database: name }),
  ];
  return {
    changes,
    sql: () => inDatabase(name, ['BEGIN;', ...statements, 'COMMIT;'].join('\n')),
    unmet: isTransfer || objects.length === 0 ? [] : [requireTransfer(row.owner, objects, isSuperuser)],
  };
}

function requireTransfer(former: string, objects: readonly string[], isSuperuser: boolean): Requirement {
  const message = `the former owner ${displayName(former)} has objects that the new one could not use: ${objects.join(', ')}`;
  return {
    ...fault('postgres-owner-has-objects', { message }),
    step: 'the transfer of its objects',
    fix: isSuperuser
      ? "transfer them with ALTER … OWNER TO, because konverge moves no superuser's objects"
      : 'set transferObjects: true',
  };
}

/**
 * Drops a database with all its data. It fails while a client is connected to it.
 * @throws BadInput for an invalid name, or one of the server's own databases
 * @example
 * ```ts
 * await ensure(postgresDatabaseAbsent('shop_test'));
 * ```
 */
export function postgresDatabaseAbsent(name: string, { port }: PostgresServerOptions = {}): Resource<PostgresState> {
  checkNames('postgresDatabaseAbsent', [name]);
  if (['postgres', 'template0', 'template1'].includes(name))
    throw badInput(`postgresDatabaseAbsent: the server needs ${name}`, { fix: 'name one of your own databases' });

  const drop = { changes: [{ path: 'drop database with its data' }], sql: () => `DROP DATABASE ${identifier(name)};` };
  return serverResource({
    kind: 'postgresDatabaseAbsent',
    name: displayName(name),
    port,
    alsoRemoves: ({ type, name: id }) =>
      (type === 'postgresGrant' && id.includes(` on ${displayName(name)}.`)) ||
      (type === 'postgresExtension' && `${id} `.includes(` in ${displayName(name)} `)),
    select: `SELECT datname FROM pg_database WHERE datname = ${literal(name)}`,
    row: z.object({}),
    plan: (row) => (row === undefined ? noChanges : drop),
  });
}
