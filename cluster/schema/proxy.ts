import { X509Certificate } from 'node:crypto';
import { z } from 'zod';
import { fields } from '../../lib/index.ts';

const { baseUrl } = fields;

/** How hosts get at what they install, where not directly. */
export const proxy = z
  .strictObject({
    http: baseUrl.describe('such as http://proxy.example.internal:3128'),
    https: baseUrl.optional().describe('default: the same'),
    except: z
      .array(fields.pattern(/^[A-Za-z0-9.*:/-]+$/, 'is no name, address or network', '.example.internal'))
      .default([])
      .describe('names, .domains, addresses and networks that are asked directly; the cluster’s own always are'),
  })
  .optional()
  .describe('for packages, downloads and images; nothing of the cluster itself goes through it');

export const authorities = z
  .string()
  .superRefine((text, context) => {
    const wrong = problemOf(text);
    if (wrong !== undefined)
      context.addIssue({ code: 'custom', message: wrong, params: { fix: 'give the certificate itself, as PEM' } });
  })
  .optional()
  .describe('certificates (PEM) of authorities of your own, which mirrors, registries or the proxy are signed by');

function problemOf(text: string): string | undefined {
  if (text.includes('PRIVATE KEY')) return 'holds a private key: certificates alone are wanted';
  const found = text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  if (found.length === 0) return 'holds no certificate';
  return found.every(isCertificate) ? undefined : 'holds a certificate that cannot be read';
}

function isCertificate(pem: string): boolean {
  try {
    return new X509Certificate(pem).ca;
  } catch {
    return false;
  }
}
