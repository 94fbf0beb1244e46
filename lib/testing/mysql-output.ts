// What the probes of konverge/mysql print on a described host. Its server is a MariaDB primary that has all that a
// resource refers to, but not what the resource itself manages.

const answer = (results: Readonly<Record<string, readonly string[]>> = {}): string =>
  Object.entries({ server: ['1\t0\t/run/mysqld/mysqld.sock'], ...results, end: [] })
    .flatMap(([name, rows]) => [`#\t${name}`, ...rows])
    .join('\n');

const privileges = `Alter, Alter routine, Binlog admin, Binlog monitor, Binlog replay, Connection admin, Create, Create routine,
Create tablespace, Create temporary tables, Create user, Create view, Delete, Delete history, Drop, Event, Execute,
Federated admin, File, Index, Insert, Lock tables, Process, Read_only admin, References, Reload, Replication master admin,
Replication slave, Replication slave admin, Select, Set user, Show databases, Show view, Shutdown, Slave monitor, Super,
Trigger, Update`;

const emptyDatabase = answer({ contents: ['0\t0'] });

/** The last column is `{}` in hex. */
const ownAccount = '1\t0\t\t\t7b7d';

/** By the kind of the resource. */
export const mysqlOutputs: Readonly<Record<string, string>> = {
  mysqlUser: answer(),
  mysqlUserAbsent: answer(),
  mysqlDatabase: answer(),
  mysqlMigrations: emptyDatabase,
  mysqlDump: emptyDatabase,
  mysqlRestore: emptyDatabase,
  mysqlDatabaseAbsent: answer(),
  mysqlGrant: answer({
    accounts: [ownAccount],
    database: ['utf8mb4\tutf8mb4_general_ci'],
    known: privileges.split(/,\s/).map((name) => `${name}\t`),
  }),
  mysqlGrantAbsent: answer(),
};

/** For the probes of the role `mariadb`, of which some belong to no resource. Its server reports no variables. */
export const mariadbRoleOutput = (script: string): string | undefined =>
  script.includes('my_print_defaults --mysqld') ? `${'\n#\tnext part\n'.repeat(6)}${answer()}` : undefined;
