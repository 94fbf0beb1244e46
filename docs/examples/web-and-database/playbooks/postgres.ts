import { badInput, main, play, playbook } from 'konverge';
import type { inventory } from '../hosts.ts';
import { postgres } from '../roles/postgres/index.ts';

export const postgresPlaybook = playbook<typeof inventory>('postgres', ({ group }) => [
  play('Create the database', group('db'), [
    postgres.for(({ vars }) => {
      if (vars.postgres !== undefined) return vars.postgres;
      throw badInput('postgres is not set', { fix: 'uncomment it in group_vars/db.yaml' });
    }),
  ]),
]);

await main(import.meta, postgresPlaybook);
