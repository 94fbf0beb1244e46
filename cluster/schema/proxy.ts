import { z } from 'zod';
import { proxyException } from '../../kube/host/proxy.ts';
import { fields } from '../../lib/index.ts';
import { findPemProblem } from './pem.ts';
import { encryptable } from './url.ts';

const baseUrl = encryptable(fields.baseUrl);

export const proxy = z
  .strictObject({
    http: baseUrl.describe(
      'proxy URL for HTTP, such as http://proxy.example.internal:3128; may contain USER:PASSWORD@',
    ),
    https: baseUrl.optional().describe('proxy URL for HTTPS; default: the value of http'),
    except: z
      .array(proxyException)
      .default([])
      .describe('names, .domains, addresses and networks that bypass the proxy, in addition to those of the cluster'),
  })
  .optional()
  .describe('HTTP proxy for packages, downloads and images; cluster traffic bypasses it');

export const trustedCAs = z
  .string()
  .superRefine((text, context) => {
    const problem = findPemProblem(text);
    if (problem !== undefined)
      context.addIssue({ code: 'custom', message: problem, params: { fix: 'paste the CA certificate in PEM format' } });
  })
  .optional()
  .describe('additional trusted CA certificates (PEM) for mirrors, registries and the proxy');
