// The playbook of postgres.lab.test.ts. KONVERGE_TEST_STEP has the vars of the role, as JSON.

import { main, play, playbook, secret, tasks, z } from 'konverge';
import { postgres, postgresDatabase, postgresExtension, postgresGrant, postgresUser } from 'konverge/postgres';
import type { inventory } from '../lab/variants/plain.ts';

// The role checks its vars.
const vars = z.custom<Parameters<typeof postgres>[0]>().parse(JSON.parse(process.env['KONVERGE_TEST_STEP'] ?? ''));

const shop = tasks('shop', async ({ ensure }) => {
  await ensure(
    postgresUser('shop', { password: secret('shop password') }),
    postgresUser('reports', { password: secret('reports password') }),
    postgresDatabase('shop', { owner: 'shop' }),
    postgresExtension('pg_trgm', { database: 'shop' }),
    postgresGrant('reports', { database: 'shop', access: 'read', futureTablesOf: 'shop' }),
  );
});

await main(
  import.meta,
  playbook<typeof inventory>('postgres', ({ all }) => [play('database', all, [postgres(vars), shop])]),
);
