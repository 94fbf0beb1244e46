// What the probes of konverge/postgres print on a described host. Its server is a primary that has all that a resource
// refers to, but not what the resource itself manages.

const answer = (...rows: readonly object[]): string =>
  [{ name: 'port 5432', isStandby: false, missingUsers: [], hasDatabase: true }, ...rows]
    .map((row) => JSON.stringify(row))
    .join('\n');

const emptyDatabase = answer({ hasTables: false, isLocked: false, migrations: null, restore: null });

/** By the kind of the resource. */
export const postgresOutputs: Readonly<Record<string, string>> = {
  postgresUser: answer({
    exists: false,
    isOwn: false,
    enabled: [],
    memberships: [],
    isExpired: false,
    hasNoConnections: false,
    verifier: '',
    iterations: 4096,
  }),
  postgresUserAbsent: answer(),
  postgresDatabase: answer(),
  postgresDatabaseAbsent: answer(),
  postgresGrant: answer(),
  postgresGrantAbsent: answer(),
  postgresMigrations: emptyDatabase,
  postgresDump: emptyDatabase,
  postgresRestore: emptyDatabase,
  postgresExtension: answer(),
  postgresExtensionAbsent: answer(),
  postgresSettings: '',
  postgresServer: '',
};
