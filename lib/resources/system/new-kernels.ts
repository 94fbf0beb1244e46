// Without unattended-upgrades, not even a kernel creates /run/reboot-required on Debian.

import { type Fault, fault } from '../../core/faults.ts';
import { type Script, sh } from '../../script/sh.ts';
import { findingsAfter } from '../findings.ts';

/** Has the time of konverge's first apt transaction in this boot. */
const firstTransaction = '/run/konverge/first-transaction';

export const recordTransaction: Script = sh`if [ ! -e ${firstTransaction} ] && ls /boot/vmlinu[xz]-* >/dev/null 2>&1; then
  mkdir -p /run/konverge && : >${firstTransaction}
fi`;

/**
 * Prints each kernel that was installed after `$booted`: as `expected PATH` if that was after `recordTransaction`, and
 * otherwise as `earlier PATH`. The time decides rather than the version, so a host that boots an older kernel reboots once.
 */
export const printNewKernels: Script = sh`[ ! -e /run/systemd/container ] || exit 0
find /boot -maxdepth 1 -type f -name 'vmlinu[xz]-*' -newerct "@$((booted + 1))" ! -newerct now | while read -r kernel; do
  if [ "$(find "$kernel" -cnewer ${firstTransaction})" ]; then echo "expected $kernel"; else echo "earlier $kernel"; fi
done`;

export const hasExpectedKernel = (findings: readonly string[]): boolean =>
  findingsAfter('expected', findings).length > 0;

/** Such a kernel may have been waiting for months, and nobody expects this run to reboot for it. */
export const listKernelFaults = (findings: readonly string[]): readonly Fault[] =>
  findingsAfter('earlier', findings).map((path) =>
    fault('reboot-new-kernel', {
      message: `${path} was installed since the boot, but no package has asked for a reboot`,
      fix: 'reboot the host, or run `touch /run/reboot-required` there and run again',
    }),
  );
