import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import * as current from '../../../entries/mysql.ts';
import { type Subject, secret } from '../../../lib/index.ts';
import { presenceProbe } from '../../../lib/resources/subjects/removal.ts';
import { buildLastRelease, hasLastRelease } from '../../compat/releases.ts';
import { startMysql } from '../../support/mysql-server.ts';
import { runOn } from '../../support/resource-harness.ts';
import { hostWith } from './host.ts';
import { declareShop, password } from './last-release.ts';

test.runIf(hasLastRelease()).each(['MariaDB', 'MySQL 8.4'] as const)(
  '%s: the users and databases of the last release lose no access',
  { timeout: 600_000 },
  async (flavor) => {
    const collation = ['--character-set-server=utf8mb4', '--collation-server=utf8mb4_unicode_ci'];
    const [release, server] = await Promise.all([buildLastRelease(), startMysql(flavor, collation)]);
    onTestFinished(() => server.stop());

    const args = [join(import.meta.dirname, 'last-release.ts'), release, server.socket];
    const { stdout } = await promisify(execFile)(process.execPath, args, server.environment);
    const subjects: readonly Subject[] = JSON.parse(stdout);
    await server.sql(
      `GRANT ALL ON *.* TO admin@'%' WITH GRANT OPTION; GRANT USAGE ON *.* TO shop@'%' WITH GRANT OPTION`,
    );

    const describe = () =>
      server.sql("SHOW GRANTS FOR shop@'%'; SHOW GRANTS FOR admin@'%'; SHOW CREATE DATABASE my_shop");
    const before = await describe();
    expect(await hostWith(server.environment).run(declareShop(current, secret, server.socket))).toEqual([]);

    await server.restart();
    expect(await describe()).toBe(before);
    expect(
      await server.sql('CREATE TABLE my_shop.t (a INT); SELECT COUNT(*) FROM my_shop.t', { user: 'shop', password }),
    ).toBe('0');

    // Its records have only the names of their subjects.
    const listStates = () =>
      Promise.all(
        subjects.map(async (subject) => {
          const probe = presenceProbe(subject);
          return probe.parse((await runOn('dash', probe.script, server.environment)).stdout).state;
        }),
      );
    expect(new Set(await listStates())).toEqual(new Set(['present']));
    await server.sql("DROP USER shop@'%', admin@'%'; DROP DATABASE my_shop");
    expect(new Set(await listStates())).toEqual(new Set(['absent']));
  },
);
