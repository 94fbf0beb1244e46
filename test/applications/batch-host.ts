// Runs `ensure` in a sandbox through a real session, which combines probes and sends batches.

import { expect, onTestFinished } from 'vitest';
import { HostSession } from '../../lib/connection/host-session.ts';
import { spawnLocalProgram } from '../../lib/connection/local-transport.ts';
import { resolveLimits } from '../../lib/connection/target.ts';
import { refused } from '../../lib/core/errors.ts';
import { type AnyResource, onChange, sh } from '../../lib/index.ts';
import { ensure } from '../lib/engine/local-ensure.ts';
import type { Machine } from '../lib/resources/machine.ts';

/** `program` is the absolute path of the program whose starts are counted. */
export async function batchHost(box: Machine, program: string) {
  const { wrap: [enter = '', ...flags] = [], path: [stubs = ''] = [] } = box.environment;
  // A session sets its own PATH.
  await box.sh(sh`mount --bind ${stubs} /usr/local/sbin`);
  await box.stub(program.replace(/.*\//, ''), `echo "$*" >>/srv/starts; exec ${program} "$@"`);
  await box.sh(sh`chmod 755 /srv ${stubs}; install -m 666 /dev/null /srv/starts`);

  const env = { PATH: '/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin' };
  const dial = async () => ({
    exec: async (command: string) => spawnLocalProgram([enter, ...flags, 'sh', '-c', command], { env }),
    lost: new Promise<never>(() => undefined),
    close: async () => undefined,
  });
  const session = await HostSession.open({ host: 'db1', become: { method: 'none' }, dial, limits: resolveLimits({}) });
  onTestFinished(() => session.close());

  /** Returns the events and the error, the number of round trips, and the arguments of each start of the program. */
  async function run(resources: readonly AnyResource[], check = false) {
    await box.sh(sh`: >/srv/starts`);
    const before = session.trips;
    const log = await ensure(session, resources, { check });
    const starts = (await box.sh(sh`cat /srv/starts`)).split('\n');
    return { log, trips: session.trips - before, starts };
  }

  /** Ensures each resource in a call of its own, up to the first error. */
  async function runOneByOne(resources: readonly AnyResource[]) {
    const log = [];
    for (const resource of resources) {
      log.push(...(await ensure(session, [resource])));
      if (log.at(-1).code !== undefined) break;
    }
    return log;
  }

  /** Ends a run after a share of its first batch, and expects the next one to finish the work and each handler. */
  async function expectRecovery(resources: readonly AnyResource[], share: number): Promise<void> {
    const handlers = resources.map((resource, i) =>
      onChange(`handler ${i}`, { of: [resource], run: sh`echo ${i} >>/srv/handled` }),
    );
    const killed = {
      host: session.host,
      run: session.run.bind(session),
      upload: session.upload.bind(session),
      async runSequence(steps) {
        await session.runSequence(steps.slice(0, Math.ceil(share * steps.length)), []);
        throw refused('killed');
      },
    };

    await box.sh(sh`: >/srv/handled`);
    expect((await ensure(killed, [...resources, ...handlers])).at(-1)).toMatchObject({ message: 'killed' });
    expect((await ensure(session, [...resources, ...handlers])).at(-1)).toMatchObject({ status: 'changed' });
    expect((await box.sh(sh`cat /srv/handled`)).split('\n')).toEqual(resources.map((_, i) => `${i}`));
    expect(await ensure(session, resources)).toMatchObject(resources.map(() => ({ status: 'ok' })));
  }

  return { run, runOneByOne, expectRecovery };
}
