import { z } from 'zod';
import { fields } from '../../lib/index.ts';

const proxy = z.strictObject({
  http: fields.baseUrl,
  https: fields.baseUrl,
  except: z.array(z.string()).describe('names, .domains, addresses and networks that are asked directly'),
});

export type Proxy = z.output<typeof proxy>;

export const proxyAndCaVars = z.strictObject({
  proxy: proxy.optional().describe('for packages and downloads; containerd has its own'),
  authorities: z
    .string()
    .optional()
    .describe('certificates (PEM) that the host trusts beside those of its distribution'),
});
