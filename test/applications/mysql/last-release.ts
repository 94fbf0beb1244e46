// Lets the release in the folder of the first argument declare the shop on the server at the socket of the second, and
// prints the subjects that it would record. It is a process of its own, because one can load only one konverge.

import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import type * as Mysql from '../../../entries/mysql.ts';
import type { Script, secret } from '../../../lib/index.ts';

export const password = 'first word';

export const declareShop = (k: typeof Mysql, toSecret: typeof secret, socket: string) => [
  k.mysqlDatabase('my_shop', { socket }),
  ...['shop', 'admin'].map((name) => k.mysqlUser(name, { socket, host: '%', password: toSecret(password) })),
  k.mysqlGrant('shop', { socket, host: '%', database: 'my_shop', privileges: ['ALL'] }),
  k.mysqlGrant('shop', { socket, host: '%', database: 'test_my_shop', privileges: ['ALL'] }),
  k.mysqlGrant('shop', { socket, host: '%', database: '*', privileges: ['PROCESS'] }),
];

const session = {
  host: 'db1',
  trips: 0,
  run: async (scripts: readonly Script[], { stdin = '' } = {}) =>
    scripts.map(({ text }, i) => {
      const { status, stdout, stderr } = spawnSync('dash', ['-c', text], { input: i === 0 ? stdin : '' });
      return { code: status, stdout, stderr, ms: 1 };
    }),
  lock: () => Promise.resolve(),
  close: () => Promise.resolve(),
};

if (import.meta.main) {
  const [release = '', socket = ''] = process.argv.slice(2);
  const load = (path: string) => import(join(release, path));
  const [lib, mysql, { realHosts }, { fakeFacts, host }] = await Promise.all(
    ['lib/index.ts', 'applications/mysql/index.ts', 'lib/testing/test-hosts.ts', 'lib/testing/hosts.ts'].map(load),
  );

  const view = host('db1', '192.0.2.11');
  const connected = {
    host: { ...view, ssh: {}, become: { method: 'none' }, local: false },
    session,
    facts: fakeFacts(view, 'debian'),
  };
  const resources = declareShop(mysql, lib.secret, socket);
  await realHosts([view], async () => connected).run(
    lib.tasks('shop', ({ ensure }) => ensure(resources)),
    'db1',
  );
  process.stdout.write(JSON.stringify(resources.flatMap(({ traits }) => traits?.subjects ?? [])));
}
