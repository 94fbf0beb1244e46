import { expect, test } from 'vitest';
import { findCertificates } from '../../../kube/certificates/pem.ts';

const block = (label: string, separator = '\n') =>
  [`-----BEGIN ${label}-----`, 'AAAA', `-----END ${label}-----`].join(separator);
const pem = block('CERTIFICATE');

test.each([
  ['two certificates', `${pem}\n${pem}\n`, [pem, pem]],
  ['a comment and a key', `subject=CN=a-b\n${pem}\n${block('PRIVATE KEY')}\n`, [pem]],
  ['CRLF', `${block('CERTIFICATE', '\r\n')}\r\n`, [block('CERTIFICATE', '\r\n')]],
  ['indented lines', `  ${block('CERTIFICATE', '\n  ')}\n`, [block('CERTIFICATE', '\n  ')]],
  ['a byte order mark', `\uFEFF${pem}\n`, [pem]],
  ['files that were joined without a newline', `${pem}${pem}`, [pem, pem]],
  ['a truncated certificate before a whole one', `-----BEGIN CERTIFICATE-----\nAA\n${pem}\n`, [pem]],
  ['a signing request', block('CERTIFICATE REQUEST'), []],
])('finds the certificates in a text with %s', (_, text, certificates) => {
  expect(findCertificates(text)).toEqual(certificates);
});
