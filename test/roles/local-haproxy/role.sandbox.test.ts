import { join } from 'node:path';
import { expect, test } from 'vitest';
import { fakeHosts, plannedContent, planRole } from '../../../entries/testing.ts';
import { restoreBackends } from '../../../kube/endpoint/backend-state.ts';
import { backendNamesProbe, localAdminPaths, localConfig } from '../../../kube/endpoint/local-haproxy.ts';
import { sh, tasks } from '../../../lib/index.ts';
import { haproxy } from '../../../roles/haproxy/index.ts';
import { localHaproxy } from '../../../roles/local-haproxy/index.ts';
import { apiServer, dial, freePort, runHaproxy, selfSigned, servedBy, until } from '../../support/haproxy.ts';
import { inventory } from '../../support/kubernetes-hosts.ts';
import { probeName } from '../../support/named-probes.ts';
import { runOn, tempDir } from '../../support/resource-harness.ts';
import { sandbox } from '../../support/sandbox.ts';

const backends = inventory.slice(0, 3).map(({ name, address }) => ({ name, address }));
const address = '127.0.0.1';

test.each([
  ['one backend', localHaproxy({ address, backends: backends.slice(0, 1) }), localConfig, ['mn01']],
  ['three backends', localHaproxy({ address, backends }), localConfig, ['mn01', 'mn02', 'mn03']],
  [
    'a virtual IP on port 6443',
    haproxy({ address: '10.0.0.240', port: 6443, backends }),
    '/etc/haproxy/haproxy.cfg',
    [],
  ],
])('the real haproxy accepts %s without warnings', async (_, step, path, names) => {
  const host = await sandbox();
  await host.put(path, plannedContent(await planRole(step, { hosts: inventory }), path));
  const { code, stderr } = await runOn('dash', sh`haproxy -c -f ${path}`, host.environment);
  expect([code, stderr.toString()]).toEqual([0, '']);
  expect([
    ...backendNamesProbe.parse((await runOn('dash', backendNamesProbe.script, host.environment)).stdout),
  ]).toEqual(names);
});

test.each([
  { state: {}, check: false, expected: true },
  { state: {}, check: true, expected: true },
  { state: { packages: { haproxy: '2.6.12-1' } }, check: false, expected: false },
  { state: { family: 'rhel' as const }, check: true, expected: false },
])('haproxy.service is disabled only if installing the package started it: %j', async ({ state, check, expected }) => {
  const result = await fakeHosts({ hosts: inventory, state }).run(localHaproxy({ address, backends }), 'wn01', {
    check,
  });
  expect(result.said().includes('wn01: command disable haproxy.service')).toBe(expected);
});

test('clients get a ready API server, or any that answers if none is ready', async () => {
  const folder = await tempDir();
  const certificate = await selfSigned(folder);
  const [one, two] = [await apiServer('one', certificate), await apiServer('two', certificate)];
  const [port, livenessPort, closedPort] = [await freePort(), await freePort(), await freePort()];
  const stopped = { name: 'stopped', address, port: closedPort };
  two.ready = false;
  const vars = { address, port, livenessPort, maxConnections: 500, backends: [stopped, one.backend, two.backend] };
  const config = plannedContent(await planRole(localHaproxy(vars), { hosts: inventory }), localConfig);
  await runHaproxy(folder, config.replace(localAdminPaths.socket, join(folder, 'admin.sock')));

  await until(async () => (await servedBy(port, 12)).every((name) => name === 'one'));
  const watch = await dial(port);
  one.ready = false;
  await until(() => Promise.resolve(watch.resume().closed));
  // Connections to the stopped server are retried.
  await until(async () => (await servedBy(port, 1)).includes('two'));
  const names = [];
  for (let i = 0; i < 6; i++) names.push(...(await servedBy(port, 1)));
  expect(new Set(names)).toEqual(new Set(['one', 'two']));
});

test('a connection from an outage is closed only if its server is not ready while another is', async () => {
  const folder = await tempDir();
  const certificate = await selfSigned(folder);
  const [one, two] = [await apiServer('one', certificate), await apiServer('two', certificate)];
  const [port, livenessPort] = [await freePort(), await freePort()];
  const vars = { address, port, livenessPort, maxConnections: 500, backends: [one.backend, two.backend] };
  const config = plannedContent(await planRole(localHaproxy(vars), { hosts: inventory }), localConfig);
  const readStats = () =>
    fetch(`http://${address}:${livenessPort}/stats;csv`).then(
      (response) => response.text(),
      () => '',
    );
  [one.ready, two.ready] = [false, false];
  await runHaproxy(folder, config.replace(localAdminPaths.socket, join(folder, 'admin.sock')));
  await until(async () => /^apiservers,BACKEND,.*,DOWN,/m.test(await readStats()));
  const watches = [(await dial(port)).resume(), (await dial(port)).resume()];
  const countOpen = () => watches.filter(({ closed }) => !closed).length;

  one.ready = true;
  await expect.poll(countOpen, { timeout: 15_000 }).toBe(1);
  two.ready = true;
  await until(async () => /^unready,two,.*,UP,/m.test(await readStats()));
  expect(countOpen()).toBe(1);
  one.ready = false;
  await expect.poll(countOpen, { timeout: 15_000 }).toBe(0);
});

test('a drained backend that is down gets a note', async () => {
  const answer = (_: string, script: string) => (probeName(script) === 'down-backends' ? 'down mn01\n' : 'yes');
  const step = tasks('restore', (context) => restoreBackends(context, backends, localAdminPaths));
  const { notes } = await fakeHosts({ hosts: inventory, answer }).run(step, 'mn02');
  expect(notes).toEqual([expect.stringContaining('backend mn01 stays disabled')]);
});
