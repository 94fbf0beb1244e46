import { expect, test } from 'vitest';
import { reboot, sh } from '../../../../lib/index.ts';
import { recordTransaction } from '../../../../lib/resources/system/new-kernels.ts';
import { shells } from '../../../support/resource-harness.ts';
import { sandbox } from '../../../support/sandbox.ts';
import { machine } from '../machine.ts';

test.each(shells)(
  'only a kernel that came after a transaction of konverge causes a reboot, under %s',
  async (shell) => {
    const host = await machine(shell, await sandbox({ folders: ['/boot', '/run'] }));
    await host.sh(sh`rm -f /run/systemd/container`);
    const resource = reboot();
    const examine = async () => ({
      changes: await host.check(resource),
      faults: resource.probe.faults(await host.read(resource.probe)).map(({ id }) => id),
    });
    expect(await examine()).toEqual({ changes: [], faults: [] });

    await host.sh(sh`touch /boot/vmlinuz-8; sleep 0.05; ${recordTransaction}`);
    expect(await examine()).toEqual({ changes: [], faults: ['reboot-new-kernel'] });

    await host.sh(sh`rm /boot/vmlinuz-8; sleep 0.05; touch /boot/vmlinuz-9; sleep 0.05; ${recordTransaction}`);
    expect(await examine()).toEqual({ changes: ['reboot for updated packages'], faults: [] });

    await host.sh(sh`mkdir -p /run/systemd; echo docker >/run/systemd/container`);
    expect(await examine()).toEqual({ changes: [], faults: [] });
  },
);

test('a host that has booted another kernel than the new one does not reboot again', async () => {
  const host = await machine('dash', await sandbox({ folders: ['/boot', '/run'] }));
  await host.sh(sh`touch /boot/vmlinuz-8; ${recordTransaction}; sleep 0.05; touch /boot/vmlinuz-9`);
  const resource = reboot();
  expect(await host.check(resource)).toEqual(['reboot for updated packages']);

  // A stub for the time of the next boot. The running kernel stays the same.
  await host.sh(sh`rm -r /run/konverge; echo "btime $(date +%s)" >/run/stat; mount --bind /run/stat /proc/stat`);
  expect([await host.check(resource), await host.finalFaults(resource)]).toEqual([[], []]);
});
