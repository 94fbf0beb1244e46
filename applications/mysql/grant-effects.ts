// What a client gets on a database apart from the grant that is declared for it.

import { type Change, type Fault, fault } from '../../lib/index.ts';
import { type DatabaseGrant, describeGrant, isFallback, isPublic, listMatching } from './database-access.ts';
import { type Account, fromHex } from './names.ts';
import { abbreviate, expandAll, normalize } from './privileges.ts';
import type { Plan } from './resource.ts';
import type { Server } from './server.ts';

export interface DeclaredGrant {
  readonly account: Account;
  readonly database: string;
  /** Empty for a removal. */
  readonly privileges: readonly string[];
  /** The titles of the resources that would create the user and the database. */
  readonly steps: { readonly user: string; readonly database: string };
}

/** The server accepts a grant on any name. */
export function judgeDatabase(
  { database, privileges, steps }: DeclaredGrant,
  server: Server,
): Pick<Plan, 'unmet' | 'faults' | 'notes'> {
  if (privileges.length === 0 || server.rows('database').length > 0) return {};

  // An application may create its own database, as many do for their tests.
  if (privileges.includes('CREATE') && !/[%\\*.`]/.test(database))
    return { notes: [`the database ${database} does not exist yet; the user can create it`] };

  const isPattern = /[%\\*]/.test(database);
  const problem = {
    message: `the database ${database} does not exist`,
    fix: isPattern
      ? `name one database, without wildcards, escapes or .*, such as '${suggestName(database)}'`
      : 'ensure it with mysqlDatabase, or correct the name',
  };
  const found = fault('mysql-database-missing', {
    ...problem,
    isIntended: (declared) => declared.valueOf(steps.database) !== undefined,
  });
  return {
    faults: [{ ...found, step: steps.database }],
    unmet: isPattern ? [{ ...problem, step: steps.database }] : [],
  };
}

const suggestName = (pattern: string): string => pattern.replace(/\.\*$/, '').replaceAll('\\', '').replaceAll('%', '1');

/** Whether the resource itself changes this grant. The server may store its pattern in lower case. */
const isManaged = ({ user, host, pattern }: DatabaseGrant, account: Account, patterns: readonly string[]): boolean =>
  user === account.name && host === account.host && patterns.some((own) => [own, own.toLowerCase()].includes(pattern));

/** Lists what the account loses once it has a grant of its own on the database. */
export function listHidden(declared: DeclaredGrant, pattern: string, server: Server): readonly Change[] {
  const { account, database, privileges } = declared;
  const matching = listMatching(server);
  if (matching.some((grant) => isManaged(grant, account, [pattern]))) return [];

  return matching
    .filter((grant) => isFallback(grant, account) && !isManaged(grant, account, [database]))
    .flatMap((grant) => {
      const lost = grant.privileges.filter((name) => !privileges.includes(name));
      if (lost.length === 0) return [];
      return {
        path: `hide ${abbreviate(lost, expandAll(server, database))} of ${describeGrant(grant)}`,
        isDetail: true,
      };
    });
}

/** Finds the grants through which the account has more on the database than is declared. */
export function listOtherAccess(declared: DeclaredGrant, pattern: string, server: Server): readonly Fault[] {
  const { account, database, privileges } = declared;
  const isRemoval = privileges.length === 0;
  const grants = listMatching(server)
    .filter((grant) => isPublic(grant) || (isRemoval && isFallback(grant, account)))
    .filter((grant) => !isManaged(grant, account, [pattern, database]))
    .map((grant) => ({ source: describeGrant(grant), names: grant.privileges, fix: fixFor(grant) }));
  const objects = Map.groupBy(server.rows('objects'), ([name]) => fromHex(name))
    .entries()
    .map(([name, rows]) => ({
      source: `its grant on ${database}.${name}`,
      names: rows.map((row) => normalize(row[1] ?? '', server.isMariadb)),
      fix: 'revoke that grant on the server, or declare these privileges for the database',
    }));

  // The server gives the creator of a routine the right to execute it.
  const allowed = privileges.includes('CREATE ROUTINE') ? [...privileges, 'EXECUTE'] : privileges;
  return [...grants, ...objects].flatMap(({ source, names, fix }) => {
    const excess = names.filter((name) => !allowed.includes(name));
    if (excess.length === 0) return [];

    const list = abbreviate(excess, expandAll(server, database));
    return fault('mysql-grant-exceeded', { message: `${account.id} has ${list} through ${source}`, fix });
  });
}

function fixFor(grant: DatabaseGrant): string {
  if (isPublic(grant)) return 'revoke that grant on the server';
  return grant.user === ''
    ? "add mysqlUserAbsent('')"
    : 'add mysqlGrantAbsent with the database and host of that grant';
}
