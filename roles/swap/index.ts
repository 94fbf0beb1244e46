import { z } from 'zod';
import { defineRole, type Probe, sh, swapOff } from '../../lib/index.ts';

const swapVars = z.strictObject({
  /** Leaves swap as it is. By default, the role turns it off. */
  keep: z.boolean().default(false).describe('leave swap as it is, for a kubelet with failSwapOn: false'),
  /** With `keep`: notes a host that has no active swap. */
  usedByPods: z.boolean().default(false).describe('with keep: report a host that has no active swap'),
});

/** Disables swap, now and at boot, unless the kubelet is configured for it. */
export const swap = defineRole({
  name: 'swap',
  vars: swapVars,
  async run({ ensure, read, note }, { keep, usedByPods }) {
    if (!keep) await ensure(swapOff());
    else if (usedByPods && !(await read(hasSwapProbe))) {
      note(
        'memorySwap.swapBehavior has no effect, because this host has no active swap; konverge does not enable swap',
      );
    }
  },
});

/** The first line of /proc/swaps is a header. */
const hasSwapProbe: Probe<boolean> = {
  script: sh`if { read -r _ && read -r _; } 2>/dev/null </proc/swaps; then echo active; fi`,
  parse: (out) => out.toString('utf8').trim() === 'active',
};
