import { X509Certificate } from 'node:crypto';
import { findCertificates } from '../../kube/certificates/pem.ts';
import { omitUndefined } from '../../lib/internal.ts';

const writtenKeys = Symbol('writtenKeys');

/**
 * Returns `settings`, in which defaults are filled in, with a record of the keys that the operator wrote in `input`. The
 * record is not enumerable, because the parsed vars are public and are passed on to roles.
 */
export const withWrittenKeys = <T extends object>(settings: T, input: object): T =>
  Object.defineProperty(settings, writtenKeys, { value: Object.keys(omitUndefined(input)) });

/** Whether the operator wrote a key. Undefined if `settings` does not come from `withWrittenKeys`, as with a copy. */
export function isWritten<T extends object>(settings: T, key: keyof T): boolean | undefined {
  const keys: unknown = Reflect.get(settings, writtenKeys);
  return Array.isArray(keys) ? keys.includes(key) : undefined;
}

/** Returns what keeps the text from being a list of certificates to trust. */
export function findPemProblem(text: string, { requireCa = true } = {}): string | undefined {
  if (text.includes('PRIVATE KEY')) return 'contains a private key, but only certificates are allowed';
  const certificates = findCertificates(text);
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
