import { z } from 'zod';
import { fields } from '../../lib/index.ts';

export const chronySettings = z
  .strictObject({
    servers: z.array(fields.addressOrName).default([]).describe('single time servers; at least one server or pool'),
    pools: z.array(fields.addressOrName).default([]).describe('names that stand for several time servers'),
    allow: z
      .array(fields.network)
      .default([])
      .describe('networks that may ask this host for the time; it then goes on serving when its own servers are gone'),
    waitForSync: fields.seconds
      .optional()
      .describe('wait so many seconds at most until the clock follows a server; default: do not wait'),
  })
  .refine(({ servers, pools }) => servers.length + pools.length > 0, {
    error: 'names no time server',
    params: { fix: 'give servers or pools: clocks that drift apart break tokens and certificates' },
  });

export const chronyVars = chronySettings.safeExtend({
  timezone: fields.timezone.optional().describe('such as Asia/Shanghai; default: as it is'),
});
