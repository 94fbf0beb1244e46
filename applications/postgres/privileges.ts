// The SQL that compares a user's privileges in a schema with the desired ones. A schema can have many thousands of
// tables, so the server computes the difference, and the controller gets only a summary.

import { isRecorded } from './admission.ts';
import { literal, textArray } from './sql.ts';

export interface DesiredPrivileges {
  readonly user: string;
  readonly schema: string;
  readonly access: keyof typeof levels;
  /** The users whose future tables and sequences are included. */
  readonly creators: readonly string[];
}

/** All privileges that this server has for a type of object. Version 17 has added MAINTAIN. */
const allOf = (type: string): string => `ARRAY(SELECT privilege_type FROM aclexplode(acldefault('${type}', 10)))`;

const tableKinds = "('r', 'p', 'v', 'm', 'f')";

const levels = {
  none: { schema: textArray([]), table: textArray([]), sequence: textArray([]) },
  read: { schema: textArray(['USAGE']), table: textArray(['SELECT']), sequence: textArray(['SELECT']) },
  write: {
    schema: textArray(['USAGE']),
    table: textArray(['SELECT', 'INSERT', 'UPDATE', 'DELETE']),
    sequence: textArray(['SELECT', 'USAGE']),
  },
  all: { schema: allOf('n'), table: allOf('r'), sequence: allOf('s') },
};

/** Defines `difference`, with a row for each statement. What the user owns is left out. */
function withDifference({ user, schema, access, creators }: DesiredPrivileges): string {
  const level = levels[access];

  // The grants of all schemas and the access rules share CONNECT, so it stays until the last one is gone.
  const isConnectShared = `(EXISTS (SELECT FROM pg_namespace, aclexplode(nspacl) a
    WHERE nspname <> ${literal(schema)} AND a.grantee = (TABLE grantee) AND nspowner <> a.grantee)
    OR ${isRecorded(user)})`;

  return `WITH grantee AS (SELECT oid FROM pg_roles WHERE rolname = ${literal(user)}),
namespace AS (SELECT oid, nspname, nspowner, nspacl FROM pg_namespace WHERE nspname = ${literal(schema)}),
object (position, type, name, owner, acl, desired) AS (
  SELECT 1, 'DATABASE', quote_ident(datname), datdba, datacl, ${textArray(access === 'none' ? [] : ['CONNECT'])}
  FROM pg_database WHERE datname = current_database() ${access === 'none' ? `AND NOT ${isConnectShared}` : ''}
  UNION ALL SELECT 2, 'SCHEMA', quote_ident(nspname), nspowner, nspacl, ${level.schema} FROM namespace
  UNION ALL SELECT 3, 'TABLE', c.oid::regclass::text, relowner, relacl, ${level.table}
  FROM pg_class c JOIN namespace n ON n.oid = relnamespace WHERE relkind IN ${tableKinds}
  UNION ALL SELECT 4, 'SEQUENCE', c.oid::regclass::text, relowner, relacl, ${level.sequence}
  FROM pg_class c JOIN namespace n ON n.oid = relnamespace WHERE relkind = 'S'
  UNION ALL SELECT 5, type, NULL, r.oid, defaclacl, CASE WHEN rolname = ANY (${textArray(creators)}) THEN desired END
  FROM pg_roles r CROSS JOIN namespace n
  CROSS JOIN (VALUES ('TABLES', 'r', ${level.table}), ('SEQUENCES', 'S', ${level.sequence})) t (type, code, desired)
  LEFT JOIN pg_default_acl ON defaclrole = r.oid AND defaclnamespace = n.oid AND defaclobjtype::text = code),
difference AS (
  SELECT position, type, name, owner, verb, grantor, string_agg(privilege, ', ' ORDER BY privilege) AS privileges
  FROM object, LATERAL (
    SELECT 'GRANT', owner, privilege FROM unnest(desired) privilege
    WHERE privilege NOT IN (SELECT privilege_type FROM aclexplode(acl) a WHERE a.grantee = (TABLE grantee))
    UNION ALL SELECT 'REVOKE', a.grantor, privilege_type FROM aclexplode(acl) a
    WHERE a.grantee = (TABLE grantee) AND privilege_type <> ALL (coalesce(desired, '{}'))
      AND (type <> 'DATABASE' OR privilege_type = 'CONNECT')
  ) change (verb, grantor, privilege)
  WHERE owner IS DISTINCT FROM (TABLE grantee) GROUP BY position, type, name, owner, verb, grantor)`;
}

/** Selects whether the schema exists, and a line such as `grant SELECT on 12 tables` for each kind of change. */
export const selectChanges = (desired: DesiredPrivileges): string => `${withDifference(desired)}
SELECT EXISTS (TABLE namespace) AS "hasSchema", ARRAY(
  SELECT format('%s %s on %s', lower(verb), privileges, CASE
    WHEN position = 5 THEN format('future %s of %s', lower(type), min(pg_get_userbyid(owner)::text))
    WHEN count(DISTINCT name) = 1 THEN format('%s %s', lower(type), min(name))
    ELSE format('%s %ss', count(DISTINCT name), lower(type)) END)
  FROM difference GROUP BY position, type, verb, privileges, CASE WHEN position = 5 THEN owner END ORDER BY position, 1
) AS changes`;

/** Selects what PUBLIC may do with the schema's tables beyond the desired access. An extension decides about its own. */
export const selectPublicSurplus = ({ user, schema, access }: DesiredPrivileges): string =>
  `SELECT jsonb_build_object('surplus', (
  SELECT string_agg(privilege_type, ', ' ORDER BY privilege_type) || ' on ' || c.oid::regclass
  FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace, aclexplode(relacl)
  WHERE nspname = ${literal(schema)} AND relkind IN ${tableKinds} AND pg_get_userbyid(relowner) <> ${literal(user)}
    AND grantee = 0 AND privilege_type <> ALL (${levels[access].table})
    AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = c.tableoid AND objid = c.oid AND deptype = 'e')
  GROUP BY c.oid ORDER BY c.oid LIMIT 1));`;

/** Version 18 locks each table that a statement names until the transaction ends, and has room for a few thousand locks. */
const maxNamedObjects = 500;

/**
 * Returns psql's input that makes the changes in one transaction, so that no client ever lacks a privilege that it
 * keeps. Only the grantor of a privilege can revoke it; a superuser acts as the owner.
 */
export function applyChanges(desired: DesiredPrivileges): string {
  const user = `CASE verb WHEN 'GRANT' THEN 'TO ' ELSE 'FROM ' END || quote_ident(${literal(desired.user)})`;

  // A revocation for the whole schema would include the user's own tables.
  const isForAll = `position IN (3, 4) AND grantor = owner AND count(*) OVER (PARTITION BY position) > ${maxNamedObjects}
    AND (verb = 'GRANT' OR NOT EXISTS (SELECT FROM object WHERE position IN (3, 4) AND owner = (TABLE grantee)))`;

  return String.raw`BEGIN;
${withDifference(desired)},
statement AS (
  SELECT position, owner, grantor, concat_ws(' ', verb, privileges, 'ON', CASE WHEN ${isForAll}
    THEN format('ALL %sS IN SCHEMA %I', type, ${literal(desired.schema)}) ELSE concat_ws(' ', type, name) END, ${user}) AS text
  FROM difference)
SELECT command FROM statement, LATERAL (SELECT CASE
  WHEN position = 5 THEN format('ALTER DEFAULT PRIVILEGES FOR ROLE %I IN SCHEMA %I %s',
    pg_get_userbyid(owner), ${literal(desired.schema)}, text)
  WHEN grantor = owner THEN text
  ELSE format('SET ROLE %I; %s; SET ROLE NONE', pg_get_userbyid(grantor), text) END) commands (command)
GROUP BY position, command ORDER BY position \gexec
COMMIT;`;
}
