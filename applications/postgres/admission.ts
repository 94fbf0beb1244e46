// A database that konverge creates gives PUBLIC no CONNECT, so the users of the role's access rules need their own. The
// database's comment marks it, and lists those users, so that konverge revokes only what it has granted for a rule.

import { blockNames, selectRules } from './hba.ts';
import { identifier, literal } from './sql.ts';

/** The first line of the comment of a user or database that konverge has created. Servers store it, so it must not change. */
export const createdMark = 'Created by konverge.';

/** Selects the databases with that mark. `recorded` lists the users of their rules, where `all` stands for PUBLIC. */
export const selectOwnDatabases = String.raw`SELECT d.oid, datname, datdba, datacl, lines[2:] AS recorded
FROM pg_database d, string_to_array(shobj_description(d.oid, 'pg_database'), E'\n') lines WHERE lines[1] = ${literal(createdMark)}`;

/** An expression for whether the current database has recorded this user of a rule. */
export const isRecorded = (user: string): string =>
  `EXISTS (SELECT FROM (${selectOwnDatabases}) own WHERE datname = current_database() AND ${literal(user)} = ANY (recorded))`;

export interface Admission {
  /** An expression for the users that a row of `selectOwnDatabases` must admit. Default: the recorded ones. */
  readonly wanted?: string;
  /** Default: all databases that konverge has created. */
  readonly database?: string;
  /** Leaves the privileges of other users as they are. */
  readonly user?: string;
}

/** `rules` is a query for pairs of a database and a user. */
export const usersOfRules = (rules: string): string => `ARRAY(SELECT DISTINCT name FROM (${rules}) rule (database, name)
  WHERE database IN (datname, 'all') AND database <> 'replication' ORDER BY 1)`;

/** For a new database, which follows the rules that the role has written. */
export const usersOfWrittenRules = usersOfRules(
  `SELECT database[1], user_name[1] FROM (${selectRules}) rules WHERE block = ${literal(blockNames.access)} AND error IS NULL`,
);

/** A user that has objects or privileges in the database keeps CONNECT, which then belongs to its grant. */
const withDifference = ({ wanted = 'recorded', database, user }: Admission): string => `WITH target AS (
  SELECT *, ${wanted} AS wanted FROM (${selectOwnDatabases}) own ${database === undefined ? '' : `WHERE datname = ${literal(database)}`}),
admission AS (
  SELECT datname, name, name = ANY (wanted) AS is_wanted, name = ANY (recorded) AS is_recorded, CASE
    WHEN id IS NULL OR id = datdba THEN NULL
    WHEN name = ANY (wanted) THEN CASE WHEN NOT can_connect THEN 'GRANT CONNECT ON DATABASE %I TO %s' END
    WHEN can_connect AND NOT EXISTS (SELECT FROM pg_shdepend WHERE dbid = target.oid AND refobjid = id)
      THEN 'REVOKE CONNECT ON DATABASE %I FROM %s' END AS statement
  FROM target, LATERAL (SELECT DISTINCT unnest(wanted || recorded)) names (name),
  LATERAL (SELECT CASE name WHEN 'all' THEN 0::oid ELSE (SELECT oid FROM pg_roles WHERE rolname = name) END) ids (id),
  LATERAL (SELECT EXISTS (SELECT FROM aclexplode(datacl) WHERE grantee = id AND privilege_type = 'CONNECT')) acl (can_connect)
  ${user === undefined ? '' : `WHERE name = ${literal(user)}`})`;

/** Selects a line for each change. */
export const selectAdmissionChanges = (admission: Admission): string => `${withDifference(admission)}
SELECT format(CASE WHEN is_wanted THEN 'admit %s to %I' ELSE 'no longer admit %s to %I without a grant' END,
  CASE name WHEN 'all' THEN 'all users' ELSE quote_ident(name) END, datname)
FROM admission WHERE statement IS NOT NULL OR is_wanted <> is_recorded ORDER BY 1`;

/** Returns psql's input that makes the changes. It belongs in a transaction. */
export const applyAdmission = (admission: Admission): string => String.raw`${withDifference(admission)}
SELECT format(statement, datname, CASE name WHEN 'all' THEN 'PUBLIC' ELSE quote_ident(name) END)
FROM admission WHERE statement IS NOT NULL
UNION ALL SELECT format('COMMENT ON DATABASE %I IS %L', datname, array_to_string(${literal(createdMark)}::text || wanted, E'\n'))
FROM target WHERE wanted <> recorded \gexec`;

/** Returns psql's input that closes a new database to all but its owner and the users of the rules. */
export const closeDatabase = (name: string): string => `REVOKE CONNECT ON DATABASE ${identifier(name)} FROM PUBLIC;
COMMENT ON DATABASE ${identifier(name)} IS ${literal(createdMark)};
${applyAdmission({ wanted: usersOfWrittenRules, database: name })}`;
