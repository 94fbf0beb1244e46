import { type Resource, z } from '../../lib/index.ts';
import {
  type Definition,
  noChanges,
  type PostgresServerOptions,
  type PostgresState,
  serverResource,
} from './resource.ts';
import { checkNames, displayName, identifier, literal } from './sql.ts';

export interface PostgresExtensionOptions extends PostgresServerOptions {
  readonly database: string;
}

function describeExtension(
  kind: string,
  name: string,
  { database, port }: PostgresExtensionOptions,
): Omit<Definition<{ exists: boolean; isAvailable: boolean }>, 'plan'> {
  checkNames(kind, [name, database]);

  return {
    kind,
    name: `${displayName(name)} in ${displayName(database)}`,
    port,
    database,
    select: `SELECT EXISTS (SELECT FROM pg_extension WHERE extname = ${literal(name)}) AS exists,
  EXISTS (SELECT FROM pg_available_extensions WHERE name = ${literal(name)}) AS "isAvailable"`,
    row: z.object({ exists: z.boolean(), isAvailable: z.boolean() }),
  };
}

/**
 * Creates an extension in a database, in the schema `public` unless it has its own. It never updates one.
 * @throws BadInput for an invalid name
 * @example
 * ```ts
 * await ensure(postgresExtension('pg_trgm', { database: 'shop' }));
 * ```
 */
export function postgresExtension(name: string, options: PostgresExtensionOptions): Resource<PostgresState> {
  return serverResource({
    ...describeExtension('postgresExtension', name, options),
    plan(row) {
      if (row?.exists) return noChanges;

      const installation = {
        step: `the package of the extension ${displayName(name)}`,
        message: `the extension ${displayName(name)} is not installed on the host`,
        fix: 'ensure its package first, or correct the name',
        metBy: /./,
      };
      return {
        changes: [{ path: 'create extension' }],
        sql: () => `SET search_path = public;\nCREATE EXTENSION ${identifier(name)};`,
        unmet: row?.isAvailable === false ? [installation] : [],
      };
    },
  });
}

/**
 * Drops an extension with its own tables. It fails while another object, such as an index, needs it.
 * @throws BadInput for an invalid name
 * @example
 * ```ts
 * await ensure(postgresExtensionAbsent('pg_trgm', { database: 'shop' }));
 * ```
 */
export function postgresExtensionAbsent(name: string, options: PostgresExtensionOptions): Resource<PostgresState> {
  return serverResource({
    ...describeExtension('postgresExtensionAbsent', name, options),
    plan: (row) =>
      row?.exists
        ? { changes: [{ path: 'drop extension' }], sql: () => `DROP EXTENSION ${identifier(name)};` }
        : noChanges,
  });
}
