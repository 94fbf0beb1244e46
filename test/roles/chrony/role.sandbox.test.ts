import { expect, test } from 'vitest';
import { tasks } from '../../../lib/index.ts';
import { trackOnlyDropIn } from '../../../roles/chrony/container.ts';
import { chrony } from '../../../roles/chrony/index.ts';
import { sandboxHost } from '../../support/sandbox-host.ts';

const packaged = '/usr/lib/systemd/system/chrony.service';
const dropIn = '/etc/systemd/system/chrony.service.d/konverge-container.conf';
const former = '[Unit]\nConditionCapability=\n\n[Service]\nExecStart=\nExecStart=!/usr/sbin/chronyd -x -F 1\n';

test.each([
  ['forking', former, false],
  ['notify', former, true],
  ['forking', undefined, true],
  ['notify', undefined, true],
])('with a packaged unit of the type %s and the drop-in %j, the type is set: %s', async (type, existing, isSet) => {
  const { box, run } = await sandboxHost({ layers: ['/usr/lib'] });
  await box.put(packaged, `[Service]\nType=${type}\nExecStart=/bin/true\n`);
  if (existing !== undefined) await box.put(dropIn, existing);
  const step = tasks('drop-in', async (context) => context.ensure(await trackOnlyDropIn(context)));

  expect(await run(step)).toHaveLength(isSet ? 1 : 0);
  expect(await box.get(dropIn)).toBe(isSet ? former.replace('[Service]\n', '[Service]\nType=forking\n') : former);
  expect(await run(step)).toEqual([]);
});

test.each([
  ['^* 192.0.2.1', []],
  ['Reference ID    : 7F7F0101 ()', []],
  ['^? 192.0.2.1', [expect.stringMatching(/^chrony has not synchronized the clock.*NTS sources, TCP port 4460/)]],
])('keepSources keeps a running chrony, whose stub of chronyc prints %j', async (output, expected) => {
  const { box, hosts } = await sandboxHost();
  await box.stub('chronyc', `echo '${output}'`);
  const installed = (name: string) =>
    `Package: ${name}\nStatus: install ok installed\nArchitecture: all\nVersion: 1\n\n`;
  await box.put('/var/lib/dpkg/status', installed('chrony') + installed('tzdata'));
  const { notes } = await hosts.run(chrony({ keepSources: true }), 'web1', { check: true });
  expect(notes).toEqual(expected);
});
