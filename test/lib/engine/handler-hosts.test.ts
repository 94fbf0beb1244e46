import { expect, test } from 'vitest';
import { fakeHosts, host } from '../../../entries/testing.ts';
import { currentRun } from '../../../lib/core/run.ts';
import { type AnyResource, acceptNotes, command, file, onChange, pkg, service, sh, tasks } from '../../../lib/index.ts';
import { captureWarnings } from '../core/warnings.ts';

const config = file('/etc/shop.conf', { content: 'new\n' });
const nginx = pkg('nginx');
const drain = onChange('drain', { of: [config], run: sh`drain` });

function createHosts(accepted: readonly string[] = []) {
  captureWarnings();
  currentRun().settings = { accepted };
  return fakeHosts({ hosts: [host('web1', '192.0.2.31'), host('lb1', '192.0.2.30')], state: {} });
}

/** Ensures the watched resources on the role's host, and then these on `target`. */
const ensureOn = (target: string, ...resources: readonly AnyResource[]) =>
  tasks('release', async ({ ensure, on }) => {
    await ensure(config, nginx);
    await (await on(target)).ensure(resources);
  });

test.each([
  ['onChange drain watches file /etc/shop.conf', drain],
  ['service haproxy watches file /etc/shop.conf', service('haproxy', { running: true, reloadOn: [config] })],
  ['service haproxy watches pkg nginx', acceptNotes(service('haproxy', { running: true, restartOn: [nginx] }), 'x')],
])('it refuses before the handler runs: %s of another host', async (text, handler) => {
  const fake = createHosts();
  await expect(fake.run(ensureOn('lb1', handler), 'web1')).rejects.toMatchObject({
    code: 'BadInput',
    message: expect.stringContaining(`${text} of another host`),
    details: { fix: expect.stringContaining('docs/deploy-an-application.md') },
  });
  expect(fake.appliedChanges.filter((change) => change.host === 'lb1')).toEqual([]);
});

test('--check finds it, also if the resource is on the other host and the handler on its own', async () => {
  const step = tasks('release', async ({ ensure, on }) => {
    await (await on('lb1')).ensure(config);
    await ensure(drain);
  });
  await expect(createHosts().run(step, 'web1', { check: true })).rejects.toThrow('of another host');
});

test.each([
  ['`on` names the same host', ensureOn('web1', drain), []],
  ['the resource is ensured on both hosts', ensureOn('lb1', config, drain), []],
  [
    'a command with unless does the work',
    ensureOn('lb1', command('drain', { run: sh`drain`, unless: sh`drained` })),
    [],
  ],
  ['the role does not ensure the resource', tasks('reload', ({ ensure }) => ensure(drain)), []],
  ['the handler accepts it', ensureOn('lb1', acceptNotes({ ...drain }, 'handler-on-other-host')), []],
  ['the project accepts it', ensureOn('lb1', drain), ['handler-on-other-host']],
])('it is no fault if %s', async (_, step, accepted) => {
  expect((await createHosts(accepted).run(step, 'web1')).notes).toEqual([]);
});
