import { badInput, type Resource } from '../../lib/index.ts';
import { type DatabaseGrant, describeGrant, isPublic, listMatching, matchingQuery } from './database-access.ts';
import { checkName, equals, identifier, storedName } from './names.ts';
import { noChanges, onServer, type Plan, serverResource } from './resource.ts';
import type { MysqlServerOptions } from './server.ts';
import { defineServerSubject } from './subjects.ts';

export interface MysqlDatabaseOptions extends MysqlServerOptions {
  /** The default for new tables. Default: that of `collation`, or else `utf8mb4` for a new database. */
  readonly charset?: string;
  /** The default for new tables, such as `utf8mb4_bin`. Default: `collation_server` if it fits the charset, or else the charset's own. */
  readonly collation?: string;
}

/**
 * Manages a database of MariaDB or MySQL. Existing tables keep their charset and collation.
 * @example
 * ```ts
 * await ensure(mysqlDatabase('shop', { charset: 'utf8mb4' }));
 * ```
 */
export function mysqlDatabase(name: string, options: MysqlDatabaseOptions = {}): Resource<unknown> {
  checkName('database', name);
  for (const value of [options.charset, options.collation]) {
    if (value === undefined || (typeof value === 'string' && /^\w+$/.test(value))) continue;
    throw badInput(`${JSON.stringify(value)} is not the name of a charset or collation`, {
      fix: 'use a name such as utf8mb4 or utf8mb4_bin',
    });
  }

  const declared = options.charset ?? options.collation?.split('_')[0];
  const charset = identifier(declared ?? 'utf8mb4');
  const collate = options.collation === undefined ? '' : ` COLLATE ${identifier(options.collation)}`;
  // The server resolves aliases such as utf8, and rejects what it does not have.
  const sample = `CONVERT('' USING ${charset})${collate}`;

  return serverResource({
    kind: 'mysqlDatabase',
    id: onServer(name, options),
    options,
    details: { database: name },
    queries: {
      database: databaseQuery(name),
      desired: `SELECT CHARSET(${sample}), COLLATION(${sample})`,
      defaults: 'SELECT @@global.character_set_server, @@global.collation_server',
      matching: matchingQuery(name),
    },
    plan(server) {
      const [current] = server.rows('database');
      const [desired = []] = server.rows('desired');
      const [serverCharset, serverCollation] = server.rows('defaults')[0] ?? [];
      // CHARACTER SET alone selects the collation of the charset, and not that of the server.
      const inherited =
        serverCollation !== undefined && serverCharset === desired[0] ? ` COLLATE ${identifier(serverCollation)}` : '';
      const definition = `${identifier(name)} CHARACTER SET ${charset}${collate || inherited}`;
      const reads = [databasePart(name), grantsPart(name)];
      if (current === undefined)
        return { ...planCreation(definition, listMatching(server), onServer('anonymous users', options)), reads };

      const changes = [
        ...(declared === undefined ? [] : [{ path: 'charset of new tables', from: current[0], to: desired[0] }]),
        ...(collate === '' ? [] : [{ path: 'collation of new tables', from: current[1], to: desired[1] }]),
      ];
      return {
        changes: changes.filter(({ from, to }) => from !== to),
        statements: () => [`ALTER DATABASE ${definition}`],
        reads,
      };
    },
    writes: [databasePart(name)],
  });
}

defineServerSubject('mysqlDatabase', {
  removeAfter: ['mysqlGrant'],
  select: ({ database = '' }) => databaseQuery(database),
});

/** A grant on a pattern, or on a former database of this name, applies to the new one at once. */
function planCreation(definition: string, grants: readonly DatabaseGrant[], anonymousId: string): Plan {
  const forEveryone = grants.filter((grant) => grant.user === '' || isPublic(grant));

  return {
    changes: [
      { path: 'create database' },
      ...grants
        .filter((grant) => !forEveryone.includes(grant))
        .map((grant) => ({ path: `open it through ${describeGrant(grant)}`, isDetail: true })),
    ],
    statements: () => [`CREATE DATABASE IF NOT EXISTS ${definition}`],
    unmet: forEveryone.map((grant) => ({
      step: isPublic(grant) ? 'REVOKE' : `mysqlUserAbsent ${anonymousId}`,
      message: `every user could use the new database, through ${describeGrant(grant)}`,
      fix: `${isPublic(grant) ? 'revoke that grant on the server' : "ensure mysqlUserAbsent('') first"}, or choose another name`,
    })),
  };
}

/**
 * Drops a database with all of its data. The grants on it stay.
 * @example
 * ```ts
 * await ensure(mysqlDatabaseAbsent('test'));
 * ```
 */
export function mysqlDatabaseAbsent(name: string, options: MysqlServerOptions = {}): Resource<unknown> {
  checkName('database', name);
  if (['information_schema', 'mysql', 'performance_schema', 'sys'].includes(name.toLowerCase()))
    throw badInput(`the database ${name} is a part of the server`, { fix: 'remove this mysqlDatabaseAbsent' });

  return serverResource({
    kind: 'mysqlDatabaseAbsent',
    id: onServer(name, options),
    options,
    queries: { database: databaseQuery(name) },
    plan: (server) =>
      server.rows('database').length === 0
        ? noChanges
        : {
            changes: [{ path: 'drop database with its data' }],
            statements: () => [`DROP DATABASE IF EXISTS ${identifier(name)}`],
          },
  });
}

// The names for `reads` and `writes`. A server may ignore the case of a database's name.
export const databasePart = (name: string): string => `database ${name.toLowerCase()}`;

/** Without `user`, it stands for the grants of all users. */
export const grantsPart = (database: string, user?: string): string =>
  JSON.stringify(['grants', database.toLowerCase(), user]);

export const databaseQuery = (name: string): string =>
  `SELECT DEFAULT_CHARACTER_SET_NAME, DEFAULT_COLLATION_NAME FROM information_schema.SCHEMATA WHERE ${equals('SCHEMA_NAME', storedName(name))}`;
