import { expect, test } from 'vitest';
import { type Ensurable, file, loginCheck, service, sh, tasks, withRollback } from '../../../../lib/index.ts';
import type { ServiceOptions } from '../../../../lib/resources/services/service.ts';
import { runLocalPlay } from '../../../support/local-play.ts';
import { runOn } from '../../../support/resource-harness.ts';
import { withSystemd } from '../../resources/systemd.ts';

const daemon = '[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n';
const units = {
  'idle.service': daemon,
  'unused.service': daemon,
  'started.service': daemon,
  'activated.service': daemon,
  'activated.socket': '[Socket]\nListenStream=/run/activated\n',
  'inetd.service': daemon,
  'inetd@.service': daemon,
  'inetd.socket': '[Unit]\nConflicts=inetd.service\n[Socket]\nListenStream=/run/inetd\nAccept=yes\n',
};

async function createHost() {
  const box = await withSystemd(
    Object.fromEntries(Object.entries(units).map(([name, text]) => [`/etc/systemd/system/${name}`, text])),
  );
  const setUp = sh`systemctl enable idle inetd && systemctl start activated.socket inetd.socket`;
  expect((await runOn('dash', setUp, box.environment)).code).toBe(0);

  let version = 0;
  async function run(watchers: Record<string, ServiceOptions>, check = false, before: Ensurable = []) {
    const config = file('/etc/login.conf', { content: `${++version}\n` });
    const services = Object.entries(watchers).map(([name, options]) =>
      service(name, { ...options, restartOn: [config] }),
    );
    const step = tasks('login', ({ ensure }) => ensure(before, withRollback(config, services, loginCheck())));
    const events = await runLocalPlay(step, 1, () => box.environment, check);
    return [...new Set(events.flatMap((event) => (event.type === 'host-failed' ? event.error.message : [])))];
  }
  return { box, run };
}

test('a watcher that is not running is a fault', async () => {
  const { box, run } = await createHost();
  const fault = 'loginCheck cannot test file /etc/login.conf, because service idle is not running';
  expect(await run({ idle: {} }, true)).toEqual([expect.stringContaining(fault)]);
  expect(await run({ idle: {} })).toEqual([expect.stringMatching(`${fault}.*; rolled back file`)]);
  expect(await box.get('/etc/login.conf')).toBeUndefined();

  expect(await run({ idle: { running: 'any' } })).toEqual([expect.stringContaining(fault)]);
  expect(await run({ unused: {} })).toEqual([expect.stringContaining('service unused is not running')]);
});

test('a watcher that starts on demand, is unused or is started by the run is none', async () => {
  const { run } = await createHost();
  expect(await run({ activated: {} })).toEqual([]);
  expect(await run({ inetd: {} })).toEqual([]);
  expect(await run({ unused: { running: 'any' }, missing: { running: 'any' } })).toEqual([]);

  const start = service('started', { running: true });
  expect(await run({ started: {} }, true, start)).toEqual([]);
  expect(await run({ started: {}, idle: {} }, false, start)).toEqual([]);
});
