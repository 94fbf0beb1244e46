import { expect, test } from 'vitest';
import { sysctl } from '../../../roles/sysctl/index.ts';
import { runRole } from '../../support/role-machine.ts';
import { sandbox } from '../../support/sandbox.ts';

const ownFile = '/etc/sysctl.d/99-zz-konverge-test.conf';
const pathOf = (key: string): string => `/proc/sys/${key.replaceAll('.', '/')}`;

/** /proc/sys is a stub of plain files. */
async function createHost(values: Record<string, string>) {
  const box = await sandbox({ folders: ['/proc/sys'] });
  const set = (key: string, value: string) => box.put(pathOf(key), `${value}\n`);
  for (const [key, value] of Object.entries({ ...values, 'kernel.random.boot_id': 'first' })) await set(key, value);
  return {
    box,
    set,
    live: () => Promise.all(Object.keys(values).map(async (key) => (await box.get(pathOf(key)))?.trim())),
    run: (settings: Record<string, number>, check = false) =>
      runRole(box, sysctl({ name: 'test', settings, undoDropped: 'recorded' }), check),
  };
}

test('a removed key gets the value from before its first change, also the last one and after a killed run', async () => {
  const { box, live, run } = await createHost({ 'vm.a': '1', 'vm.b': '' });
  await run({ 'vm.a': 2, 'vm.b': 2 });
  const { changed } = await run({ 'vm/a': 3 }, true);
  expect(await run({ 'vm/a': 3 })).toEqual({ changed, notes: [] });
  expect(await live()).toEqual(['3', '']);
  await box.put(ownFile, '');
  await run({});
  expect(await live()).toEqual(['1', '']);
  expect(await run({})).toEqual({ changed: [], notes: [] });
});

test("another file's value and the kubelet's come before the recorded one", async () => {
  const { box, live, run } = await createHost({ 'vm.a': '1', 'kernel.panic': '0', 'net.ipv4.ip_forward': '1' });
  await run({ 'vm.a': 2, 'kernel.panic': 10, 'net.ipv4.ip_forward': 1 });
  await box.put('/etc/sysctl.d/50-own.conf', 'vm.a = 5\n');
  expect((await run({ 'net.ipv4.ip_forward': 1 })).notes).toEqual([]);
  expect(await live()).toEqual(['5', '10', '1']);
});

test('a key of an earlier release, or one that resets others, is named until it changes or the host boots', async () => {
  const { box, set, live, run } = await createHost({ 'vm.a': '2', 'vm.overcommit_kbytes': '0' });
  await box.put(ownFile, 'vm.a = 2\n');
  await run({ 'vm.a': 2, 'vm.overcommit_kbytes': 9 });
  expect((await run({})).notes).toHaveLength(2);
  expect(await live()).toEqual(['2', '9']);
  await set('vm.overcommit_kbytes', '0');
  expect(await run({})).toEqual({
    changed: [],
    notes: [expect.stringContaining('vm.a was removed from the var sysctl, but stays 2')],
  });
  await set('kernel.random.boot_id', 'second');
  expect((await run({})).notes).toEqual([]);
});
