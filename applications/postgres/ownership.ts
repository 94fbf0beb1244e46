// The objects that the owner of the current database has in it. REASSIGN OWNED would also move its other databases.

import { z } from '../../lib/index.ts';
import { literal } from './sql.ts';

/** The server's own objects have lower ids. */
const firstUserId = 16_384;

/**
 * Defines `object`. pg_shdepend has no rows for the first superuser. Extensions keep their owner, and the sequence of a
 * column follows its table.
 */
const withObjects = (ownerId = 'datdba'): string => `WITH owner AS (
  SELECT d.oid AS database, r.oid AS id, rolsuper FROM pg_database d JOIN pg_roles r ON r.oid = ${ownerId} WHERE datname = current_database()),
owned (class, id) AS (
  SELECT classid, objid FROM pg_shdepend, owner WHERE dbid = database AND refobjid = id AND deptype = 'o'
  UNION SELECT tableoid, oid FROM pg_class, owner WHERE relowner = id AND relkind IN ('r', 'p', 'v', 'm', 'f', 'S')
  UNION SELECT tableoid, oid FROM pg_proc, owner WHERE proowner = id AND rolsuper AND oid >= ${firstUserId}),
object AS (
  SELECT type, identity FROM owned, pg_identify_object(class, id, 0)
  WHERE (id >= ${firstUserId} OR type IN ('schema', 'large object'))
    AND type NOT IN ('extension', 'default acl', 'user mapping') AND coalesce(schema, '') !~ '^pg_temp'
    AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = class AND objid = id
      AND (deptype = 'e' OR (type = 'sequence' AND deptype IN ('a', 'i')))))`;

export const ownedObjects = z.object({
  isSuperuser: z.boolean(),
  /** Such as `table public.orders` or `12 tables`. */
  objects: z.array(z.string()),
});

export const selectOwnedObjects = `${withObjects()}
SELECT jsonb_build_object('owned', jsonb_build_object('isSuperuser', (SELECT rolsuper FROM owner), 'objects', ARRAY(
  SELECT CASE count(*) WHEN 1 THEN type || ' ' || min(identity) ELSE count(*) || ' ' || regexp_replace(type, 'y$', 'ie') || 's' END
  FROM object GROUP BY type ORDER BY type)));`;

/** Returns psql's input that gives the objects to a user. It must run before the database gets its new owner. */
export const transferObjects = (user: string): string => transferBetween('datdba', literal(user));

/** How ALTER spells a `type`. ALTER AGGREGATE would reject the identity of one without arguments. */
const keyword =
  "CASE type WHEN 'statistics object' THEN 'statistics' WHEN 'aggregate' THEN 'routine' ELSE replace(type, '-', ' ') END";

/** Takes SQL expressions for the id of the former owner, and for the name of the new one. */
export const transferBetween = (fromId: string, toName: string): string => String.raw`${withObjects(fromId)}
SELECT format('ALTER %s %s OWNER TO %I', ${keyword}, identity, ${toName})
FROM object WHERE NOT (SELECT rolsuper FROM owner) \gexec`;
