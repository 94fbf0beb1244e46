import { createServer, get } from 'node:http';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, onTestFinished, test } from 'vitest';
import { findResource, plannedContent, planRole, resourceTitles } from '../../../entries/testing.ts';
import {
  adminPaths,
  backendDrained,
  backendRestored,
  downBackendsProbe,
} from '../../../kube/endpoint/backend-state.ts';
import { sh } from '../../../lib/script/sh.ts';
import { backendsAreApiServers } from '../../../roles/haproxy/checks.ts';
import { haproxy } from '../../../roles/haproxy/index.ts';
import { apiServer, dial, freePort, runHaproxy, selfSigned, servedBy, until } from '../../support/haproxy.ts';
import { inventory } from '../../support/kubernetes-hosts.ts';
import { converge, runOn, tempDir } from '../../support/resource-harness.ts';
import { writeFiles } from '../../support/role-machine.ts';
import { sandbox } from '../../support/sandbox.ts';

const path = '/etc/haproxy/haproxy.cfg';
const backends = inventory.slice(0, 3).map(({ name, address }) => ({ name, address }));

describe('the plan', () => {
  test('installs, configures and starts haproxy, and re-enables drained backends', async () => {
    expect(resourceTitles(await planRole(haproxy({ backends }), { hosts: inventory }))).toEqual([
      'takeover haproxy',
      'conflicts ports of haproxy',
      'pkg haproxy',
      `file ${path}`,
      'service haproxy.service',
      'gate the backends of haproxy are API servers',
      'command watch the old workers of haproxy.service',
      ...backends.map(({ name }) => `command enable haproxy backend ${name}`),
    ]);
  });

  test('lets haproxy connect to port 6443 if SELinux is enforcing', async () => {
    const plan = await planRole(haproxy({ backends }), {
      hosts: inventory,
      family: 'rhel',
      facts: { selinux: 'enforcing' },
    });
    expect(resourceTitles(plan)[3]).toBe('command SELinux boolean haproxy_connect_any');
  });

  // The test machine has no such boolean either.
  test('changes nothing if the SELinux policy has no haproxy boolean', async () => {
    const plan = await planRole(haproxy({ backends }), { hosts: inventory, facts: { selinux: 'enforcing' } });
    expect(await converge('dash', findResource(plan, 'command SELinux boolean haproxy_connect_any'))).toEqual([]);
  });

  test.each([
    [{ port: 6443 }, 'haproxy cannot listen on port 6443'],
    [{ livenessPort: 6443 }, 'haproxy cannot listen on port 6443'],
    [{ port: 8404 }, 'port and livenessPort are both 8404'],
  ])('%j is refused', async (vars, message) => {
    await expect(planRole(haproxy({ backends, ...vars }), { hosts: inventory })).rejects.toThrow(message);
  });
});

describe('the real haproxy', () => {
  test.each(['debian', 'rhel'] as const)(
    'accepts the configuration without warnings, and the old file is backed up, on %s',
    async (family) => {
      const host = await sandbox();
      await host.put(path, '# written by the operator\n');
      await writeFiles(await planRole(haproxy({ backends }), { hosts: inventory, family }), host);
      expect(await host.get(path)).toContain('server mn03 10.0.0.33:6443');
      const backup = await runOn('dash', sh`cat /etc/haproxy/haproxy.cfg.*~`, host.environment);
      expect(backup.stdout.toString()).toBe('# written by the operator\n');
    },
  );

  test('a warning fails the validation', async () => {
    const host = await sandbox();
    await host.stub('haproxy', "echo '[WARNING] (1) : config : odd' >&2");
    await expect(writeFiles(await planRole(haproxy({ backends }), { hosts: inventory }), host)).rejects.toThrow(
      'validation failed',
    );
    expect(await host.get(path)).toBeUndefined();
  });

  test('sends traffic only to ready API servers', async () => {
    const folder = await tempDir();
    const certificate = await selfSigned(folder);
    const [one, two] = [await apiServer('one', certificate), await apiServer('two', certificate)];
    two.ready = false;
    const [port, livenessPort] = [await freePort(), await freePort()];
    const vars = { port, livenessPort, interval: 1, maxConnections: 500, backends: [one.backend, two.backend] };
    await startHaproxy(folder, vars);

    await until(async () => (await status(livenessPort)) === 200);
    await until(async () => (await servedBy(port, 6)).every((name) => name === 'one'));
    const watch = await dial(port);
    let closed = false;
    watch.on('close', () => {
      closed = true;
    });
    [one.ready, two.ready] = [false, true];
    await until(async () => closed && (await servedBy(port, 6)).every((name) => name === 'two'));
    // haproxy stays alive when no API server is ready.
    two.ready = false;
    await until(async () => (await servedBy(port, 1))[0] === 'none');
    expect(await status(livenessPort)).toBe(200);
  });

  test('fails in front of a web server, but not of API servers that are down', async () => {
    const web = { name: 'web', address: '127.0.0.1', port: await freePort() };
    const [port, livenessPort] = [await freePort(), await freePort()];
    const check = backendsAreApiServers(livenessPort, 1);
    const stats = async () => (await fetch(`http://127.0.0.1:${livenessPort}/stats;csv`)).text();
    expect(await converge('dash', check)).toEqual([]);
    await startHaproxy(await tempDir(), { port, livenessPort, interval: 1, backends: [web] });
    await expect.poll(stats, { timeout: 10_000 }).toContain('L4CON');
    expect(await converge('dash', check)).toEqual([]);

    const server = createServer().listen(web.port, web.address);
    onTestFinished(() => void server.close());
    await expect.poll(stats, { timeout: 10_000 }).toContain('L6RSP');
    await expect(converge('dash', check)).rejects.toMatchObject({ code: 'TimedOut' });
  });

  test('drains and re-enables a backend', async () => {
    const folder = await tempDir();
    const certificate = await selfSigned(folder);
    const [one, two] = [await apiServer('one', certificate), await apiServer('two', certificate)];
    const [port, livenessPort] = [await freePort(), await freePort()];
    const paths = await startHaproxy(folder, { port, livenessPort, interval: 1, backends: [one.backend, two.backend] });
    await until(async () => new Set(await servedBy(port, 6)).size === 2);
    // With one connection to each server, one of them goes to the drained one.
    const watches = [await dial(port), await dial(port)];
    for (const watch of watches) watch.resume();

    expect(await converge('dash', backendDrained('one', paths))).toHaveLength(1);
    expect(await converge('dash', backendDrained('one', paths))).toEqual([]);
    expect(new Set(await servedBy(port, 12))).toEqual(new Set(['two']));
    // Existing connections stay open, also while the stopping server fails more health checks than `fall`.
    one.ready = false;
    await sleep(4000);
    expect(watches.map(({ closed }) => closed)).toEqual([false, false]);
    for (const watch of watches) watch.destroy();
    one.ready = true;
    expect(await converge('dash', backendRestored('one', paths))).toHaveLength(1);
    expect(await converge('dash', backendRestored('one', paths))).toEqual([]);
    await until(async () => new Set(await servedBy(port, 6)).size === 2);

    // A backend that is down stays drained, without a wait, and is enabled once it is up.
    const listDown = async () =>
      downBackendsProbe(paths).parse((await runOn('dash', downBackendsProbe(paths).script)).stdout);
    await converge('dash', backendDrained('one', paths));
    expect(await listDown()).toEqual([]);
    one.ready = false;
    await expect.poll(listDown).toEqual(['one']);
    expect(await converge('dash', backendRestored('one', paths, true))).toEqual([]);
    one.ready = true;
    await expect.poll(listDown).toEqual([]);
    expect(new Set(await servedBy(port, 6))).toEqual(new Set(['two']));
    expect(await converge('dash', backendRestored('one', paths, true))).toHaveLength(1);

    // The marker of a node that was removed while it was drained says nothing about its successor.
    await runOn('dash', sh`: >${`${paths.markers}/one`}`);
    one.ready = false;
    await until(async () => (await servedBy(port, 6)).every((name) => name === 'two'));
    expect(await listDown()).toEqual([]);
    one.ready = true;
    await converge('dash', backendRestored('one', paths));

    // A backend that an operator disabled stays disabled.
    await runOn('dash', sh`echo 'set server apiservers/two state maint' | socat - ${`UNIX-CONNECT:${paths.socket}`}`);
    expect(await converge('dash', backendDrained('two', paths))).toEqual([]);
    expect(await converge('dash', backendRestored('two', paths))).toEqual([]);
    expect(new Set(await servedBy(port, 6))).toEqual(new Set(['one']));
    // The last available backend is not drained: the upgrade of a single control-plane node goes through haproxy.
    expect(await converge('dash', backendDrained('one', paths))).toEqual([]);
    expect(new Set(await servedBy(port, 6))).toEqual(new Set(['one']));
    // Without a running haproxy there is nothing to drain.
    expect(await converge('dash', backendDrained('one', { ...paths, socket: join(folder, 'none') }))).toEqual([]);
  });
});

/** Starts the real haproxy with these vars. */
async function startHaproxy(folder: string, vars: Parameters<typeof haproxy>[0]): Promise<typeof adminPaths> {
  const paths = { socket: join(folder, 'admin.sock'), markers: join(folder, 'markers') };
  const text = plannedContent(await planRole(haproxy({ maxConnections: 500, ...vars }), { hosts: inventory }), path);
  await runHaproxy(folder, text.replace(adminPaths.socket, paths.socket));
  return paths;
}

const status = (port: number): Promise<number | undefined> =>
  new Promise((resolve) => {
    get(`http://127.0.0.1:${port}/alive`, (response) => {
      response.resume();
      resolve(response.statusCode);
    }).on('error', () => resolve(undefined));
  });
