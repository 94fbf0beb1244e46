import { X509Certificate } from 'node:crypto';

/** Returns what keeps the text from being a list of certificates to trust. */
export function findPemProblem(text: string, { requireCa = true } = {}): string | undefined {
  if (text.includes('PRIVATE KEY')) return 'contains a private key, but only certificates are allowed';
  const certificates = text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  if (certificates.length === 0) return 'contains no certificate';
  if (certificates.every((pem) => isUsable(pem, requireCa))) return undefined;
  return `contains a certificate that is invalid${requireCa ? ' or is not a CA' : ''}`;
}

function isUsable(pem: string, requireCa: boolean): boolean {
  try {
    return new X509Certificate(pem).ca || !requireCa;
  } catch {
    return false;
  }
}
