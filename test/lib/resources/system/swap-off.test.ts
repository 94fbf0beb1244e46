import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { editFile } from '../../../../lib/resources/files/edit.ts';
import { swapOff } from '../../../../lib/resources/system/swap-off.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { fakeSystemd } from '../../../support/fake-systemctl.ts';
import { converge, localWriter, noPriorChanges, probeOn, runOn, shells } from '../../../support/resource-harness.ts';
import { type Sandbox, sandbox } from '../../../support/sandbox.ts';
import { withSystemd } from '../systemd.ts';

const heading = 'Filename\t\t\t\tType\t\tSize\t\tUsed\t\tPriority\n';
const swaps = `${heading}/dev/sda2 partition\t2097148\t0\t-2\n/swap\\0401 file 1 0 -3\n`;

async function host(active: string): Promise<Sandbox> {
  const it = await sandbox({ mounted: { '/proc/swaps': active }, layers: ['/usr/lib'] });
  await fakeSystemd(it);
  await it.put('/etc/fstab', 'UUID=1 / ext4 defaults 0 1\n/dev/sda2 none swap sw 0 0\n');
  await writeFile(join(it.memory, 'unit'), 'LoadState=loaded\n');
  const list =
    'dev-sda2.swap loaded active active /dev/sda2\ndev-x.swap masked inactive dead x\ngone.swap not-found inactive dead y\n';
  await writeFile(join(it.memory, 'list'), list);
  return it;
}

test('a file that an apply reads anew, of a host that answers something else', async () => {
  const odd = {
    ...localWriter(),
    run: () => Promise.resolve({ code: 0, stdout: Buffer.from('x\n'), stderr: Buffer.alloc(0), ms: 1 }),
  };
  await expect(editFile(odd, '/etc/x', { edit: String })).rejects.toMatchObject({
    code: 'ProbeFailed',
    message: 'nobody here understands what the host says of /etc/x',
  });
});

test.each(shells)('what is on, in %s', async (shell) => {
  const it = await host(swaps);
  await it.put('/usr/lib/systemd/system-generators/zram-generator', '');
  const state = await probeOn(shell, swapOff(), it.environment);
  expect(state).toMatchObject({
    active: ['/dev/sda2', '/swap 1'],
    units: ['dev-sda2.swap'],
    zram: true,
    fstab: { type: 'file', content: Buffer.from('UUID=1 / ext4 defaults 0 1\n/dev/sda2 none swap sw 0 0\n') },
  });
  expect(swapOff().diff(state, noPriorChanges)).toMatchObject([
    { path: 'active', from: '/dev/sda2' },
    { path: 'active', from: '/swap 1' },
    { path: '/etc/fstab', text: { after: 'UUID=1 / ext4 defaults 0 1\n#/dev/sda2 none swap sw 0 0\n' } },
    { path: 'unit', from: 'dev-sda2.swap', to: 'masked' },
    { path: 'zram-generator' },
  ]);
  await it.put('/etc/systemd/zram-generator.conf', '# [zram0]\n');
  expect((await probeOn(shell, swapOff(), it.environment)).zram).toBe(false);
  await it.put('/etc/systemd/zram-generator.conf', '[zram0]\n');
  expect((await probeOn(shell, swapOff(), it.environment)).zram).toBe(true);
});

// busybox sh runs its own swapoff, never the stand-in.
describe.each(shells.filter((each) => each !== 'busybox sh'))('with a stand-in for swapoff, in %s', (shell) => {
  test('off, and stays off', async () => {
    const it = await host(swaps);
    await it.put('/usr/lib/systemd/system-generators/zram-generator', '');
    await it.stub(
      'swapoff',
      'echo "swapoff $1" >>"$MEMORY/log"; head -n 1 /proc/swaps >"$MEMORY/rest"; cat "$MEMORY/rest" >/proc/swaps',
    );
    await it.stub(
      'systemctl',
      (await readFile(join(it.memory, '../bin/systemctl'), 'utf8')).replace('mask)', 'mask) : >"$MEMORY/list";'),
    );
    await converge(shell, swapOff(), it.environment);
    const log = (await readFile(join(it.memory, 'log'), 'utf8')).split('\n').filter((line) => !line.startsWith('list'));
    expect(log).toEqual([
      'swapoff /dev/sda2',
      'swapoff /swap 1',
      'daemon-reload ',
      'stop -- dev-sda2.swap',
      'mask -- dev-sda2.swap',
      '',
    ]);
    expect(await it.get('/etc/systemd/zram-generator.conf')).toMatch(/^# empty on purpose/);
    expect(await it.get('/etc/fstab')).toContain('\n#/dev/sda2 none swap');
    expect(await converge(shell, swapOff(), it.environment)).toEqual([]);
  });

  test('what an operator has written for zram stays there as a comment', async () => {
    const it = await host(heading);
    await it.put('/usr/lib/systemd/system-generators/zram-generator', '');
    await it.put('/etc/systemd/zram-generator.conf', '# mine\n[zram0]\nzram-size = ram\n');
    await writeFile(join(it.memory, 'list'), '');
    await converge(shell, swapOff(), it.environment);
    expect(await it.get('/etc/systemd/zram-generator.conf')).toBe('# mine\n#[zram0]\n#zram-size = ram\n');
  });

  test('only zram is to be told: nothing is stopped', async () => {
    const it = await host(heading);
    await it.put('/usr/lib/systemd/system-generators/zram-generator', '');
    await it.put('/etc/fstab', '');
    await writeFile(join(it.memory, 'list'), '');
    expect(await converge(shell, swapOff(), it.environment)).toMatchObject([{ path: 'zram-generator' }]);
    expect(await readFile(join(it.memory, 'log'), 'utf8')).not.toContain('daemon-reload');
  });

  test('swap that cannot be turned off: the boot is right, the error says what to do', async () => {
    const it = await host(swaps);
    await it.stub('swapoff', 'echo "swapoff: $1: Operation not permitted" >&2; exit 1');
    await expect(converge(shell, swapOff(), it.environment)).rejects.toMatchObject({
      message: 'swap cannot be turned off',
      details: {
        said: 'swapoff: /dev/sda2: Operation not permitted',
        fix: expect.stringContaining('in a container'),
        touched: true,
      },
    });
    expect(await it.get('/etc/fstab')).toContain('\n#/dev/sda2 none swap');
  });
});

test('services that make swap at boot do so no more: systemd itself', async () => {
  const service = '[Service]\nType=oneshot\nExecStart=/bin/true\n[Install]\nWantedBy=multi-user.target\n';
  const it = await withSystemd({
    '/usr/lib/systemd/system/zramswap.service': service,
    '/usr/lib/systemd/system/zram-config.service': service,
  });
  const says = async () => (await runOn('dash', sh`systemctl is-enabled zramswap zram-config`, it.environment)).stdout;
  await runOn('dash', sh`systemctl enable zramswap`, it.environment);
  expect((await says()).toString()).toBe('enabled\ndisabled\n');
  const made = await converge('dash', swapOff(), it.environment);
  expect(made).toContainEqual({ path: 'service', from: 'zramswap makes swap at boot', to: 'disabled' });
  expect((await says()).toString()).toBe('disabled\ndisabled\n');
  expect(await converge('dash', swapOff(), it.environment)).toEqual([]);
});

test('a blank line among the active ones is none', () => {
  const out = '#active\n#units\n \n#zram\n--- file\nabsent\n';
  const nothing = { active: [], units: [], makers: [], zram: false, fstab: { type: 'absent' } };
  expect(swapOff().probe.parse(Buffer.from(out))).toEqual(nothing);
});
