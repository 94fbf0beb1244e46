// Reads certificates, on the controller and on a host.

import { X509Certificate } from 'node:crypto';
import { type Script, sh } from '../../lib/index.ts';

export const msPerDay = 86_400_000;

/** Prints the certificates of a file, and never a key that the file also holds. */
export const printCertificates = (path: string | Script): Script =>
  sh`[ ! -f ${path} ] || sed -n '/^-----BEGIN CERTIFICATE-----/,/^-----/p' ${path}`;

/** Returns the certificates in a text, or none if one of them is damaged. */
export function parseCertificates(text: string): readonly X509Certificate[] {
  const blocks = text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  try {
    return blocks.map((block) => new X509Certificate(block));
  } catch {
    return [];
  }
}

export const lifetimeInDays = ({ validFromDate, validToDate }: X509Certificate): number =>
  (validToDate.getTime() - validFromDate.getTime()) / msPerDay;

export const daysLeft = ({ validToDate }: X509Certificate, now: number): number =>
  (validToDate.getTime() - now) / msPerDay;

/** A date, unlike a number of days, is still the same when a saved plan is applied. */
export const expiryDate = ({ validToDate }: X509Certificate): string => validToDate.toISOString().slice(0, 10);
