// The flags of the control plane that take several values only if they are given several times.

import { z } from 'zod';
import { fields } from '../../lib/index.ts';

export const issuerFlag = 'service-account-issuer';

/** Every other flag takes its values in one argument, with commas between them. */
export const repeatableFlags: readonly string[] = [issuerFlag, 'oidc-required-claim', 'tls-sni-cert-key'];

/** Programs read each flag of the vars as a string, so the values are joined by a character that no argument can contain. */
const separator = '\0';

export const splitFlagValues = (text: string): readonly string[] => text.split(separator);

/** Like `fields.flags`, but a repeatable flag may be a list. */
export const controlPlaneFlags = z
  .record(fields.flags().unwrap().keyType, z.union([z.string(), z.array(z.string()).min(1)]))
  .default({})
  .transform((flags, context): Record<string, string> => {
    const entries = Object.entries(flags);
    for (const [name, value] of entries) {
      if (!Array.isArray(value) || repeatableFlags.includes(name)) continue;
      const message = `is a list, which only ${repeatableFlags.join(', ')} can be`;
      const fix = 'write one string, with commas between the values if the flag takes several';
      context.addIssue({ code: 'custom', path: [name], message, params: { fix } });
    }
    return Object.fromEntries(entries.map(([name, value]) => [name, [value].flat().join(separator)]));
  });
