import { expect, test } from 'vitest';
import { type PipOptions, pip, pipAbsent, secret } from '../../../../lib/index.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { localWriter, noPriorChanges, probeOn, shells } from '../../../support/resource-harness.ts';
import { expectChanges } from '../interrupt.ts';
import { type Machine, machine } from '../machine.ts';
import { listInstalled, machineWithWheels, wheelEnv, writeProject } from './wheels.ts';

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
    'shop-core 2.0 <2',
    'install speedups',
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
  // The specifier comes from pip's error, in which pip 20 leaves out the constraint.
  const core = (await host.sh(sh`${venv}/bin/pip --version`)).startsWith('pip 20.') ? '>=1' : '==1.0,>=1';
  await expectChanges(host, fromFile, [`install shop-core${core}`, `install ${requirements}`]);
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

/** Returns the content of `version` in a module of the environment. */
const versionOf = (name: string) => sh`${venv}/bin/python -IBc ${`import ${name}; print(${name}.version)`}`;

test('installs a changed URL again, although the version is the same', async () => {
  const host = await machineWithWheels();
  const requirements = '/srv/requirements.txt';
  const app = pip(venv, { requirements, env: wheelEnv });
  const installFile = [`install ${requirements}`];
  await host.sh(sh`${writeProject('/srv/tool', 'tool')}; cd /srv/tool; git init -q; git add .
git config user.name a; git config user.email a@example.org
git commit -qm c1; git tag c1; echo "version = 'c2'" >tool.py; git commit -qam c2; git tag c2`);
  await host.put(requirements, 'tool @ git+file://localhost/srv/tool@c1\n');
  expect(await host.ensure(app)).toEqual(['create virtual environment', ...installFile]);

  await host.put(requirements, 'tool @ git+file://localhost/srv/tool@c2\n');
  expect(await host.ensure(app)).toEqual(installFile);
  expect(await host.sh(versionOf('tool'))).toBe('c2');

  await host.put(requirements, 'tool==1.0\n');
  expect(await host.ensure(app)).toEqual(installFile);
  expect(await host.sh(versionOf('tool'))).toBe('1.0');
});

test('reads paths from the directory of the file, and installs a changed project again', async () => {
  const host = await machineWithWheels();
  const requirements = '/srv/app/requirements.txt';
  const app = pip(venv, { requirements, env: wheelEnv });
  const installFile = [`install ${requirements}`];
  const wheel = './vendor/tool-1.0-py3-none-any.whl';
  await host.sh(sh`${writeProject('/srv/app', 'app')}; mkdir vendor; mv /srv/wheels/tool-* vendor`);
  await host.put(requirements, `.\n${wheel}\n`);
  expect(await host.ensure(app)).toEqual(['create virtual environment', ...installFile]);

  await host.put(requirements, `# With lone CRs\r.\r${wheel}\r`);
  await host.put('/srv/app/app.py', "version = 'edited'\n");
  expect(await host.ensure(app)).toEqual(installFile);
  expect(await host.sh(sh`${versionOf('tool')}; ${versionOf('app')}`)).toBe('1.0\nedited');
  await host.put('/srv/app/app.py', "version = 'edited again'\n");
  expect(await host.check(app)).toEqual(installFile);
});

/** pip rejects `>=1.0.*` from 24.1 on. Debian 12 has pip 23, and Debian 13 has pip 25. */
async function unusualRequirement(host: Machine) {
  const major = Number.parseInt(await host.sh(sh`python3 -c 'import ensurepip; print(ensurepip.version())'`), 10);
  return major < 24 ? 'tool>=1.0.*' : 'tool===1.0';
}

test('installs a package with an unusual specifier into an existing environment', async () => {
  const host = await machineWithWheels();
  await host.sh(sh`python3 -m venv ${venv}`);
  await host.ensure(pip(venv, { packages: [await unusualRequirement(host)], env: wheelEnv }));
  expect(await host.sh(listInstalled(venv))).toBe('tool tool-1.0.dist-info');
});

test('pip decides on what konverge cannot parse, and starts only if something has changed', async () => {
  const host = await machineWithWheels();
  await host.sh(sh`python3 -m venv --without-pip ${venv}; cd ${venv}/lib/*/site-packages; unzip -q /srv/wheels/tool-*`);
  expect(await host.ensure(pipAbsent(venv, { packages: ['tool'] }))).toEqual(['install pip', 'tool 1.0']);
  const tool = await unusualRequirement(host);
  const shop = pip(venv, { packages: ['shop==1.0', tool], env: { ...wheelEnv, PIP_NO_DEPS: '1' } });
  expect(await host.ensure(shop)).toEqual(['install shop==1.0', `install ${tool}`]);
  expect(await host.sh(listInstalled(venv))).toBe('shop shop-1.0.dist-info tool tool-1.0.dist-info');

  await host.sh(sh`rm -r ${venv}/lib/*/site-packages/pip/_internal`);
  expect(await host.check(shop)).toEqual([]);
  const other = pip(venv, { packages: ['speedups'], env: wheelEnv });
  await expect(host.ensure(other)).rejects.toThrow(`the pip of ${venv} does not run`);

  await host.sh(sh`mv ${venv}/lib/python3* ${venv}/lib/python3.5`);
  for (const resource of [shop, pipAbsent(venv, { packages: ['tool'] })])
    await expect(host.ensure(resource)).rejects.toThrow('was created with python3.5');
  expect(await host.ensure(pipAbsent(venv, { packages: ['other'] }))).toEqual([]);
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
  [{ cwd: 'app' }, 'absolute'],
  [{ env: { PIP_INDEX_URL: 'https://u:token@example.org/simple' } }, 'PIP_INDEX_URL contains credentials'],
])('rejects %j', (options, message) => {
  // @ts-expect-error JavaScript callers can pass any value.
  expect(() => pip(venv, options)).toThrow(message);
});
