// Tells the certificates that `certificate` has made from those of others.

import type { X509Certificate } from 'node:crypto';
import { file, type Probe, sh, takeover } from '../../lib/index.ts';
import { commonName, namesOf } from './names.ts';

/** The last number of the object id of each extension, below 2.5.29. */
const extension = { subjectKeyId: 14, keyUsage: 15, names: 17, constraints: 19, authorityKeyId: 35, usages: 37 };
const { subjectKeyId, keyUsage, names, constraints, authorityKeyId, usages } = extension;

/** The extensions of openssl.ts and of sign.ts, in their order. Hosts have such certificates, so never remove a row. */
const ownLayouts = [
  [constraints, usages, subjectKeyId, authorityKeyId, names],
  [constraints, keyUsage, usages, names, authorityKeyId, subjectKeyId],
].map(String);

/** Node has no list of the extensions, so this finds their object ids in the DER encoding. */
const listExtensions = ({ raw }: X509Certificate): readonly number[] =>
  [...raw.toString('hex').matchAll(/0603551d(..)/g)].map(([, id = '']) => Number.parseInt(id, 16));

/** The certificate itself shows this, also after a change of the CA or a move to another host. */
export const isOwnCertificate = (certificate: X509Certificate): boolean =>
  certificate.subject === `CN=${commonName(namesOf(certificate))}` &&
  certificate.infoAccess === undefined &&
  ownLayouts.includes(String(listExtensions(certificate)));

/** Whether the file is neither empty nor a list of PEM certificates, and was never written by `certificate`. */
export function unknownContentProbe(path: string): Probe<boolean> {
  const { probe } = takeover(path, { of: [{ ...file(path, { content: '' }), kind: 'certificate' }] });
  return {
    script: sh`[ -s ${path} ] && [ -f ${path} ] || exit 0
grep -q '^-----BEGIN CERTIFICATE-----' ${path} && openssl crl2pkcs7 -nocrl -certfile ${path} >/dev/null 2>&1 && exit 0
${probe.script}`,
    parse: (out) => probe.parse(out).length > 0,
  };
}
