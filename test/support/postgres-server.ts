import { onTestFinished } from 'vitest';
import { sh } from '../../lib/index.ts';
import { runOn } from './resource-harness.ts';
import type { Sandbox } from './sandbox.ts';

/** Starts Debian's PostgreSQL in a sandbox with its own /run. It listens only on its socket, and ends with the test. */
export async function addPostgres({ environment }: Sandbox): Promise<void> {
  const run = (program: string, ...args: readonly string[]) =>
    sh`runuser -u postgres -- "$(ls -d /usr/lib/postgresql/* | tail -n 1)"/bin/${program} -D /run/postgresql/data ${args}`;

  const start = sh`chmod 755 /run && install -d -o postgres /run/postgresql &&
${run('initdb', '--no-sync', '-E', 'UTF8', '-A', 'peer')} &&
${run('pg_ctl', '-l', '/run/postgresql/log', '-o', "-F -h ''", 'start')}`;
  const { code, stderr } = await runOn('dash', start, environment);
  if (code !== 0) throw new Error(`PostgreSQL did not start: ${stderr.toString()}`);

  onTestFinished(async () => {
    await runOn('dash', run('pg_ctl', '-m', 'immediate', 'stop'), environment);
  });
}
