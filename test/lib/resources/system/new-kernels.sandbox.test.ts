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
