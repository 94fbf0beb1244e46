import { expect, test, vi } from 'vitest';
import { command, compose, composeAbsent, file, onChange, secret } from '../../../../lib/index.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { machine } from '../machine.ts';
import { podmanMachine, testImage } from '../podman.ts';
import { engineOn } from '../services/daemons.ts';
import { composeFile, dir, listRunning, service, withTag } from './project.ts';

vi.setConfig({ testTimeout: 300_000 });

test('manages a project with the real podman and podman-compose', async () => {
  const host = await podmanMachine();
  const shop = compose('shop', { dir, engine: 'podman', user: 'root', oneShot: ['migrate'] });
  await expect(host.ensure(shop)).rejects.toThrow('the files of the project shop are missing');
  const web = withTag(service('web', 'env_file: web.env'));
  const migrate = `  migrate: {image: ${testImage}, command: ['true']}`;
  await host.put(`${dir}/compose.yaml`, composeFile(web, migrate));
  await host.put(`${dir}/web.env`, 'COLOR=red\n');
  await host.put(`${dir}/.env`, 'TAG=latest\n');
  expect(await host.ensure(shop)).toEqual(['create shop_migrate_1', 'create shop_web_1']);
  expect(await host.check(compose('shop', { dir, engine: 'podman', user: 'root' }))).toEqual(['start shop_migrate_1']);

  await host.put(`${dir}/web.env`, 'COLOR=blue\n');
  expect(await (await machine('busybox sh', host)).check(shop)).toEqual(['recreate shop_web_1']);
  await host.put(`${dir}/.env`, 'TAG=mistyped\n');
  await expect(host.ensure(shop)).rejects.toThrow('cannot start the project shop');
  expect(await host.sh(listRunning('podman'))).toBe('web=red');
  await host.put(`${dir}/.env`, 'TAG=latest\n');
  await host.put(`${dir}/compose.yaml`, composeFile(web));
  expect(await host.ensure(shop)).toEqual(['remove shop_migrate_1', 'recreate shop_web_1']);
  expect(await host.sh(sh`${listRunning('podman')}; podman ps --all --quiet | wc -l`)).toBe('web=blue\n1');

  await host.sh(sh`: >/srv/image/new; tar -c -C /srv/image . | podman import --quiet - ${testImage}`);
  expect(await host.check(shop)).toEqual(['recreate shop_web_1']);

  expect(await host.ensure(composeAbsent('shop', { engine: 'podman' }))).toEqual([
    'remove web',
    'remove network shop_default',
  ]);
});

test('a container that ends or is unhealthy, or that keeps a replaced file, fails the host', async () => {
  const host = await podmanMachine();
  const { faults } = engineOn(host);
  const shop = compose('shop', { dir, engine: 'podman', oneShot: ['migrate'] });
  const config = (content: string) => [
    file(`${dir}/web.conf`, { content }),
    file('/etc/web.conf', { content }),
    file('/srv/web/a', { content }),
  ];
  const mounts = 'volumes: [./web.conf:/a, /etc/web.conf:/b, /srv/web:/c, /etc/foreign:/d]';
  const health = 'healthcheck: {test: [CMD, test, -e, /never], interval: 1h, retries: 1}';
  const migrate = `  migrate: {image: ${testImage}, command: [sleep, '3']}`;
  await host.put('/etc/foreign', '1');
  await host.put(`${dir}/compose.yaml`, composeFile(service('web', mounts, health), migrate));
  expect(await faults(config('1'), shop)).toEqual([]);

  await host.sh(sh`echo 2 >/etc/new; mv /etc/new /etc/foreign`);
  expect(await faults(config('2'), shop)).toEqual(['container-has-old-file', 'container-has-old-file']);
  const changed = config('3');
  expect(await faults(changed, shop, onChange('web', { of: changed, run: sh`podman restart shop_web_1` }))).toEqual([]);

  await host.stub('sleep', ':');
  for (const run of [sh`podman kill shop_web_1; podman wait shop_web_1`, sh`podman healthcheck run shop_web_1 || :`]) {
    await host.sh(sh`podman stop shop_web_1; rm -f /run/done`);
    const later = command('later', { unless: sh`[ -e /run/done ]`, run: sh`${run}; touch /run/done` });
    expect(await faults(shop, later)).toEqual(['container-not-working']);
  }
});

test.each([
  ['/srv/shop', { dir }, 'not the name of a project'],
  ['shop', { dir: 'shop' }, 'absolute'],
  ['shop', { dir, engine: 'nerdctl' }, 'unknown engine'],
  ['shop', { dir, env: { TOKEN: secret('s3cret-token') } }, 'env contains a secret'],
])('rejects invalid options (%#)', (name, options, message) => {
  // @ts-expect-error JavaScript callers can pass any value.
  expect(() => compose(name, options)).toThrow(message);
});
