import { cronJob, defineRole, directory, ini, sh, user, z } from 'konverge';

export const databaseVars = z.strictObject({
  maxConnections: z.int().min(1).default(100),
  keepDumpsDays: z.int().min(1).default(14),
});

const dumps = '/var/backups/appdb';

/** Prepares the account, the directories and the settings for a database server, and deletes old dumps every night. */
export const database = defineRole({
  name: 'database',
  vars: databaseVars,
  async run({ ensure, host }, { maxConnections, keepDumpsDays }) {
    await ensure(
      user('appdb', { system: true, createHome: false, shell: '/usr/sbin/nologin' }),
      ['/var/lib/appdb', dumps].map((path) => directory(path, { owner: 'appdb', group: 'appdb', mode: 0o700 })),
      ini('/etc/appdb.ini', {
        section: 'server',
        values: { listen: host.address, max_connections: maxConnections },
        create: true,
      }),
      cronJob('delete-old-dumps', {
        schedule: '30 2 * * *',
        user: 'appdb',
        run: sh`find ${dumps} -type f -mtime +${keepDumpsDays} -delete`,
      }),
    );
  },
});
