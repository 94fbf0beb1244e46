import { expect, test } from 'vitest';
import { pip, sh } from '../../../../lib/index.ts';
import { shells } from '../../../support/resource-harness.ts';
import { machine } from '../machine.ts';

test.each(shells)('names an environment of another Python than the declared one, under %s', async (shell) => {
  const host = await machine(shell);
  // Installing pip would take seconds, and only its presence is checked.
  await host.sh(sh`python3 -m venv --without-pip /srv/venv; cd /srv/venv/lib/*/site-packages; mkdir pip-1.dist-info`);
  // A stub, because the machine has one version of Python.
  await host.stub('python9', 'echo Python 9.1.0');

  const faultsOf = async (options) => {
    const { probe } = pip('/srv/venv', options);
    return probe.faults?.(await host.read(probe)) ?? [];
  };
  expect([await faultsOf({}), await faultsOf({ python: 'python3' })]).toEqual([[], []]);
  expect(await faultsOf({ python: 'python9' })).toMatchObject([
    { message: expect.stringMatching(/^\/srv\/venv has Python 3\.\d+, but python9 is 9\.1$/) },
  ]);
});
