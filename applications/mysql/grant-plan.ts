// Compares the privileges of an account on a database, or on the whole server, with the declared ones.

import type { Change, Diagnostic } from '../../lib/index.ts';
import { accountsQuery, listAccounts, type Mark, setMark } from './accounts.ts';
import { databasePart, databaseQuery, grantsPart } from './database.ts';
import { hasPartialRevokes, matchingQuery, objectsQuery } from './database-access.ts';
import { type DeclaredGrant, judgeDatabase, listHidden, listOtherAccess } from './grant-effects.ts';
import type { Account } from './names.ts';
import { abbreviate, expandAll, grant, grantOption, heldQuery, listHeld, normalize, revoke } from './privileges.ts';
import { ownLoginProblem, type Plan, type Requirement } from './resource.ts';
import type { Server } from './server.ts';

/** In a grant, `_` and `%` are wildcards, unless MySQL has `partial_revokes`. */
const escapeWildcards = (database: string): string => database.replaceAll(/[\\_%]/g, '\\$&');

export const grantQueries = (account: Account, database: string): Record<string, string> => ({
  known: 'SHOW PRIVILEGES',
  accounts: accountsQuery(account),
  plain: heldQuery(account, database),
  ...(database !== '*' && {
    partialRevokes: `SELECT ${hasPartialRevokes}, 1`,
    escaped: heldQuery(account, escapeWildcards(database)),
    database: databaseQuery(database),
    matching: matchingQuery(database),
    objects: objectsQuery(account, database),
  }),
});

/** Has a row while the account has what a `mysqlGrant` has given it. */
export const recordedGrantQuery = (account: Account, database: string): string =>
  [
    `${heldQuery(account, escapeWildcards(database))} AND PRIVILEGE_TYPE <> 'USAGE'`,
    `${heldQuery(account, database)} AND PRIVILEGE_TYPE <> 'USAGE' AND ${hasPartialRevokes}`,
  ].join(';\n');

/** The privileges that differ. Those that stay are not revoked, so that clients are not interrupted. */
interface Difference {
  readonly added: readonly string[];
  readonly removed: readonly string[];
  /** Those of the grant that has the database's name as its pattern. */
  readonly replaced: readonly string[];
}

function compare(
  { database, privileges: desired }: DeclaredGrant,
  pattern: string,
  mark: Mark | undefined,
  server: Server,
): Difference {
  const held = listHeld(server, pattern === database ? 'plain' : 'escaped');
  const isRemoval = desired.length === 0;
  // Other tools do not escape `_`. Their grant also opens this database, so it is replaced. One with `%` is meant for many.
  const replaced = pattern === database || (!isRemoval && /[\\%]/.test(database)) ? [] : listHeld(server, 'plain');

  const keepsOption = !isRemoval && mark === undefined && [...held, ...replaced].includes(grantOption);
  const target = [...new Set([...desired, ...(keepsOption ? [grantOption] : [])])];
  return {
    // While the mark says that there are none, `mysqlUser` revokes what is held.
    added: target.filter((name) => mark === 'none' || !held.includes(name)),
    removed: held.filter((name) => !target.includes(name)),
    replaced,
  };
}

export function planGrant(declared: DeclaredGrant, server: Server): Plan {
  const { account, database } = declared;
  const isGlobal = database === '*';
  const own = listAccounts(server).find(({ isOwn }) => isOwn);
  const mark = isGlobal ? own?.mark : undefined;
  const isLiteral = server.rows('partialRevokes')[0]?.[0] === '1';
  const pattern = isLiteral ? database : escapeWildcards(database);

  const all = expandAll(server, database);
  const names = [...new Set(declared.privileges.map((name) => normalize(name, server.isMariadb)))];
  const expanded = { ...declared, privileges: names.flatMap((name) => (name === 'ALL' ? all : name)) };
  const { added, removed, replaced } = compare(expanded, pattern, mark, server);
  const endsMark = mark === 'declared' && names.length === 0;

  const describe = (verb: string, some: readonly string[], suffix = ''): readonly Change[] =>
    some.length === 0 ? [] : [{ path: `${verb} ${abbreviate(some, all)}${suffix}` }];
  const { unmet = [], faults = [], notes = [] } = isGlobal ? {} : judgeDatabase(expanded, server);
  return {
    changes: [
      ...describe('grant', added),
      ...describe('revoke', removed),
      ...describe('revoke', replaced, ` on the pattern ${database}`),
      ...(endsMark && removed.length === 0 ? [{ path: 'record that it has no global privileges' }] : []),
      ...(added.length > 0 ? listHidden(expanded, pattern, server) : []),
    ],
    statements: () => [
      ...(mark === 'none' && added.length > 0 ? [setMark(account, 'declared', server)] : []),
      // If a global privilege is revoked for this database, the first GRANT only lifts that.
      ...(isLiteral ? grant(added, pattern, account) : []),
      ...grant(added, pattern, account),
      ...revoke(removed, pattern, account),
      ...revoke(replaced, database, account),
      ...(endsMark ? [setMark(account, 'none', server)] : []),
    ],
    problem:
      own?.isCurrent === true && isGlobal && removed.length > 0
        ? ownLoginProblem(account.id)
        : findProblem(names, all, pattern),
    unmet: [...(own === undefined ? [missingUser(declared)] : []), ...unmet],
    faults: own === undefined ? faults : [...faults, ...listOtherAccess(expanded, pattern, server)],
    notes,
    reads: listReads(declared, { added, removed, replaced }),
  };
}

/** A grant on the whole server or on a pattern affects other databases too, so it joins no batch. */
function listReads({ account, database }: DeclaredGrant, { added, removed, replaced }: Difference): Plan['reads'] {
  if (database === '*' || /[\\%]/.test(database) || replaced.length > 0) return undefined;

  // Whether the database exists matters only for the notes and faults, which are probed again after a write.
  const hasWrite = added.length + removed.length > 0;
  return [grantsPart(database, account.name), ...(hasWrite ? [] : [databasePart(database)])];
}

const missingUser = ({ account, steps }: DeclaredGrant): Requirement => ({
  step: steps.user,
  message: `the user ${account.id} does not exist`,
  fix: 'ensure it first with mysqlUser, or correct the name and host',
});

function findProblem(names: readonly string[], all: readonly string[], pattern: string): Diagnostic | undefined {
  const unknown = names.filter((name) => !['ALL', grantOption, ...all].includes(name));
  if (unknown.length > 0) {
    return {
      message: `the server has no privilege ${unknown.join(', ')} for ${pattern === '*' ? 'all databases' : 'a database'}`,
      fix: `use ALL, or some of ${all.join(', ')}${pattern === '*' ? '' : "; the others need database: '*'"}`,
    };
  }

  if (pattern.length <= 64 || names.length === 0) return undefined;
  return {
    message: `${pattern} is too long for a grant`,
    fix: 'use at most 64 characters; each _, % and \\ counts twice',
  };
}
