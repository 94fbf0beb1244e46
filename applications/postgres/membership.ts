// The roles of which a user is a member.

import { type Change, z } from '../../lib/index.ts';
import { displayName, identifier } from './sql.ts';

export const membershipRow = z.object({
  role: z.string(),
  /** From version 16, each grantor has a grant of its own. */
  grantor: z.string().nullable(),
  /** Whether it leads to a superuser, to the right to manage users, or to a predefined role such as pg_read_all_data. */
  isPrivileged: z.boolean(),
});
type Membership = z.infer<typeof membershipRow>;

/** `user` is an expression for its id. The creator of a role gets a grant that only lets it manage that role. */
export const selectMemberships = (user: string): string => `SELECT jsonb_build_object('role', pg_get_userbyid(roleid),
  'grantor', CASE WHEN to_jsonb(m) ? 'set_option' THEN pg_get_userbyid(grantor) END,
  'isPrivileged', EXISTS (SELECT FROM pg_roles r WHERE pg_has_role(roleid, r.oid, 'MEMBER')
    AND (r.rolsuper OR r.rolcreaterole OR (r.rolname ~ '^pg_' AND r.rolname <> 'pg_database_owner'))))
FROM pg_auth_members m WHERE member = ${user} AND NOT to_jsonb(m) @> '{"inherit_option": false, "set_option": false}'
ORDER BY roleid`;

interface Memberships {
  readonly current: readonly Membership[];
  readonly declared: readonly string[] | undefined;
  /** Whether konverge has created the user. */
  readonly isOwn: boolean;
}

interface MembershipPlan {
  readonly changes: readonly Change[];
  readonly statements: readonly string[];
  /** Whether a change of another role can make one of the memberships privileged, or end that. */
  readonly dependsOnRoles: boolean;
}

export function planMemberships(user: string, { current, declared, isOwn }: Memberships): MembershipPlan {
  const missing = [...new Set(declared).difference(new Set(current.map(({ role }) => role)))];
  const surplus = current.filter(({ role, isPrivileged }) =>
    declared === undefined ? isOwn && isPrivileged : !declared.includes(role),
  );

  const revoke = ({ role, grantor }: Membership): string =>
    `REVOKE ${identifier(role)} FROM ${identifier(user)}${grantor === null ? '' : ` GRANTED BY ${identifier(grantor)}`}`;
  return {
    changes: [
      ...missing.map((role) => ({ path: `add to the role ${displayName(role)}` })),
      ...[...new Set(surplus.map(({ role }) => role))].map((role) => ({
        path: `remove from the role ${displayName(role)}`,
      })),
    ],
    statements: [...missing.map((role) => `GRANT ${identifier(role)} TO ${identifier(user)}`), ...surplus.map(revoke)],
    dependsOnRoles: declared === undefined && isOwn && current.length > 0,
  };
}
