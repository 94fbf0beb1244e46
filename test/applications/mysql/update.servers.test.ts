import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import * as current from '../../../entries/mysql.ts';
import { secret } from '../../../lib/index.ts';
import { presenceProbe } from '../../../lib/resources/subjects/removal.ts';
import { fakeFacts, host } from '../../../lib/testing/hosts.ts';
import { buildLastRelease, hasLastRelease } from '../../compat/releases.ts';
import { startMysql } from '../../support/mysql-server.ts';
import { runOn, sessionOn } from '../../support/resource-harness.ts';
import { hostWith } from './host.ts';

const password = 'first word';

const declare = (k, toSecret, socket: string) => [
  k.mysqlDatabase('my_shop', { socket }),
  ...['shop', 'admin'].map((name) => k.mysqlUser(name, { socket, host: '%', password: toSecret(password) })),
  k.mysqlGrant('shop', { socket, host: '%', database: 'my_shop', privileges: ['ALL'] }),
  k.mysqlGrant('shop', { socket, host: '%', database: 'test_my_shop', privileges: ['ALL'] }),
  k.mysqlGrant('shop', { socket, host: '%', database: '*', privileges: ['PROCESS'] }),
];

test.runIf(hasLastRelease()).each(['MariaDB', 'MySQL 8.4'] as const)(
  '%s: the users and databases of the last release lose no access',
  { timeout: 600_000 },
  async (flavor) => {
    const collation = ['--character-set-server=utf8mb4', '--collation-server=utf8mb4_unicode_ci'];
    const [release, server] = await Promise.all([buildLastRelease(), startMysql(flavor, collation)]);
    onTestFinished(() => server.stop());
    const load = (path: string) => import(join(release, path));
    const [old, oldMysql, oldTesting] = await Promise.all(
      ['lib/index.ts', 'applications/mysql/index.ts', 'lib/testing/test-hosts.ts'].map(load),
    );

    const view = host('db1', '192.0.2.11');
    const oldHosts = oldTesting.realHosts([view], async () => ({
      host: { ...view, ssh: {}, become: { method: 'none' }, local: false },
      session: sessionOn('dash', server.environment, view.name),
      facts: fakeFacts(view, 'debian'),
    }));
    const oldResources = declare(oldMysql, old.secret, server.socket);
    await oldHosts.run(
      old.tasks('shop', ({ ensure }) => ensure(oldResources)),
      view.name,
    );
    await server.sql(
      `GRANT ALL ON *.* TO admin@'%' WITH GRANT OPTION; GRANT USAGE ON *.* TO shop@'%' WITH GRANT OPTION`,
    );

    const describe = () =>
      server.sql("SHOW GRANTS FOR shop@'%'; SHOW GRANTS FOR admin@'%'; SHOW CREATE DATABASE my_shop");
    const before = await describe();
    expect(await hostWith(server.environment).run(declare(current, secret, server.socket))).toEqual([]);

    await server.restart();
    expect(await describe()).toBe(before);
    expect(
      await server.sql('CREATE TABLE my_shop.t (a INT); SELECT COUNT(*) FROM my_shop.t', { user: 'shop', password }),
    ).toBe('0');

    // Its records have only the names of their subjects.
    const listStates = () =>
      Promise.all(
        oldResources.map(async ({ traits }) => {
          const probe = presenceProbe(traits.subjects[0]);
          return probe.parse((await runOn('dash', probe.script, server.environment)).stdout).state;
        }),
      );
    expect(new Set(await listStates())).toEqual(new Set(['present']));
    await server.sql("DROP USER shop@'%', admin@'%'; DROP DATABASE my_shop");
    expect(new Set(await listStates())).toEqual(new Set(['absent']));
  },
);
