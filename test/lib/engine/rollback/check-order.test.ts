import { expect, test } from 'vitest';
import { fakeHosts, host } from '../../../../entries/testing.ts';
import { collectFaults, takeFaults } from '../../../../lib/core/faults.ts';
import { inNewRun } from '../../../../lib/core/run.ts';
import { validateOffline } from '../../../../lib/engine/offline.ts';
import {
  acceptNotes,
  authorizedKeysAbsent,
  type Ensurable,
  file,
  firewallEnabled,
  httpCheck,
  loginCheck,
  onChange,
  service,
  sh,
  tasks,
  waitFor,
  withRollback,
} from '../../../../lib/index.ts';

const web1 = host('web1', '192.0.2.31');
const config = file('/etc/ssh/sshd_config.d/users.conf', { content: 'DenyUsers root\n' });
const sshd = service('ssh', { running: true, reloadOn: [config] });
const appConfig = file('/etc/app.conf', { content: '' });
const app = service('app', { restartOn: [appConfig] });
const banner = file('/etc/ssh/sshd_config.d/banner.txt', { content: '' });
const script = onChange('reload', { of: [config], run: sh`reload` });
const health = httpCheck('http://localhost/');

/** Each argument is one `ensure` call. */
const toStep = (...calls: readonly Ensurable[]) =>
  tasks('login', async ({ ensure }) => {
    for (const resources of calls) await ensure(resources);
  });

const findOffline = (calls: readonly Ensurable[]) =>
  inNewRun(async () => {
    const step = toStep(...calls);
    collectFaults();
    await validateOffline(step.prepare(web1, [web1]), step, web1, [web1]);
    return takeFaults().map(({ fault: { id, message } }) => `${id}: ${message}`);
  });

test.each<[string, string, readonly Ensurable[]]>([
  ['a service follows the group', 'loginCheck.*service ssh', [[withRollback(config, loginCheck()), sshd]]],
  ['it is in a later call', 'loginCheck.*service app', [withRollback(appConfig, loginCheck()), app]],
  ['nothing loads a file of sshd', 'loginCheck.*nothing makes sshd load it', [withRollback(config, loginCheck())]],
  ['it is in an earlier call', 'loginCheck.*service ssh', [sshd, withRollback(config, loginCheck())]],
  ['it is in another group', 'loginCheck.*service app', [withRollback(appConfig, loginCheck()), withRollback(app)]],
  ['it precedes the file', 'loginCheck.*service ssh', [withRollback(sshd, config, loginCheck())]],
  ['the firewall brings the check', 'loginCheck.*service app', [withRollback(appConfig, firewallEnabled()), app]],
  ['the handler is a script', 'loginCheck.*onChange reload', [[withRollback(config, loginCheck()), script]]],
  ['the check is a request', 'httpCheck.*service ssh', [withRollback(config, health), sshd]],
])('it is found without a host if %s', async (_, pattern, calls) => {
  expect(await findOffline(calls)).toEqual([expect.stringMatching(`^check-before-handler: ${pattern}`)]);
});

const firewall = firewallEnabled();
const keys = authorizedKeysAbsent('root', [`SHA256:${'A'.repeat(43)}`]);
const isValid = waitFor('the file is valid', { until: sh`sshd -t`, seconds: 0, fix: 'correct it' });

test.each<[string, readonly Ensurable[]]>([
  ['nothing watches a file that needs no reload', [withRollback(appConfig, banner, loginCheck())]],
  ['one of two handlers is in the group', [withRollback(config, sshd, loginCheck()), script]],
  ['the service follows loginCheck in the group', [withRollback(config, loginCheck(), sshd)]],
  ['the service is in an outer group', [withRollback(withRollback(config, loginCheck()), sshd)]],
  ['the firewall is watched', [firewall, service('docker', { restartOn: [firewall] })]],
  ['keys are watched', [withRollback(keys, loginCheck()), onChange('log', { of: [keys], run: sh`logger keys` })]],
  ['the group has no check', [withRollback(config), sshd]],
  ['a wait tests the file itself', [withRollback(config, isValid), sshd]],
  ['a request precedes the restart', [withRollback(config, health, sshd)]],
  ['a script follows a request', [withRollback(config, health), script]],
])('it is no fault if %s', async (_, calls) => {
  expect(await findOffline(calls)).toEqual([]);
});

test('it is refused before any change, unless the handler accepts it', async () => {
  const hosts = fakeHosts({ hosts: [web1], state: {} });
  await expect(hosts.run(toStep([withRollback(config, loginCheck()), sshd]), 'web1')).rejects.toThrow(
    'loginCheck cannot test file',
  );
  expect(hosts.appliedChanges).toEqual([]);

  const accepting = acceptNotes(service('ssh', { running: true, reloadOn: [config] }), 'check-before-handler');
  const { appliedChanges } = await hosts.run(toStep([withRollback(config, loginCheck()), accepting]), 'web1');
  expect(appliedChanges).toHaveLength(2);
});
