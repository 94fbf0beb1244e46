import type { z } from 'zod';
import { defaultSeconds, defaultStandaloneSeconds, verifySettings } from '../../../roles/verify/internal.ts';

const { seconds } = verifySettings.shape;

/** A `seconds` that the user sets also applies to `npx konverge verify`; its default does not. */
export const verify = verifySettings
  .extend({
    seconds: seconds
      .unwrap()
      .optional()
      .meta({ ...seconds.meta(), default: defaultSeconds }),
  })
  .transform(
    ({ seconds: given, standaloneSeconds, ...rest }): z.output<typeof verifySettings> => ({
      seconds: given ?? defaultSeconds,
      ...rest,
      standaloneSeconds: standaloneSeconds ?? given ?? defaultStandaloneSeconds,
    }),
  )
  .prefault({});
