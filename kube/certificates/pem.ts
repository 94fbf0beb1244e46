// Reads PEM text: `findCertificates` accepts any layout, and `readPemBlocks` only what Go's encoding/pem accepts.

import { X509Certificate } from 'node:crypto';
import { memoize } from '../../lib/internal.ts';

/** Lists each certificate from its BEGIN marker to its END marker, also if they are indented or share a line with other text. */
export const findCertificates = (text: string): readonly string[] =>
  text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];

/** Parsing is slow, and a run sees each certificate several times. @throws Error if the text has no valid certificate */
export const parseCertificate = memoize((pem: string): X509Certificate => new X509Certificate(pem));

/** Returns the first certificate, or undefined if there is none or it is damaged. */
export function parseValidCertificate(text: string): X509Certificate | undefined {
  try {
    const certificate = parseCertificate(findCertificates(text)[0] ?? '');
    // A damaged key is found only when it is read.
    return certificate.publicKey && certificate;
  } catch {
    return undefined;
  }
}

/** Returns when the first certificate expires, or undefined if there is none or it is damaged. */
export function readExpiry(text: string): Date | undefined {
  const certificate = parseValidCertificate(text);
  return certificate?.validToDate;
}

export interface PemBlock {
  readonly label: string;
  readonly der: Buffer;
  readonly isEncrypted: boolean;
}

/** Lists the blocks that Go finds: their first and last line must start in the first column, and contain nothing else. */
export function readPemBlocks(text: string): readonly PemBlock[] {
  const blocks: PemBlock[] = [];
  let open: { readonly label: string; readonly lines: string[] } | undefined;
  for (const line of text.split('\n').map((raw) => raw.trimEnd())) {
    const label = /^-----BEGIN ([A-Z\d #]+)-----$/.exec(line)?.[1];
    if (label !== undefined) open = { label, lines: [] };
    else if (open !== undefined && line === `-----END ${open.label}-----`) {
      const der = Buffer.from(open.lines.filter((data) => !data.includes(':')).join(''), 'base64');
      const isEncrypted = [open.label, ...open.lines].some((data) => /^(?:Proc-Type: 4,)?ENCRYPTED\b/.test(data));
      blocks.push({ label: open.label, der, isEncrypted });
      open = undefined;
    } else open?.lines.push(line);
  }
  return blocks;
}

export const isCertificate = ({ label }: PemBlock): boolean => label === 'CERTIFICATE';

export const isPrivateKey = ({ label }: PemBlock): boolean => label.endsWith('PRIVATE KEY');

/** The identifier signedData, with which a PKCS #7 file starts. */
const signedData = Buffer.from('06092a864886f70d010702', 'hex');

/** Returns the fix if the text is a PKCS #7 chain, which some CAs label as CERTIFICATE. */
export const suggestPkcs7Conversion = (text: string): string | undefined =>
  readPemBlocks(text).some(({ der }) => der.subarray(0, 20).includes(signedData))
    ? 'it is a PKCS #7 file: convert it with `openssl pkcs7 -print_certs -in FILE`, and write !file PATH'
    : undefined;
