import { setTimeout as sleep } from 'node:timers/promises';
import { lab, ssh } from '../e2e/site.ts';
import { vm } from '../lab/layout.ts';

/** Reboots the VM and waits until it is up again. */
export async function reboot(): Promise<void> {
  const bootId = (): string => ssh(vm.name, 'cat /proc/sys/kernel/random/boot_id');
  const before = bootId();
  ssh(vm.name, 'systemctl --no-block reboot');
  for (;;) {
    lab('vm', 'up');
    if (bootId() !== before) return;
    await sleep(1000);
  }
}
