// Asks the server whether a recorded user, database, grant or extension exists.

import { defineSubjectType, type Probe, type Subject, sh } from '../../lib/index.ts';
import { selectChanges } from './privileges.ts';
import { probeScript } from './probe.ts';
import { inDatabase } from './psql.ts';
import { selectionCodes } from './servers.ts';
import { isName, literal } from './sql.ts';

interface ParsedName {
  /** The names in it, such as those of the user, the database and the schema of a grant. */
  readonly names: readonly string[];
  readonly port: number | undefined;
}

export const withPort = (name: string, port: number | undefined): string =>
  port === undefined ? name : `${name} at port ${port}`;

/** Reads the id of a resource, which has the results of `displayName` between ` on `, ` in ` and a dot. */
export function parseSubjectName(id: string): ParsedName {
  const [, text = id, port] = /^(.*) at port (\d+)$/s.exec(id) ?? [];
  const parts = text.matchAll(/(?:^| on | in |\.)([\w-]+|"(?:[^"\\]|\\.)*")/gsy).map(([, part = '']) => part);
  const names = [...parts].map((part) => (part.startsWith('"') ? String(JSON.parse(part)) : part));
  return { names, port: port === undefined ? undefined : Number(port) };
}

/** Without `port`, a resource meant the host's only server. So one that has gained or lost the option is the same. */
function isAlias(subject: Subject, other: Subject): boolean {
  if (subject.type !== other.type) return false;
  const [own, theirs] = [parseSubjectName(subject.name), parseSubjectName(other.name)];
  return (own.port === undefined) !== (theirs.port === undefined) && own.names.join('\0') === theirs.names.join('\0');
}

function isGrantOf(grant: Subject, user: Subject): boolean {
  if (grant.type !== 'postgresGrant' || user.type !== 'postgresUser') return false;
  const [own, theirs] = [parseSubjectName(grant.name), parseSubjectName(user.name)];
  return own.port === theirs.port && own.names[0] === theirs.names[0];
}

/** `select` returns psql's input that prints `exists` if the subject does. */
function defineType(type: string, removeAfter: readonly string[], select: (...names: string[]) => string): void {
  function exists(subject: Subject, declared: readonly Subject[]): Probe<boolean | undefined> {
    const { names, port } = parseSubjectName(subject.name);
    if (names.length !== select.length || !names.every(isName)) return { script: sh`:`, parse: () => undefined };
    if (declared.some((other) => isAlias(subject, other))) return { script: sh`:`, parse: () => false };

    // Only a subject within a database has a second name, which is that of the database.
    const [, database] = names;
    return {
      script: probeScript(port, { sql: select(...names), database }),
      parse(out) {
        const lines = out.toString().trim().split('\n');
        if (lines.at(-1) === `exit ${selectionCodes.notInstalled}`) return false;
        return lines.at(-1) === 'exit 0' ? lines.includes('exists') : undefined;
      },
    };
  }
  defineSubjectType({ type, removeAfter, exists, belongsTo: isGrantOf });
}

/** Called once, when the resources are loaded. */
export function defineSubjectTypes(): void {
  defineType('postgresGrant', [], (user, database, schema) => {
    const removal = selectChanges({ user, schema, access: 'none', creators: [] });
    return inDatabase(database, `SELECT 'exists' FROM (${removal}) removal WHERE changes <> '{}';`);
  });
  defineType('postgresExtension', [], (name, database) =>
    inDatabase(database, `SELECT 'exists' FROM pg_extension WHERE extname = ${literal(name)};`),
  );
  defineType(
    'postgresDatabase',
    ['postgresGrant', 'postgresExtension'],
    (name) => `SELECT 'exists' FROM pg_database WHERE datname = ${literal(name)};`,
  );
  defineType(
    'postgresUser',
    ['postgresDatabase'],
    (name) => `SELECT 'exists' FROM pg_roles WHERE rolname = ${literal(name)};`,
  );
}
