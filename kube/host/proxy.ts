import { z } from 'zod';
import { fields } from '../../lib/index.ts';

/** Needs no quoting in a unit file, .curlrc or apt.conf. */
export const proxyException = fields.pattern(
  /^[\w.*:/[\]-]+$/,
  'is not a valid name, address or network',
  '.example.internal',
);

export const proxySchema = z.strictObject({
  http: fields.baseUrl,
  https: fields.baseUrl,
  except: z.array(proxyException).describe('host names, .domains, addresses and networks that bypass the proxy'),
});

export type Proxy = z.output<typeof proxySchema>;
