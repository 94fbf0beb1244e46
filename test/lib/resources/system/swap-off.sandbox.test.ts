import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { commentOutSwap, swapOff } from '../../../../lib/resources/system/swap-off.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { fakeSystemd } from '../../../support/fake-systemctl.ts';
import { converge, noPriorChanges, probeOn, runOn, shells } from '../../../support/resource-harness.ts';
import { type Sandbox, sandbox } from '../../../support/sandbox.ts';
import { withSystemd } from '../systemd.ts';

const heading = 'Filename\t\t\t\tType\t\tSize\t\tUsed\t\tPriority\n';
const swaps = `${heading}/dev/sda2 partition\t2097148\t0\t-2\n/swap\\0401 file 1 0 -3\n`;

async function host(active: string): Promise<Sandbox> {
  const box = await sandbox({ mounted: { '/proc/swaps': active }, layers: ['/usr/lib'] });
  await fakeSystemd(box);
  await box.put('/etc/fstab', 'UUID=1 / ext4 defaults 0 1\n/dev/sda2 none swap sw 0 0\n');
  await writeFile(join(box.memory, 'unit'), 'LoadState=loaded\n');
  const list =
    'dev-sda2.swap loaded active active /dev/sda2\ndev-x.swap masked inactive dead x\ngone.swap not-found inactive dead y\n';
  await writeFile(join(box.memory, 'list'), list);
  return box;
}

test.each(shells)('swapOff detects every source of swap under %s', async (shell) => {
  const box = await host(swaps);
  await box.put('/usr/lib/systemd/system-generators/zram-generator', '');
  const state = await probeOn(shell, swapOff(), box.environment);
  expect(state).toMatchObject({
    active: ['/dev/sda2', '/swap 1'],
    units: ['dev-sda2.swap'],
    zram: true,
    fstab: { type: 'file', content: Buffer.from('UUID=1 / ext4 defaults 0 1\n/dev/sda2 none swap sw 0 0\n') },
  });
  expect(swapOff().diff(state, noPriorChanges)).toMatchObject([
    { path: 'turn off /dev/sda2' },
    { path: 'turn off /swap 1' },
    {
      path: 'comment out swap in /etc/fstab',
      text: { after: 'UUID=1 / ext4 defaults 0 1\n#/dev/sda2 none swap sw 0 0\n' },
    },
    { path: 'mask dev-sda2.swap' },
    { path: 'disable zram-generator' },
  ]);
  await box.put('/etc/systemd/zram-generator.conf', '# [zram0]\n');
  expect((await probeOn(shell, swapOff(), box.environment)).zram).toBe(false);
  await box.put('/etc/systemd/zram-generator.conf', '[zram0]\n');
  expect((await probeOn(shell, swapOff(), box.environment)).zram).toBe(true);
});

// busybox sh runs its built-in swapoff instead of the stub.
describe.each(shells.filter((shell) => shell !== 'busybox sh'))('swapOff with a swapoff stub, under %s', (shell) => {
  test('turns swap off permanently and is idempotent', async () => {
    const box = await host(swaps);
    await box.put('/usr/lib/systemd/system-generators/zram-generator', '');
    await box.stub(
      'swapoff',
      'echo "swapoff $1" >>"$MEMORY/log"; head -n 1 /proc/swaps >"$MEMORY/rest"; cat "$MEMORY/rest" >/proc/swaps',
    );
    await box.stub(
      'systemctl',
      (await readFile(join(box.memory, '../bin/systemctl'), 'utf8')).replace('mask)', 'mask) : >"$MEMORY/list";'),
    );
    await converge(shell, swapOff(), box.environment);
    const log = (await readFile(join(box.memory, 'log'), 'utf8'))
      .split('\n')
      .filter((line) => !line.startsWith('list'));
    expect(log).toEqual([
      'swapoff /dev/sda2',
      'swapoff /swap 1',
      'daemon-reload ',
      'stop -- dev-sda2.swap',
      'mask -- dev-sda2.swap',
      '',
    ]);
    expect(await box.get('/etc/systemd/zram-generator.conf')).toMatch(/^# empty on purpose/);
    expect(await box.get('/etc/fstab')).toContain('\n#/dev/sda2 none swap');
    expect(await converge(shell, swapOff(), box.environment)).toEqual([]);
  });

  test('comments out an existing zram configuration', async () => {
    const box = await host(heading);
    await box.put('/usr/lib/systemd/system-generators/zram-generator', '');
    await box.put('/etc/systemd/zram-generator.conf', '# mine\n[zram0]\nzram-size = ram\n');
    await writeFile(join(box.memory, 'list'), '');
    await converge(shell, swapOff(), box.environment);
    expect(await box.get('/etc/systemd/zram-generator.conf')).toBe('# mine\n#[zram0]\n#zram-size = ram\n');
  });

  test('stops nothing if only zram-generator needs a change', async () => {
    const box = await host(heading);
    await box.put('/usr/lib/systemd/system-generators/zram-generator', '');
    await box.put('/etc/fstab', '');
    await writeFile(join(box.memory, 'list'), '');
    expect(await converge(shell, swapOff(), box.environment)).toMatchObject([{ path: 'disable zram-generator' }]);
    expect(await readFile(join(box.memory, 'log'), 'utf8')).not.toContain('daemon-reload');
  });

  test('updates fstab and suggests a fix if swapoff fails', async () => {
    const box = await host(swaps);
    await box.stub('swapoff', 'echo "swapoff: $1: Operation not permitted" >&2; exit 1');
    await expect(converge(shell, swapOff(), box.environment)).rejects.toMatchObject({
      message: 'cannot turn off swap',
      details: {
        said: 'swapoff: /dev/sda2: Operation not permitted',
        fix: expect.stringContaining('in a container'),
        touched: true,
      },
    });
    expect(await box.get('/etc/fstab')).toContain('\n#/dev/sda2 none swap');
  });
});

test('swapOff disables services that create swap, on real systemd', async () => {
  const service = '[Service]\nType=oneshot\nExecStart=/bin/true\n[Install]\nWantedBy=multi-user.target\n';
  const box = await withSystemd({
    '/usr/lib/systemd/system/zramswap.service': service,
    '/usr/lib/systemd/system/zram-config.service': service,
  });
  const readEnabled = async () =>
    (await runOn('dash', sh`systemctl is-enabled zramswap zram-config`, box.environment)).stdout;
  await runOn('dash', sh`systemctl enable zramswap`, box.environment);
  expect((await readEnabled()).toString()).toBe('enabled\ndisabled\n');
  const changes = await converge('dash', swapOff(), box.environment);
  expect(changes).toContainEqual({ path: 'disable zramswap' });
  expect((await readEnabled()).toString()).toBe('disabled\ndisabled\n');
  expect(await converge('dash', swapOff(), box.environment)).toEqual([]);
});

test('the swapOff probe ignores blank lines', () => {
  const out = '\x1eactive\n\x1eunits\n \n\x1ezram\n--- file\nabsent\n';
  const noSwap = { active: [], units: [], services: [], zram: false, fstab: { type: 'absent' } };
  expect(swapOff().probe.parse(Buffer.from(out))).toEqual(noSwap);
});

test.each([
  ['/dev/sda2\tnone swap sw 0 0', true],
  ['/swapfile   swap    swap    defaults', true],
  [' \tUUID=1 none swap', true],
  ['/dev/à none swap sw', true],
  ['#/dev/sdb1 none swap sw 0 0', false],
  ['  # /dev/sdb1 none swap sw 0 0', false],
  ['swap /swap ext4 defaults 0 0', false],
  ['/dev/sdb1 /mnt/a\\040swap ext4 swap', false],
  ['/dev/sdb1 none swapfs', false],
  ['/dev/à swap ext4 sw', false],
  ['broken swap', false],
  ['', false],
])('commentOutSwap handles %j idempotently', (line, isSwap) => {
  const after = isSwap ? `#${line}` : line;
  expect(commentOutSwap(line)).toBe(after);
  expect(commentOutSwap(after)).toBe(after);
});
