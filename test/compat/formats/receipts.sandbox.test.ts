import { expect, test } from 'vitest';
import { sh } from '../../../lib/index.ts';
import { machine } from '../../lib/resources/machine.ts';
import { fixture } from './fixtures.ts';
import { migration, singleReboot, tool, unpackedSite } from './receipts.ts';

async function convergedHost() {
  const host = await machine();
  await host.sh(sh`tar -C / -xzf ${fixture('962a6bba/receipts.tgz')}`);
  return host;
}

test.each([
  ['commandOnce', migration],
  ['unarchive', unpackedSite],
  ['reboot', singleReboot],
])('the record of 962a6bba keeps %s from running again', async (_, resource) => {
  const host = await convergedHost();
  expect(await host.check(resource())).toEqual([]);

  await host.sh(sh`rm -r /var/lib/konverge`);
  expect(await host.check(resource())).not.toEqual([]);
});

test('the record of a command tells its script from another one', async () => {
  const host = await convergedHost();
  expect(await host.notes(migration())).toEqual([]);
  expect(await host.notes(migration(sh`true`))).toEqual([expect.stringContaining('another script has run')]);
});

test('the receipt of a download tells its URL from another one', async () => {
  const host = await convergedHost();
  expect(await host.notes(tool('http://127.0.0.1:1/tool-1'))).toEqual([]);
  expect(await host.notes(tool('http://127.0.0.1:1/tool-2'))).toEqual([expect.stringContaining('has a new URL')]);
});
