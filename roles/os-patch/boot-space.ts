import { type Probe, refused, sh } from '../../lib/index.ts';
import type { PendingUpdates } from '../../lib/internal.ts';
import { sections } from '../../lib/internal.ts';

/** In KiB: the free space in /boot, and the size of the running kernel's files there. */
interface BootSpace {
  readonly free: number;
  readonly kernel: number;
}

export const bootSpaceProbe: Probe<BootSpace> = sections(
  'boot-space',
  {
    free: sh`df -Pk /boot 2>/dev/null | awk 'NR == 2 { print $4 }'`,
    kernel: sh`du -k /boot/*"$(uname -r)"* 2>/dev/null | awk '!/kdump/ { sum += $1 } END { print sum + 0 }'`,
  },
  (output) => ({ free: Number(output('free')), kernel: Number(output('kernel')) }),
);

export const installsKernel = ({ plan }: PendingUpdates): boolean =>
  plan?.packages.some(
    ({ name, to }) => to !== undefined && /^(linux-image-|kernel(-\w+)?-core$|kernel$)/.test(name),
  ) === true;

/** The old kernel stays during the installation, and the new one is a little larger. @throws Refused */
export function assertBootSpace({ free, kernel }: BootSpace): void {
  const needed = kernel * 1.2;
  if (free >= needed) return;
  throw refused(
    `a new kernel needs about ${Math.ceil(needed / 1024)} MiB in /boot, but ${Math.floor(free / 1024)} MiB are free`,
    {
      fix: 'remove old kernels, with `apt-get autoremove --purge` or `dnf remove --oldinstallonly`',
    },
  );
}
