import { readdirSync } from 'node:fs';
import { onTestFinished } from 'vitest';
import { sh } from '../../lib/index.ts';
import { dataTemplate } from './data-template.ts';
import { runOn } from './resource-harness.ts';
import type { Sandbox } from './sandbox.ts';

/** Returns the directory with the programs of Debian's newest PostgreSQL. */
export const debianPrograms = (): string =>
  `/usr/lib/postgresql/${readdirSync('/usr/lib/postgresql').toSorted().at(-1)}/bin`;

/** Returns a data directory to copy with `cp -a`. `flags` are those of initdb. */
export const postgresData = (programs: string, flags: readonly string[]): Promise<string> =>
  dataTemplate(
    `${programs}/postgres`,
    sh`install -d -o postgres -g postgres data
runuser -u postgres -- ${programs}/initdb --no-sync --locale C ${flags} data`,
  );

/** Starts Debian's PostgreSQL in a sandbox with its own /run. It listens only on its socket, and ends with the test. */
export async function addPostgres({ environment }: Sandbox): Promise<void> {
  const programs = debianPrograms();
  const data = await postgresData(programs, ['-E', 'UTF8', '-A', 'peer']);
  const control = sh`runuser -u postgres -- ${programs}/pg_ctl -D /run/postgresql/data`;

  const start = sh`chmod 755 /run && install -d -o postgres /run/postgresql && cp -a ${data} /run/postgresql/data &&
${control} -l /run/postgresql/log -o "-F -h ''" start`;
  const { code, stderr } = await runOn('dash', start, environment);
  if (code !== 0) throw new Error(`PostgreSQL did not start: ${stderr.toString()}`);

  onTestFinished(async () => {
    await runOn('dash', sh`${control} -m immediate stop`, environment);
  });
}
