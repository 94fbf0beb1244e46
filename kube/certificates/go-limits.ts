// Finds what OpenSSL accepts and Kubernetes does not, by the rules of Go's crypto/x509.

import { isUtf8 } from 'node:buffer';
import {
  type CertificateFields,
  childrenOf,
  type Element,
  type ExtensionName,
  extensionIds,
  findExtension,
  listItems,
  readCertificateFields,
  readElements,
  readOid,
  readUnsigned,
  tags,
} from './der.ts';
import type { PemBlock } from './pem.ts';

export interface Defect {
  /** Completes "the certificate …" or "the key …". */
  readonly reason: string;
  /** The first Kubernetes minor version of which every release rejects it. Default: all. */
  readonly since?: string;
  /** The first Kubernetes minor version of which every release accepts it. Late patches of earlier ones do too. */
  readonly until?: string;
}

const defectIf = (isPresent: boolean, reason: string, versions?: Omit<Defect, 'reason'>): readonly Defect[] =>
  isPresent ? [{ reason, ...versions }] : [];

const hasDuplicates = (items: readonly string[]): boolean => new Set(items).size < items.length;

const [rsa, ecdsa, ed25519] = ['1.2.840.113549.1.1.1', '1.2.840.10045.2.1', '1.3.101.112'];

/** P-224, P-256, P-384 and P-521. */
const curves = ['1.3.132.0.33', '1.2.840.10045.3.1.7', '1.3.132.0.34', '1.3.132.0.35'];

const checkCurve = (parameters: Element | undefined): readonly Defect[] =>
  parameters?.tag === tags.oid
    ? defectIf(!curves.includes(readOid(parameters)), 'uses a curve other than P-256, P-384 and P-521')
    : [{ reason: 'has explicit curve parameters instead of the name of the curve' }];

/** Returns the modulus and the exponent. */
const readRsaKey = ({ key }: CertificateFields): readonly (bigint | undefined)[] =>
  key.algorithm === rsa ? childrenOf(readElements(key.bits)[0]).map(readUnsigned) : [];

function checkPublicKey(fields: CertificateFields): readonly Defect[] {
  const { algorithm, parameters, bits } = fields.key;
  const [, exponent = 0n] = readRsaKey(fields);
  if (algorithm === ecdsa)
    return [...checkCurve(parameters), ...defectIf(bits[0] !== 4, 'has a public key in compressed or hybrid form')];
  return [
    ...defectIf(algorithm === rsa && parameters?.tag !== tags.null, 'has an RSA key without its NULL parameters'),
    ...defectIf(exponent >= 2n ** 63n, 'has an RSA exponent that is too large'),
  ];
}

const isAscii = (bytes: Buffer): boolean => bytes.every((byte) => byte < 0x80);

/** By ASN.1 tag: UTF8String, NumericString, PrintableString, T61String, IA5String and BMPString. */
const stringTypes = new Map<number, (bytes: Buffer) => boolean>([
  [0x0c, isUtf8],
  [0x12, (bytes) => /^[\d ]*$/.test(bytes.toString('latin1'))],
  [0x13, (bytes) => /^[a-z\d '()+,\-./:=?*&]*$/i.test(bytes.toString('latin1'))],
  [0x14, () => true],
  [0x16, isAscii],
  [0x1e, (bytes) => bytes.length % 2 === 0],
]);

const generalizedTime = 0x18;

function checkHeader({ serial, signatureAlgorithms, nameValues, times }: CertificateFields): readonly Defect[] {
  const [inner, outer] = signatureAlgorithms.map((algorithm) => algorithm?.content.toString('hex'));
  return [
    ...defectIf(serial.readInt8() < 0, 'has a negative serial number', { since: '1.32' }),
    ...defectIf(inner !== outer, 'names two different signature algorithms'),
    ...defectIf(
      nameValues.some(({ tag, content }) => stringTypes.get(tag)?.(content) !== true),
      'has a subject or issuer with an unsupported string type, or with a character that its type does not allow',
    ),
    ...defectIf(
      times.some(({ tag, content }) => tag === generalizedTime && !/^\d{14}(?:Z|[+-]\d{4})$/.test(content.toString())),
      'has a validity time that is not given in whole seconds',
    ),
  ];
}

/** The tags of the kinds of GeneralName that Go reads. */
const [email, dns, uri, ip] = [0x81, 0x82, 0x86, 0x87];

function isValidAltName({ tag, content }: Element): boolean {
  if (tag === ip) return content.length === 4 || content.length === 16;
  if (tag === uri && /^[^/]*\/\/[^/?#]* /.test(content.toString())) return false;
  return ![email, dns, uri].includes(tag) || isAscii(content);
}

const neverCritical = ['subjectKeyIdentifier', 'authorityKeyIdentifier', 'authorityInfoAccess'] as const;

const [distributionPoint, fullName] = [0xa0, 0xa0];

function checkExtensions(fields: CertificateFields): readonly Defect[] {
  const policies = listItems(fields, 'certificatePolicies').map((policy) => readOid(childrenOf(policy)[0]));
  const crlNames = listItems(fields, 'crlDistributionPoints')
    .flatMap(childrenOf)
    .filter(({ tag }) => tag === distributionPoint)
    .flatMap(childrenOf);
  // Reading an extension shows whether it is DER.
  for (const name of ['basicConstraints', 'extendedKeyUsage'] as const) listItems(fields, name);
  return [
    ...defectIf(hasDuplicates(fields.extensions.map(({ oid }) => oid)), 'has the same extension twice'),
    ...defectIf(!listItems(fields, 'subjectAltName').every(isValidAltName), 'has a malformed subjectAltName'),
    ...defectIf(
      crlNames.some(({ tag }) => tag !== fullName),
      'has a CRL distribution point with a relative name',
    ),
    ...neverCritical.flatMap((name) =>
      defectIf(findExtension(fields, name)?.critical === true, `marks ${name} as critical`, { since: '1.32' }),
    ),
    ...defectIf(hasDuplicates(policies), 'lists the same policy twice', { since: '1.33' }),
  ];
}

function inspect(der: Buffer, check: (fields: CertificateFields) => readonly Defect[]): readonly Defect[] {
  try {
    return check(readCertificateFields(der));
  } catch {
    return [{ reason: 'is not in strict DER encoding, or is followed by other data' }];
  }
}

/** Lists the reasons why Go cannot parse a certificate. */
export const findParseDefects = (der: Buffer): readonly Defect[] =>
  inspect(der, (fields) => [checkHeader, checkPublicKey, checkExtensions].flatMap((check) => check(fields)));

const policyExtensions: readonly ExtensionName[] = ['policyMappings', 'policyConstraints', 'inhibitAnyPolicy'];

/** Lists the reasons why Go accepts no certificate that a CA has issued. */
export const findIssuerDefects = (der: Buffer): readonly Defect[] =>
  inspect(der, (fields) => {
    const known: readonly string[] = Object.values(extensionIds);
    const isCritical = (name: ExtensionName): boolean => findExtension(fields, name)?.critical === true;
    const hasReadableName = listItems(fields, 'subjectAltName').some(({ tag }) => [email, dns, uri, ip].includes(tag));
    const [, exponent = 0n] = readRsaKey(fields);
    return [
      ...fields.extensions.flatMap(({ oid, critical }) =>
        defectIf(critical && !known.includes(oid), `has the unknown critical extension ${oid}`),
      ),
      ...defectIf(isCritical('subjectAltName') && !hasReadableName, 'has a critical subjectAltName of unknown kinds'),
      ...defectIf(![rsa, ecdsa, ed25519].includes(fields.key.algorithm), 'has a key of an unsupported type'),
      ...defectIf(exponent >= 2n ** 31n, 'has an RSA exponent that is too large'),
      ...policyExtensions.flatMap((name) => defectIf(isCritical(name), `marks ${name} as critical`, { until: '1.33' })),
    ];
  });

/** RSA and ECDSA with SHA-256, SHA-384 and SHA-512, RSA-PSS and Ed25519. */
const strongSignature = /^(?:1\.2\.840\.113549\.1\.1\.1[0-3]|1\.2\.840\.10045\.4\.3\.[234]|1\.3\.101\.112)$/;

/** Lists the reasons why Go does not verify the signature on a certificate. It never verifies that of a trusted CA. */
export const findSignatureDefects = (der: Buffer): readonly Defect[] =>
  inspect(der, ({ signatureAlgorithms: [algorithm] }) =>
    defectIf(
      !strongSignature.test(readOid(childrenOf(algorithm)[0])),
      'is signed with SHA-1 or another algorithm that Go does not support',
    ),
  );

/** Lists the reasons why Go's TLS client rejects a server that sends a certificate which it can parse. */
export const findHandshakeDefects = (der: Buffer): readonly Defect[] =>
  inspect(der, (fields) => defectIf((readRsaKey(fields)[0] ?? 0n) >= 2n ** 8192n, 'has an RSA key of over 8192 bits'));

const curveTag = 0xa0;

/** The second field tells the three formats apart. */
const keyFormats = new Map<string, number>([
  ['RSA PRIVATE KEY', tags.integer],
  ['EC PRIVATE KEY', tags.octets],
  ['PRIVATE KEY', tags.sequence],
]);

/** Lists the reasons why client-go's keyutil cannot load a private key. */
export function findKeyDefects({ label, der, isEncrypted }: PemBlock): readonly Defect[] {
  if (isEncrypted) return [{ reason: 'is encrypted' }];
  try {
    const [, second, ...rest] = childrenOf(readElements(der)[0]);
    if (second === undefined || keyFormats.get(label) !== second.tag)
      return [{ reason: `is not in the format that its label ${label} requires, or in none that Go reads` }];
    if (second.tag === tags.integer) return [];
    if (second.tag === tags.octets) return checkCurve(childrenOf(rest.find(({ tag }) => tag === curveTag))[0]);
    const [algorithm, parameters] = childrenOf(second);
    if (readOid(algorithm) === ecdsa) return checkCurve(parameters);
    return defectIf(![rsa, ed25519].includes(readOid(algorithm)), 'is of an unsupported type');
  } catch {
    return [{ reason: 'is not in strict DER encoding' }];
  }
}
