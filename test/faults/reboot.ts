import { setTimeout as sleep } from 'node:timers/promises';
import { lab, on } from '../e2e/site.ts';
import { vm } from '../lab/layout.ts';

/** Afterwards the virtual machine has booted anew. */
export async function reboot(): Promise<void> {
  const bootId = (): string => on(vm.name, 'cat /proc/sys/kernel/random/boot_id');
  const before = bootId();
  on(vm.name, 'systemctl --no-block reboot');
  for (;;) {
    lab('vm', 'up');
    if (bootId() !== before) return;
    await sleep(1000);
  }
}
