import { inspect } from 'node:util';
import { badInput, type Fault, fault, type Resource, z } from '../../lib/index.ts';
import { isRecorded } from './admission.ts';
import { applyChanges, type DesiredPrivileges, selectChanges, selectPublicSurplus } from './privileges.ts';
import {
  type Definition,
  noChanges,
  type Plan,
  type PostgresServerOptions,
  type PostgresState,
  serverResource,
} from './resource.ts';
import { checkNames, displayName, literal } from './sql.ts';

export interface PostgresGrantAbsentOptions extends PostgresServerOptions {
  readonly database: string;
  /** Default: `public`. */
  readonly schema?: string;
}

export interface PostgresGrantOptions extends PostgresGrantAbsentOptions {
  /** `read` selects, `write` also inserts, updates and deletes, and `all` has every privilege and creates tables. */
  readonly access: 'read' | 'write' | 'all';
  /** The users who create tables, such as the one who runs migrations. The grant then covers those tables from the start. */
  readonly futureTablesOf?: string | readonly string[];
}

const grantRow = z.object({
  hasSchema: z.boolean(),
  changes: z.array(z.string()),
  surplus: z.string().nullish(),
  /** Whether the user is missing, and gets CONNECT for an access rule when it is created. */
  isAwaited: z.boolean().optional(),
});

/**
 * Gives a user exactly this access to the tables, views and sequences of a schema, and revokes what goes beyond it.
 * @throws BadInput for an invalid name or access
 * @example
 * ```ts
 * await ensure(postgresGrant('reports', { database: 'shop', access: 'read', futureTablesOf: 'shop' }));
 * ```
 */
export function postgresGrant(user: string, options: PostgresGrantOptions): Resource<PostgresState> {
  const { database, schema = 'public', access, futureTablesOf = [] } = options;
  const creators = [futureTablesOf].flat();
  if (!['read', 'write', 'all'].includes(access))
    throw badInput(`postgresGrant: access is ${inspect(access)}`, { fix: "use 'read', 'write' or 'all'" });

  const desired = { user, schema, access, creators };
  const creation = {
    step: `the creation of the schema ${displayName(schema)}`,
    message: `the database ${displayName(database)} has no schema ${displayName(schema)}`,
    fix: 'create it first, for example in a migration, or correct the name',
    // The application may create it, from another host.
    metBy: /./,
  };

  return serverResource({
    ...describeGrant('postgresGrant', desired, options),
    users: [user, ...creators],
    selectMore: `${selectPublicSurplus(desired)}\n${selectIsAwaited(user)}`,
    plan(row) {
      if (row?.hasSchema) {
        return {
          ...toPlan(desired, row.changes),
          faults: row.surplus ? [describeSurplus(desired, row.surplus)] : [],
          reads: listReads(desired, database),
          madeBySteps: row.isAwaited ? row.changes.filter((path) => path.startsWith('grant CONNECT on ')) : [],
        };
      }

      // A new database has the schema public.
      const unmet = row === undefined && schema === 'public' ? [] : [creation];
      return { ...toPlan(desired, [`grant ${access} access`]), unmet };
    },
    settings: { access, futureTablesOf: creators.map(displayName).toSorted().join(', ') },
    removal: [user, { database, ...(schema !== 'public' && { schema }) }],
  });
}

/**
 * Revokes a user's privileges in a schema, also those for future tables. The user keeps what it owns.
 * @throws BadInput for an invalid name
 * @example
 * ```ts
 * await ensure(postgresGrantAbsent('reports', { database: 'shop' }));
 * ```
 */
export function postgresGrantAbsent(user: string, options: PostgresGrantAbsentOptions): Resource<PostgresState> {
  const desired: DesiredPrivileges = { user, schema: options.schema ?? 'public', access: 'none', creators: [] };

  return serverResource({
    ...describeGrant('postgresGrantAbsent', desired, options),
    plan: (row) => ({
      ...(row === undefined ? noChanges : toPlan(desired, row.changes)),
      reads: listReads(desired, options.database),
    }),
  });
}

function describeGrant(
  kind: string,
  desired: DesiredPrivileges,
  { database, port }: PostgresGrantAbsentOptions,
): Omit<Definition<z.infer<typeof grantRow>>, 'plan'> {
  const { user, schema, creators } = desired;
  checkNames(kind, [user, database, schema, ...creators]);

  const name = `${displayName(user)} on ${displayName(database)}.${displayName(schema)}`;
  return {
    kind,
    name,
    port,
    database,
    select: selectChanges(desired),
    row: grantRow,
    writes: [grantsIn(database, user)],
  };
}

/** The grants of a user in all schemas of a database share CONNECT. */
const grantsIn = (database: string, user: string): string =>
  `grants of ${displayName(user)} in ${displayName(database)}`;

const listReads = ({ user, creators }: DesiredPrivileges, database: string): readonly string[] => [
  grantsIn(database, user),
  `database ${database}`,
  ...creators.map((name) => `user ${name}`),
];

/** In a rule, `all` is no user. */
const selectIsAwaited = (user: string): string => `SELECT jsonb_build_object('isAwaited', ${isRecorded(user)}
  AND ${literal(user)} <> 'all' AND NOT EXISTS (SELECT FROM pg_roles WHERE rolname = ${literal(user)}));`;

const toPlan = (desired: DesiredPrivileges, changes: readonly string[]): Plan => ({
  changes: changes.map((path) => ({ path })),
  sql: () => applyChanges(desired),
});

const describeSurplus = ({ user, access }: DesiredPrivileges, surplus: string): Fault =>
  fault('postgres-grant-exceeded', {
    message: `${displayName(user)} has more than ${access} access, because PUBLIC has ${surplus}`,
    fix: 'revoke that from PUBLIC, and give each user who needs it a grant',
  });
