import { badInput, type Change, type Fault, fault, type Resource, type Secret, z } from '../../lib/index.ts';
import { applyAdmission, createdMark, selectOwnDatabases } from './admission.ts';
import { membershipRow, planMemberships, selectMemberships } from './membership.ts';
import { createVerifier, isVerifierOf, maxIterations, preparePassword } from './password.ts';
import { noChanges, type Plan, type PostgresServerOptions, type PostgresState, serverResource } from './resource.ts';
import { checkNames, displayName, identifier, literal } from './sql.ts';

/** A user that konverge has created has only the declared rights. Otherwise, an option that is left out changes nothing. */
export interface PostgresUserOptions extends PostgresServerOptions {
  /** Only its SCRAM hash leaves the controller. */
  readonly password?: Secret<string> | undefined;
  /** Default for a new user: true. */
  readonly login?: boolean;
  /** All roles of which it is a member, and whose privileges it thus has. */
  readonly memberOf?: string | readonly string[];
  readonly createdb?: boolean;
  readonly createrole?: boolean;
  readonly replication?: boolean;
  /** Exempts it from row-level security. */
  readonly bypassrls?: boolean;
  readonly superuser?: boolean;
}

const rights = ['createdb', 'createrole', 'replication', 'bypassrls', 'superuser'] as const;
const attributes = ['login', ...rights] as const;
type Attribute = (typeof attributes)[number];

const columns: Partial<Record<Attribute, string>> = { login: 'rolcanlogin', superuser: 'rolsuper' };

const userRow = z.object({
  exists: z.boolean(),
  /** Whether konverge has created it. */
  isOwn: z.boolean(),
  enabled: z.array(z.enum(attributes)),
  memberships: z.array(membershipRow),
  isExpired: z.boolean(),
  hasNoConnections: z.boolean(),
  verifier: z.string(),
  iterations: z.int().min(1),
});
type UserRow = z.infer<typeof userRow>;

const selectUser = (name: string): string => `SELECT u.oid IS NOT NULL AS exists,
  shobj_description(u.oid, 'pg_authid') IS NOT DISTINCT FROM ${literal(createdMark)} AS "isOwn",
  array_remove(ARRAY[${attributes.map((key) => `CASE WHEN ${columns[key] ?? `rol${key}`} THEN '${key}' END`).join(', ')}], NULL) AS enabled,
  ARRAY(${selectMemberships('u.oid')}) AS memberships,
  (rolvaliduntil < now()) IS TRUE AS "isExpired", (rolconnlimit = 0 AND NOT rolsuper) IS TRUE AS "hasNoConnections",
  coalesce(rolpassword, '') AS verifier,
  least(coalesce(current_setting('scram_iterations', true)::int, 4096), ${maxIterations}) AS iterations
FROM (SELECT) one LEFT JOIN pg_authid u ON rolname = ${literal(name)}`;

/**
 * Manages a user of the host's PostgreSQL server. With `login: false`, it is a role for other users to be members of.
 * @throws BadInput for an invalid name or password
 * @example
 * ```ts
 * await ensure(postgresUser('shop', { password: secret('example password') }));
 * ```
 */
export function postgresUser(name: string, options: PostgresUserOptions = {}): Resource<PostgresState> {
  const { port, password, login, superuser } = options;
  checkUser('postgresUser', name, login === false || superuser === false);

  const where = `postgresUser ${displayName(name)}`;
  for (const key of attributes) {
    if (options[key] !== undefined && typeof options[key] !== 'boolean')
      throw badInput(`${where}: ${key} is not a boolean`, { fix: 'use true or false' });
  }
  const prepared = password === undefined ? undefined : preparePassword(where, password);

  const roles = listRoles(options) ?? [];
  checkNames(`${where}: memberOf`, roles);
  if (roles.includes(name))
    throw badInput(`${where}: a user cannot be a member of itself`, { fix: 'remove its name from memberOf' });

  return serverResource({
    kind: 'postgresUser',
    name: displayName(name),
    port,
    users: roles,
    select: selectUser(name),
    row: userRow,
    writes: [`user ${name}`],
    plan: (row) => planUser(name, options, prepared, userRow.parse(row)),
    settings: {
      login,
      memberOf: roles.map(displayName).toSorted().join(', ') || 'none',
      ...Object.fromEntries(rights.map((key) => [key, options[key] ?? false])),
    },
    removal: [name],
  });
}

const listRoles = ({ memberOf }: PostgresUserOptions): readonly string[] | undefined =>
  memberOf === undefined ? undefined : [memberOf].flat();

function planUser(name: string, options: PostgresUserOptions, password: string | undefined, row: UserRow): Plan {
  const user = identifier(name);
  const { exists, isOwn } = row;

  const enabled: readonly Attribute[] = exists ? row.enabled : ['login'];
  const desired = (key: Attribute): boolean => options[key] ?? (enabled.includes(key) && (key === 'login' || !isOwn));
  const flipped = attributes.filter((key) => desired(key) !== enabled.includes(key));
  const newPassword = password === undefined || isVerifierOf(password, row.verifier) ? [] : [password];
  const memberships = planMemberships(name, { current: row.memberships, declared: listRoles(options), isOwn });

  const changes: readonly Change[] = [
    ...(exists ? [] : [{ path: 'create user' }]),
    ...flipped.map((key) => ({ path: key, from: exists ? `${!desired(key)}` : undefined, to: `${desired(key)}` })),
    ...newPassword.map(() => ({ path: row.verifier.startsWith('md5') ? 'replace the MD5 password' : 'set password' })),
    ...memberships.changes,
  ];

  const creation = `CREATE ROLE ${user} LOGIN;
COMMENT ON ROLE ${user} IS ${literal(createdMark)};
${applyAdmission({ user: name })}
`;
  const statements = (): readonly string[] => [
    ...(exists ? [] : [creation]),
    ...flipped.map((key) => `ALTER ROLE ${user} ${desired(key) ? '' : 'NO'}${key.toUpperCase()}`),
    ...newPassword.map((text) => `ALTER ROLE ${user} PASSWORD ${literal(createVerifier(text, row.iterations))}`),
    ...memberships.statements,
  ];
  const faults = password !== undefined && desired('login') ? findBlockedLogin(name, row) : [];
  const reads = memberships.dependsOnRoles ? undefined : [`user ${name}`];
  return { changes, sql: () => ['BEGIN', ...statements(), 'COMMIT;'].join(';\n'), faults, reads };
}

function findBlockedLogin(name: string, { isExpired, hasNoConnections }: UserRow): readonly Fault[] {
  if (!isExpired && !hasNoConnections) return [];

  const [cause, clause] = isExpired
    ? ['its password has expired', "VALID UNTIL 'infinity'"]
    : ['its connection limit is 0', 'CONNECTION LIMIT -1'];
  const message = `${displayName(name)} cannot log in, because ${cause}`;
  return [
    fault('postgres-login-blocked', {
      message,
      fix: `run ALTER ROLE ${identifier(name)} ${clause}, or set login: false`,
    }),
  ];
}

/**
 * Drops a user. It fails while the user owns anything or has privileges, so it never drops data.
 * @throws BadInput for an invalid name
 * @example
 * ```ts
 * await ensure(postgresGrantAbsent('reports', { database: 'shop' }), postgresUserAbsent('reports'));
 * ```
 */
export function postgresUserAbsent(name: string, { port }: PostgresServerOptions = {}): Resource<PostgresState> {
  checkUser('postgresUserAbsent', name, true);

  return serverResource({
    kind: 'postgresUserAbsent',
    name: displayName(name),
    port,
    alsoRemoves: ({ type, name: id }) => type === 'postgresGrant' && id.startsWith(`${displayName(name)} on `),
    select: `SELECT ARRAY(SELECT DISTINCT datname FROM pg_shdepend JOIN pg_database d
    ON d.oid = dbid OR (classid = 'pg_database'::regclass AND d.oid = objid
      AND (deptype = 'o' OR d.oid NOT IN (SELECT oid FROM (${selectOwnDatabases}) own)))
  WHERE refclassid = 'pg_authid'::regclass AND refobjid = u.oid ORDER BY 1) AS databases
FROM pg_roles u WHERE rolname = ${literal(name)}`,
    row: z.object({ databases: z.array(z.string()) }),
    plan(row) {
      if (row === undefined) return noChanges;

      const unmet = row.databases.map(displayName).map((database) => ({
        step: `the removal of its objects and privileges in ${database}`,
        message: `the user ${displayName(name)} has objects or privileges in the database ${database}`,
        fix: 'ensure postgresGrantAbsent first, and give its objects to another user with REASSIGN OWNED',
        metBy: /^postgres(?:GrantAbsent|Grant|Database|DatabaseAbsent)$/,
      }));
      return { changes: [{ path: 'drop user' }], sql: () => dropUser(name), unmet };
    },
  });
}

/** The CONNECT that it has for an access rule is no reason to keep it. */
const dropUser = (name: string): string => String.raw`BEGIN;
SELECT format('REVOKE ALL ON DATABASE %I FROM %I', datname, ${literal(name)}) FROM (${selectOwnDatabases}) own \gexec
DROP ROLE ${identifier(name)};
COMMIT;`;

function checkUser(kind: string, name: string, losesAccess: boolean): void {
  checkNames(kind, [name]);
  if (/^(pg_|public$|none$)/.test(name))
    throw badInput(`${kind}: PostgreSQL reserves the name ${displayName(name)}`, { fix: 'use another name' });
  if (name === 'postgres' && losesAccess)
    throw badInput(`${kind}: later runs need postgres as a superuser who can log in`, { fix: 'use another user' });
}
