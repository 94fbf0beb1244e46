import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { plannedContent, planRole } from '../../../entries/testing.ts';
import { adminPaths } from '../../../kube/endpoint/backend-state.ts';
import { haproxyConfig } from '../../../kube/endpoint/haproxy.ts';
import { oldWorkersWatched } from '../../../kube/endpoint/old-workers.ts';
import { haproxy } from '../../../roles/haproxy/index.ts';
import { apiServer, dial, freePort, runHaproxy, selfSigned, servedBy, until } from '../../support/haproxy.ts';
import { inventory } from '../../support/kubernetes-hosts.ts';
import { shellStub } from '../../support/release-archive.ts';
import { converge, tempDir } from '../../support/resource-harness.ts';

/** Stubs of systemctl and systemd-run, for one transient unit. */
function stubSystemd(folder: string, master: number | undefined) {
  const stubs = {
    systemctl: `if [ "$1" = show ]; then echo ${master}; else [ -e ${folder}/unit ]; fi`,
    'systemd-run': `until [ "$1" = --setenv ]; do shift; done
env "$2" sh -c "$(printf %s "$5" | sed 's/[$][$]/$/g')" </dev/null >${folder}/unit 2>&1 &
touch ${folder}/unit`,
  };
  for (const [name, script] of Object.entries(stubs))
    writeFileSync(join(folder, name), shellStub(script), { mode: 0o755 });
  return { path: [folder] };
}

test('a connection survives a reload, and is still closed when its API server fails', async () => {
  const folder = await tempDir();
  const socket = join(folder, 'admin.sock');
  const certificate = await selfSigned(folder);
  const [one, two] = [await apiServer('one', certificate), await apiServer('two', certificate)];
  const [port, livenessPort] = [await freePort(), await freePort()];
  const step = haproxy({ port, livenessPort, interval: 1, maxConnections: 500, backends: [one.backend, two.backend] });
  const config = plannedContent(await planRole(step, { hosts: inventory }), haproxyConfig);
  two.ready = false;
  const master = await runHaproxy(folder, config.replace(adminPaths.socket, socket), '-W');
  const host = stubSystemd(folder, master.pid);
  const startsUnit = async () => {
    await converge('dash', oldWorkersWatched('haproxy.service', socket), host);
    return existsSync(join(folder, 'unit'));
  };
  await until(async () => (await servedBy(port, 4)).every((name) => name === 'one'));
  const watch = (await dial(port)).resume();
  expect(await startsUnit()).toBe(false);

  master.kill('SIGUSR2');
  await until(startsUnit);
  // Two rounds, in which only a server without connections is down.
  await sleep(4500);
  expect(watch.closed).toBe(false);

  [one.ready, two.ready] = [false, true];
  await expect.poll(() => watch.closed, { timeout: 20_000 }).toBe(true);
  expect(readFileSync(join(folder, 'unit'), 'utf8')).toContain(`:${one.backend.port} is down`);
  expect(await servedBy(port, 2)).toEqual(['two', 'two']);
});
