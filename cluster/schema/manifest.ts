import { z } from 'zod';
import { fields } from '../../lib/index.ts';

/** A network plugin that konverge does not know. */
export const manifest = z
  .strictObject({
    file: z.string().min(1).optional().describe('the manifest, from the folder in which konverge is started; or url'),
    url: z.url().optional().describe('where every control plane finds it; then with sha256'),
    sha256: fields.sha256.optional(),
    ports: z
      .array(fields.portRange)
      .default([])
      .describe('what it listens on at every Node, such as 8472/udp: kept free, and open where there is a firewall'),
    timeout: fields.seconds.default(600).describe('seconds until every Node is Ready by it'),
  })
  .refine(
    ({ file, url, sha256 }) =>
      (file === undefined) !== (url === undefined) && (url === undefined || sha256 !== undefined),
    {
      error: 'names no manifest, or two',
      params: { fix: 'give file, or url with its sha256' },
    },
  );
