import { z } from 'zod';

/**
 * Text that `problem` finds nothing wrong with. Who writes another is shown the example, or told the `mend` where there is more to
 * say; that may repeat the value, and is for nobody who must not see it.
 */
export function text(
  example: string,
  problem: (value: string) => string | undefined,
  fix: (value: string) => string | undefined = () => undefined,
) {
  return z
    .string()
    .superRefine((value, context) => {
      const message = problem(value);
      if (message === undefined) return;
      context.addIssue({ code: 'custom', message, params: { fix: fix(value), repeats: true } });
    })
    .meta({ examples: [example] });
}

/** Text of one form: what is said of any other, and how it looks. Editors complete both from the JSON Schema. */
export const pattern = (form: RegExp, wrong: string, example: string) =>
  z
    .string()
    .regex(form, wrong)
    .meta({ examples: [example] });
