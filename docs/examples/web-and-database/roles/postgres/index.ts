import { command, defineRole, pkg, secretString, service, sh, waitFor, z } from 'konverge';
import { postgresDatabase, postgresUser } from '../../resources/postgres.ts';

export const postgresVars = z.strictObject({
  name: z.string().describe('the name of the database and of its owner'),
  password: secretString().describe("the owner's password"),
});

/** Installs PostgreSQL, with one database and the user who owns it. */
export const postgres = defineRole({
  name: 'postgres',
  vars: postgresVars,
  async run({ ensure, facts }, { name, password }) {
    const isRhel = facts.os.family === 'rhel';
    await ensure(
      pkg(isRhel ? 'postgresql-server' : 'postgresql'),
      // Debian's package creates the data directory itself.
      isRhel &&
        command('create the data directory', {
          run: sh`postgresql-setup --initdb`,
          unless: sh`test -f /var/lib/pgsql/data/PG_VERSION`,
        }),
      service('postgresql', { enabled: true, running: true }),
      waitFor('PostgreSQL accepts connections', { until: sh`pg_isready`, seconds: 60, fix: "read the server's log" }),
    );
    await ensure(postgresUser(name, { password }), postgresDatabase(name, { owner: name }));
  },
});
