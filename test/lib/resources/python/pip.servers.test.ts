import { expect, test, vi } from 'vitest';
import { type PipOptions, pip, pipAbsent, secret } from '../../../../lib/index.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { localWriter, noPriorChanges, probeOn, shells } from '../../../support/resource-harness.ts';
import { expectChanges } from '../interrupt.ts';
import { machine } from '../machine.ts';
import { listInstalled, machineWithWheels, wheelEnv } from './wheels.ts';

vi.setConfig({ testTimeout: 240_000 });

const venv = '/srv/app/venv';
const asAda = (options: PipOptions) => pip(venv, { user: 'ada', env: wheelEnv, ...options });

test('manages the packages of an environment with the real pip', async () => {
  const host = await machineWithWheels();
  await host.sh(sh`useradd ada`);
  await expectChanges(host, asAda({ packages: ['Shop==1.0'] }), ['create virtual environment', 'install shop==1.0']);
  expect(await host.sh(sh`find ${venv} ! -user ada`)).toBe('');
  for (const shell of shells)
    expect(await (await machine(shell, host)).check(asAda({ packages: ['shop'] }))).toEqual([]);
  expect(await host.check(asAda({ packages: ['shop[fast]<2', 'shop.core<2'] }))).toEqual([
    'install speedups',
    'shop-core 2.0 <2',
  ]);
  await expect(host.ensure(pip(venv, { packages: ['shop'] }))).rejects.toThrow('does not belong to');

  await expect(host.ensure(asAda({ packages: ['missing'] }))).rejects.toThrow('pip cannot install');
  await expectChanges(host, pipAbsent(venv, { user: 'ada', packages: ['shop-core', 'other'] }), ['shop-core 2.0']);

  const requirements = '/srv/requirements.txt';
  const fromFile = asAda({ requirements });
  expect(await host.check(fromFile)).toEqual([`install ${requirements}`]);
  await host.put(
    requirements,
    '\ufeff# app\r\n-r base.txt\r\n-c limits.txt\r\n--no-index\r\n/srv/wheels/tool-1.0-py3-none-any.whl\r\n',
  );
  await host.put('/srv/base.txt', 'shop \\\n  ==1.0  # why\nmissing; python_version < "3"\n');
  await host.put('/srv/limits.txt', 'shop_core==1.0\nspeedups==1.0\n');
  await expectChanges(host, fromFile, ['install shop-core==1.0,>=1', `install ${requirements}`]);
  expect(await host.sh(listInstalled(venv))).toBe(
    'shop shop-1.0.dist-info shop_core shop_core-1.0.dist-info tool tool-1.0.dist-info',
  );

  const hidden = asAda({
    packages: ['shop>=2'],
    env: { ...wheelEnv, PIP_FIND_LINKS: secret('/srv/wheels/../wheels') },
  });
  const writer = localWriter('busybox sh', host.environment);
  await hidden.apply(writer, await probeOn('dash', hidden, host.environment), noPriorChanges);
  expect([hidden.probe.script, ...writer.scripts].map(({ text }) => text).join('')).not.toContain('../wheels');
  expect(await host.sh(sh`${venv}/bin/python -Bc 'import shop; print(shop.version)'`)).toBe('2.0');
});

test('refuses a directory with other contents, and names a missing interpreter', async () => {
  const host = await machineWithWheels();
  await expect(host.ensure(pip('/srv/wheels', {}))).rejects.toThrow(
    'neither a virtual environment nor an empty directory',
  );
  await expect(host.ensure(pip(venv, { python: 'python2.1' }))).rejects.toThrow(
    'cannot create the virtual environment',
  );
  expect(await host.ensure(pipAbsent('/srv/none', { packages: ['shop'] }))).toEqual([]);
});

test.each([
  [{ packages: ['--pre'] }, 'entry 1 of packages'],
  [{ packages: ['a', 'b @ https://u:token@example.org/b.zip'] }, 'entry 2 of packages'],
  [{ packages: ['a=1'] }, 'entry 1 of packages'],
  [{ packages: 'a' }, 'entry 1 of packages'],
  [{ requirements: 'requirements.txt' }, 'absolute'],
  [{ env: { PIP_INDEX_URL: 'https://u:token@example.org/simple' } }, 'PIP_INDEX_URL contains credentials'],
])('rejects %j', (options, message) => {
  // @ts-expect-error JavaScript callers can pass any value.
  expect(() => pip(venv, options)).toThrow(message);
});
