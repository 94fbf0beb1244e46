import { expect, test, vi } from 'vitest';
import { compose, composeAbsent, secret } from '../../../../lib/index.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { expectChanges } from '../interrupt.ts';
import { machine } from '../machine.ts';
import { podmanMachine, testImage } from '../podman.ts';
import { composeFile, dir, listRunning, service } from './project.ts';

vi.setConfig({ testTimeout: 300_000 });

test('manages a project with the real podman and podman-compose', async () => {
  const host = await podmanMachine();
  const shop = compose('shop', { dir, engine: 'podman', user: 'root', oneShot: ['migrate'] });
  await expect(host.ensure(shop)).rejects.toThrow('the files of the project shop are missing');
  const web = service('web', 'env_file: web.env');
  const migrate = `  migrate: {image: ${testImage}, command: ['true']}`;
  await host.put(`${dir}/compose.yaml`, composeFile(web, migrate));
  await host.put(`${dir}/web.env`, 'COLOR=red\n');
  await expectChanges(host, shop, ['start the project']);
  expect(await host.check(compose('shop', { dir, engine: 'podman', user: 'root' }))).toEqual(['start migrate']);

  await host.sh(sh`podman stop shop_web_1`);
  expect(await (await machine('busybox sh', host)).ensure(shop)).toEqual(['start web']);

  await host.put(`${dir}/web.env`, 'COLOR=blue\n');
  expect(await host.check(shop)).toEqual(['apply the configuration']);
  await host.put(`${dir}/compose.yaml`, composeFile(web.replace(testImage, 'localhost/missing')));
  await expect(host.ensure(shop)).rejects.toThrow('cannot start the project shop');
  expect(await host.sh(listRunning('podman'))).toBe('web=red');
  await host.put(`${dir}/compose.yaml`, composeFile(web));
  expect(await host.ensure(shop)).toEqual(['apply the configuration']);
  expect(await host.sh(sh`${listRunning('podman')}; podman ps --all --quiet | wc -l`)).toBe('web=blue\n1');

  await host.sh(sh`: >/srv/image/new; tar -c -C /srv/image . | podman import --quiet - ${testImage}`);
  expect(await host.ensure(shop)).toEqual(['recreate web with its new image']);

  await expectChanges(host, composeAbsent('shop', { engine: 'podman' }), ['remove web', 'remove network shop_default']);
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
