// Reads the fields of a certificate that Node.js has no API for. Unlike OpenSSL, and like Go, it accepts only strict DER.

/** One ASN.1 value. */
export interface Element {
  readonly tag: number;
  readonly content: Buffer;
}

export const tags = {
  boolean: 0x01,
  integer: 0x02,
  bits: 0x03,
  octets: 0x04,
  null: 0x05,
  oid: 0x06,
  utf8: 0x0c,
  sequence: 0x30,
  set: 0x31,
} as const;

const notDer = (): Error => new Error('not DER');

/** Returns the length of the content of the value at `offset`, and where that content starts. */
function readLength(bytes: Buffer, offset: number): readonly [length: number, start: number] {
  const first = bytes.readUInt8(offset + 1);
  if (first < 0x80) return [first, offset + 2];
  const size = first - 0x80;
  const length = bytes.readUIntBE(offset + 2, size);
  if (length < Math.max(0x80, 256 ** (size - 1))) throw notDer();
  return [length, offset + 2 + size];
}

/** Splits bytes into consecutive values. @throws if they are not DER */
export function readElements(bytes: Buffer): readonly Element[] {
  const elements: Element[] = [];
  for (let offset = 0; offset < bytes.length;) {
    const tag = bytes.readUInt8(offset);
    const [length, start] = readLength(bytes, offset);
    offset = start + length;
    const content = bytes.subarray(start, offset);
    if (offset > bytes.length || (tag === tags.boolean && !/^(?:00|ff)$/.test(content.toString('hex')))) throw notDer();
    elements.push({ tag, content });
  }
  return elements;
}

/** Lists the values in a SEQUENCE, a SET or an explicit tag. @throws if it is missing or is not DER */
export function childrenOf(element: Element | undefined): readonly Element[] {
  if (element === undefined) throw notDer();
  return readElements(element.content);
}

/** Returns an OBJECT IDENTIFIER with dots, or an empty string for any other value. */
export function readOid(element: Element | undefined): string {
  if (element?.tag !== tags.oid) return '';
  const arcs: number[] = [];
  let arc = 0;
  for (const byte of element.content) {
    arc = arc * 128 + (byte % 128);
    if (byte >= 128) continue;
    arcs.push(arc);
    arc = 0;
  }
  const [first = 0, ...rest] = arcs;
  const top = Math.min(2, Math.floor(first / 40));
  return [top, first - 40 * top, ...rest].join('.');
}

export interface Extension {
  readonly oid: string;
  readonly critical: boolean;
  readonly value: Buffer;
}

/** The fields of a certificate: RFC 5280, 4.1. */
export interface CertificateFields {
  readonly serial: Buffer;
  /** The algorithm inside the signed part, and its repetition before the signature. */
  readonly signatureAlgorithms: readonly [inner: Element | undefined, outer: Element | undefined];
  /** The values of the attributes of the issuer and the subject. */
  readonly nameValues: readonly Element[];
  readonly times: readonly Element[];
  readonly key: { readonly algorithm: string; readonly parameters: Element | undefined; readonly bits: Buffer };
  readonly extensions: readonly Extension[];
}

const [versionTag, extensionsTag] = [0xa0, 0xa3];

/** @throws if the bytes are not one certificate in DER */
export function readCertificateFields(der: Buffer): CertificateFields {
  const [certificate, ...trailing] = readElements(der);
  const [signed, outer] = childrenOf(certificate);
  const [serial, inner, issuer, validity, subject, keyInfo, ...optional] = childrenOf(signed).filter(
    ({ tag }) => tag !== versionTag,
  );
  const [keyAlgorithm, key] = childrenOf(keyInfo);
  const [algorithm, parameters] = childrenOf(keyAlgorithm);
  if (serial === undefined || key === undefined || trailing.length > 0) throw notDer();
  const attributes = [issuer, subject].flatMap(childrenOf).flatMap(childrenOf);
  const extensions = optional
    .filter(({ tag }) => tag === extensionsTag)
    .flatMap(childrenOf)
    .flatMap(childrenOf);
  return {
    serial: serial.content,
    signatureAlgorithms: [inner, outer],
    nameValues: attributes.flatMap((attribute) => childrenOf(attribute).slice(1)),
    times: childrenOf(validity),
    // The first byte of a BIT STRING counts its unused bits.
    key: { algorithm: readOid(algorithm), parameters, bits: key.content.subarray(1) },
    extensions: extensions.map(readExtension),
  };
}

function readExtension(extension: Element): Extension {
  const [oid, ...rest] = childrenOf(extension);
  const value = rest.at(-1);
  if (value?.tag !== tags.octets) throw notDer();
  return { oid: readOid(oid), critical: rest.length > 1 && rest[0]?.content[0] !== 0, value: value.content };
}

export const extensionIds = {
  subjectKeyIdentifier: '2.5.29.14',
  keyUsage: '2.5.29.15',
  subjectAltName: '2.5.29.17',
  basicConstraints: '2.5.29.19',
  nameConstraints: '2.5.29.30',
  crlDistributionPoints: '2.5.29.31',
  certificatePolicies: '2.5.29.32',
  policyMappings: '2.5.29.33',
  authorityKeyIdentifier: '2.5.29.35',
  policyConstraints: '2.5.29.36',
  extendedKeyUsage: '2.5.29.37',
  inhibitAnyPolicy: '2.5.29.54',
  authorityInfoAccess: '1.3.6.1.5.5.7.1.1',
} as const;

export type ExtensionName = keyof typeof extensionIds;

export const findExtension = ({ extensions }: CertificateFields, name: ExtensionName): Extension | undefined =>
  extensions.find(({ oid }) => oid === extensionIds[name]);

/** Lists the items of an extension whose value is a SEQUENCE. @throws if it is not DER */
export function listItems(fields: CertificateFields, name: ExtensionName): readonly Element[] {
  const extension = findExtension(fields, name);
  return extension === undefined ? [] : childrenOf(readElements(extension.value)[0]);
}

const [attributesTag, extensionRequestId] = [0xa0, '1.2.840.113549.1.9.14'];

/** Lists the subject alternative names in all attributes of a certificate request: RFC 2986, 4.1. @throws if it is not DER */
export function readRequestedAltNames(der: Buffer): readonly Element[] {
  const [info] = childrenOf(readElements(der)[0]);
  const attributes = childrenOf(info)
    .filter(({ tag }) => tag === attributesTag)
    .flatMap(childrenOf)
    .map(childrenOf);
  const extensions = attributes
    .flatMap(([oid, values]) => (readOid(oid) === extensionRequestId ? childrenOf(values) : []))
    .flatMap(childrenOf)
    .map(readExtension);
  return extensions.flatMap(({ oid, value }) =>
    oid === extensionIds.subjectAltName ? readElements(value).flatMap(childrenOf) : [],
  );
}

/** Returns an INTEGER that is not negative. */
export const readUnsigned = (element: Element | undefined): bigint | undefined =>
  element?.tag === tags.integer ? BigInt(`0x0${element.content.toString('hex')}`) : undefined;
