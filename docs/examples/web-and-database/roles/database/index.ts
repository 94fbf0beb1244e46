import { defineRole, secretString, z } from 'konverge';
import {
  postgres,
  postgresDatabase,
  postgresDump,
  postgresGrant,
  postgresMigrations,
  postgresRestore,
  postgresUser,
} from 'konverge/postgres';

export const passwordsVars = z.strictObject({ blue: secretString(), green: secretString(), reports: secretString() });

export const databaseVars = z.strictObject({
  restoreFrom: z.string().optional().describe('the absolute path of a dump on the controller, for a new host'),
});

/** Runs the shop's database, and keeps a dump of each of the last seven nights. */
export const database = defineRole({
  name: 'database',
  dir: import.meta.dirname,
  vars: databaseVars.extend({ passwords: passwordsVars, clients: z.array(z.string()) }),
  async run({ ensure, use }, { passwords, clients, restoreFrom }) {
    // The application uses one of its two logins, so the password of the other can change at any time.
    const logins = [
      { user: 'shop_blue', password: passwords.blue, access: 'write' },
      { user: 'shop_green', password: passwords.green, access: 'write' },
      { user: 'reports', password: passwords.reports, access: 'read' },
    ] as const;

    const rules = logins.map(({ user }) => ({ database: 'shop', user, from: clients }));
    await use(postgres({ settings: { listen_addresses: '*' }, access: rules }));

    await ensure(
      postgresUser('shop', { login: false }),
      logins.map(({ user, password }) => postgresUser(user, { password })),
      postgresDatabase('shop', { owner: 'shop' }),
      restoreFrom !== undefined && postgresRestore('shop', { from: restoreFrom }),
      postgresMigrations('shop', { from: 'migrations' }),
      logins.map(({ user, access }) => postgresGrant(user, { database: 'shop', access, futureTablesOf: 'shop' })),
      postgresDump('shop', { directory: '/var/backups/shop', onCalendar: '02:30' }),
    );
  },
});
