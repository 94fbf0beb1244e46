import { z } from 'zod';
import { chronySettings } from '../../roles/chrony/index.ts';
import { extensible } from './extensible.ts';

const defaultPool = 'pool.ntp.org';
const { servers, pools } = chronySettings.shape;

/** Loose, so that it keeps the keys that a project adds with `extend`. */
const withDefaults: z.ZodType<z.output<typeof chronySettings>, z.input<typeof chronySettings>> = chronySettings.loose();

/** The role's settings, with a public pool if the operator names no source. */
export const chrony = extensible(
  z.strictObject({
    ...chronySettings.shape,
    servers: servers.unwrap().optional().describe('NTP servers'),
    pools: pools.unwrap().optional().describe(`NTP pools; default: ${defaultPool}, unless servers is set`),
  }),
  (object) =>
    object
      .transform((input): z.input<typeof chronySettings> => {
        const hasSource = input.servers !== undefined || input.pools !== undefined;
        return hasSource ? input : { ...input, pools: [defaultPool] };
      })
      .pipe(withDefaults)
      .prefault({}),
);
