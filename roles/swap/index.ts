import { z } from 'zod';
import { defineRole, swapOff } from '../../lib/index.ts';

export const swapVars = z.strictObject({});

/** Disables swap, now and at boot. */
export const swap = defineRole({
  name: 'swap',
  vars: swapVars,
  async run({ ensure }) {
    await ensure(swapOff());
  },
});
