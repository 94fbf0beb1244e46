import type { z } from 'zod';
import { verifySettings } from '../../../roles/verify/index.ts';
import { defaultSeconds, defaultStandaloneSeconds } from '../../../roles/verify/internal.ts';
import { extensible } from '../../core/fields.ts';

const { seconds } = verifySettings.shape;

/** A `seconds` that the user sets also applies to `npx konverge verify`; its default does not. */
export const verify = extensible(
  verifySettings.extend({
    seconds: seconds
      .unwrap()
      .optional()
      .meta({ ...seconds.meta(), default: defaultSeconds }),
  }),
  (object) =>
    object.transform(
      ({ seconds: given, standaloneSeconds, ...rest }): z.output<typeof verifySettings> => ({
        seconds: given ?? defaultSeconds,
        ...rest,
        standaloneSeconds: standaloneSeconds ?? given ?? defaultStandaloneSeconds,
      }),
    ),
).prefault({});
