// CAs that OpenSSL accepts, with one unusual property each. They are encoded here, because openssl issues few of them.

import { createCipheriv, createHash, createPublicKey, generateKeyPairSync, type KeyObject, sign } from 'node:crypto';
import { childrenOf, readElements } from '../../../kube/certificates/der.ts';

function der(tag: number, ...parts: readonly Buffer[]): Buffer {
  const { length } = Buffer.concat(parts);
  const size = length < 128 ? [length] : length < 256 ? [0x81, length] : [0x82, length >> 8, length & 255];
  return Buffer.concat([Buffer.from([tag, ...size]), ...parts]);
}

const hex = (text: string): Buffer => Buffer.from(text, 'hex');
const sequence = (...parts: readonly Buffer[]): Buffer => der(0x30, ...parts);
const text = (tag: number, value: string): Buffer => der(tag, Buffer.from(value, 'latin1'));

function oid(dotted: string): Buffer {
  const [top = 0, second = 0, ...rest] = dotted.split('.').map(Number);
  const digits = (arc: number): number[] => (arc < 128 ? [arc] : [...digits(arc >> 7), arc & 127]);
  const encode = (arc: number) => digits(arc).map((digit, i, all) => (i < all.length - 1 ? digit | 128 : digit));
  return der(6, Buffer.from([40 * top + second, ...rest].flatMap(encode)));
}

const extension = (id: string, value: Buffer, critical = ''): Buffer =>
  sequence(oid(id), hex(critical && `0101${critical}`), der(4, value));
const critical = (id: string, value: Buffer): Buffer => extension(id, value, 'ff');
const name = (value: Buffer): Buffer => sequence(der(0x31, sequence(oid('2.5.4.3'), value)));

export const pem = (label: string, bytes: Buffer): string =>
  `-----BEGIN ${label}-----\n${bytes.toString('base64').replaceAll(/.{1,64}/g, '$&\n')}-----END ${label}-----\n`;

const curve = (namedCurve: string, paramEncoding: 'named' | 'explicit' = 'named'): KeyObject =>
  generateKeyPairSync('ec', { namedCurve, paramEncoding }).privateKey;
const spkiOf = (key: KeyObject): Buffer => createPublicKey(key).export({ type: 'spki', format: 'der' });

const [ownKey, rootKey, explicitKey] = [curve('P-256'), curve('P-256'), curve('P-256', 'explicit')];
const rsaKey = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey;

interface Fields {
  readonly key: KeyObject;
  readonly spki?: Buffer;
  readonly serial?: string;
  readonly subject?: Buffer;
  readonly notAfter?: Buffer;
  readonly hash?: 'sha1' | 'sha224' | 'sha256';
  readonly isCa?: Buffer;
  readonly extensions?: readonly Buffer[];
  readonly change?: (certificate: Buffer) => Buffer;
}

const ecdsaWith = { sha1: '1.2.840.10045.4.1', sha224: '1.2.840.10045.4.3.1', sha256: '1.2.840.10045.4.3.2' };

function issue(own: Fields & { subject: Buffer }, issuer: Fields & { subject: Buffer }): string {
  const { serial = '05', hash = 'sha256', extensions = [], change = (bytes) => bytes } = own;
  const isEdwards = issuer.key.asymmetricKeyType === 'ed448';
  const algorithm = sequence(oid(isEdwards ? '1.3.101.113' : ecdsaWith[hash]));
  const signed = sequence(
    hex('a003020102'),
    der(2, hex(serial)),
    algorithm,
    name(issuer.subject),
    sequence(text(0x17, '200101000000Z'), own.notAfter ?? text(0x18, '20990101000000Z')),
    name(own.subject),
    own.spki ?? spkiOf(own.key),
    der(0xa3, sequence(own.isCa ?? critical('2.5.29.19', hex('30030101ff')), ...extensions)),
  );
  const signature = der(3, hex('00'), sign(isEdwards ? null : hash, signed, issuer.key));
  return pem('CERTIFICATE', change(sequence(signed, algorithm, signature)));
}

export interface Supplied {
  readonly certificate: string;
  readonly key: string;
}

/** Returns an intermediate CA, followed by its root. */
export function supply(ownFields: Partial<Fields> = {}, rootFields: Partial<Fields> = {}): Supplied {
  const own = { key: ownKey, subject: text(0x0c, 'cluster'), ...ownFields };
  const root = { key: rootKey, subject: text(0x0c, 'root'), ...rootFields };
  return {
    certificate: issue(own, root) + issue(root, root),
    key: own.key.export({ type: 'pkcs8', format: 'pem' }),
  };
}

const having = (...extensions: readonly Buffer[]): Partial<Fields> => ({ extensions });
const withKey = (key: string | Buffer, fields: Partial<Fields> = {}): Supplied => ({
  ...supply(fields),
  key: String(key),
});

const publicBits = (key: KeyObject): Buffer => childrenOf(readElements(spkiOf(key))[0])[1]?.content ?? hex('');
const point = publicBits(ownKey).subarray(2);
const compressed = sequence(
  sequence(oid('1.2.840.10045.2.1'), oid('1.2.840.10045.3.1.7')),
  der(3, Buffer.from([0, 2 + (point.readUInt8(63) % 2)]), point.subarray(0, 32)),
);
const rsaWithoutNull = sequence(sequence(oid('1.2.840.113549.1.1.1')), der(3, publicBits(rsaKey)));

/** A public key of 8200 bits, whose private key is unknown. */
export const hugeRsaKey = sequence(
  sequence(oid('1.2.840.113549.1.1.1'), hex('0500')),
  der(3, hex('00'), sequence(der(2, hex(`00${'ff'.repeat(1025)}`)), hex('0203010001'))),
);

const unknown = '1.3.6.1.4.1.32473.1';
const policy = sequence(oid(unknown));
const altName = (value: Buffer): Partial<Fields> => having(extension('2.5.29.17', sequence(value)));
const crl = (where: Buffer): Partial<Fields> => having(extension('2.5.29.31', sequence(sequence(der(0xa0, where)))));
const ocsp = sequence(sequence(oid('1.3.6.1.5.5.7.48.1'), text(0x86, 'http://ocsp.test')));
const longLength = (bytes: Buffer): Buffer => Buffer.concat([hex('308300'), bytes.subarray(2)]);
const pkcs8 = ownKey.export({ type: 'pkcs8', format: 'der' });
const emptyPassphrase = { format: 'pem', cipher: 'aes-128-cbc', passphrase: '' } as const;

/** Node 26 refuses to export this form. Its cipher key is the MD5 of the passphrase and the first 8 bytes of the IV. */
function sec1WithEmptyPassphrase(key: KeyObject): string {
  const iv = Buffer.alloc(16, 1);
  const cipher = createCipheriv('aes-128-cbc', createHash('md5').update(iv.subarray(0, 8)).digest(), iv);
  const bytes = Buffer.concat([cipher.update(key.export({ type: 'sec1', format: 'der' })), cipher.final()]);
  const headers = `Proc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,${iv.toString('hex')}\n`;
  return pem('EC PRIVATE KEY', bytes).replace('\n', `\n${headers}\n`);
}

export type Verdict = 'error' | 'note' | 'none';

/** Each case has its verdict for Kubernetes 1.34, and for 1.30 if that differs. */
export const unusualAuthorities: readonly [string, Supplied, Verdict, Verdict?][] = [
  ['an ordinary CA', supply(), 'none'],
  ['the serial number 0', supply({ serial: '00' }), 'none'],
  ['a serial number of 30 bytes', supply({ serial: `00${'ff'.repeat(29)}` }), 'none'],
  ['a negative serial number', supply({ serial: 'fb' }), 'error', 'note'],
  ['a root with a negative serial number', supply({}, { serial: '80aa' }), 'error', 'note'],
  ['explicit curve parameters', supply({ key: explicitKey }), 'error'],
  ['a root with explicit curve parameters', supply({}, { key: explicitKey }), 'error'],
  ['a root with a Brainpool key', supply({}, { key: curve('brainpoolP256r1') }), 'error'],
  ['a root with a secp256k1 key', supply({}, { key: curve('secp256k1') }), 'error'],
  ['a root with a P-224 key', supply({}, { key: curve('P-224') }), 'none'],
  ['a root with an Ed448 key', supply({}, { key: generateKeyPairSync('ed448').privateKey }), 'note'],
  ['a compressed public key', supply({ spki: compressed }), 'error'],
  ['an RSA key', supply({ key: rsaKey }), 'none'],
  ['an RSA key without NULL parameters', supply({ key: rsaKey, spki: rsaWithoutNull }), 'error'],
  ['a SHA-1 signature', supply({ hash: 'sha1' }), 'note'],
  ['a SHA-224 signature', supply({ hash: 'sha224' }), 'note'],
  ['a root that signed itself with SHA-1', supply({}, { hash: 'sha1' }), 'none'],
  ['an unknown extension', supply(having(extension(unknown, hex('0500')))), 'none'],
  ['an extension twice', supply(having(...[1, 2].map(() => extension(unknown, hex('0500'))))), 'error'],
  ['an unknown critical extension', supply(having(critical(unknown, hex('0500')))), 'error'],
  ['a critical nsCertType', supply(having(critical('2.16.840.1.113730.1.1', hex('03020204')))), 'error'],
  ['a root with an unknown critical extension', supply({}, having(critical(unknown, hex('0500')))), 'note'],
  ['a critical subjectKeyIdentifier', supply(having(critical('2.5.29.14', hex('0401aa')))), 'error', 'note'],
  ['a critical authorityKeyIdentifier', supply(having(critical('2.5.29.35', hex('30038001aa')))), 'error', 'note'],
  ['a critical authorityInfoAccess', supply(having(critical('1.3.6.1.5.5.7.1.1', ocsp))), 'error', 'note'],
  ['critical policies', supply(having(critical('2.5.29.32', sequence(policy)))), 'none'],
  ['a policy twice', supply(having(extension('2.5.29.32', sequence(policy, policy)))), 'error', 'note'],
  ['a critical inhibitAnyPolicy', supply(having(critical('2.5.29.54', hex('020100')))), 'none', 'note'],
  ['critical policyConstraints', supply(having(critical('2.5.29.36', hex('3003800100')))), 'none', 'note'],
  ['a DNS name', supply(altName(text(0x82, 'ca.test'))), 'none'],
  ['an email address that is not ASCII', supply(altName(text(0x81, 'grün@ca.test'))), 'error'],
  ['a URI with a space in its host', supply(altName(text(0x86, 'http://my ca.test/'))), 'error'],
  ['a URI with a space in its path', supply(altName(text(0x86, 'ldap:///CN=My CA'))), 'none'],
  ['an IP address with a mask', supply(altName(der(0x87, hex('0a000000ff000000')))), 'error'],
  [
    'a critical directory name',
    supply(having(critical('2.5.29.17', sequence(der(0xa4, name(text(12, 'a'))))))),
    'error',
  ],
  ['a CRL at a URL', supply(crl(der(0xa0, text(0x86, 'http://crl.test/')))), 'none'],
  ['a CRL with a relative name', supply(crl(der(0xa1, sequence(oid('2.5.4.3'), text(0x0c, 'crl'))))), 'error'],
  ['& and * in a PrintableString', supply({ subject: text(0x13, 'R&D *') }), 'none'],
  ['_ in a PrintableString', supply({ subject: text(0x13, 'k8s_ca') }), 'error'],
  ['a root with @ in a PrintableString', supply({}, { subject: text(0x13, 'ca@corp') }), 'error'],
  ['a T61String', supply({ subject: text(0x14, 'grün') }), 'none'],
  ['a BMPString', supply({ subject: der(0x1e, hex('00630061')) }), 'none'],
  ['a UniversalString', supply({ subject: der(0x1c, hex('00000063')) }), 'error'],
  ['fractions of a second', supply({ notAfter: text(0x18, '20990101000000.5Z') }), 'error'],
  ['TRUE encoded as 1', supply({ isCa: critical('2.5.29.19', hex('3003010101')) }), 'error'],
  ['a length with a leading zero', supply({ change: longLength }), 'error'],
  ['data after the certificate', supply({ change: (bytes) => Buffer.concat([bytes, hex('3000')]) }), 'error'],
  ['a key in SEC 1', withKey(ownKey.export({ type: 'sec1', format: 'pem' })), 'none'],
  ['a key in PKCS #1', withKey(rsaKey.export({ type: 'pkcs1', format: 'pem' }), { key: rsaKey }), 'none'],
  ['a key after its parameters', withKey(pem('EC PARAMETERS', oid('1.2.840.10045.3.1.7')) + supply().key), 'none'],
  ['a key with CRLF and a comment', withKey(`Bag Attributes\n${supply().key}`.replaceAll('\n', '\r\n')), 'none'],
  ['a key with a byte order mark', withKey(`\uFEFF${supply().key}`), 'error'],
  ['a key with the label of another format', withKey(pem('EC PRIVATE KEY', pkcs8)), 'error'],
  ['a key with an empty passphrase', withKey(ownKey.export({ type: 'pkcs8', ...emptyPassphrase })), 'error'],
  ['a SEC 1 key with an empty passphrase', withKey(sec1WithEmptyPassphrase(ownKey)), 'error'],
  [
    'explicit curve parameters only in the key',
    withKey(explicitKey.export({ type: 'sec1', format: 'pem' }), {
      spki: sequence(sequence(oid('1.2.840.10045.2.1'), oid('1.2.840.10045.3.1.7')), der(3, publicBits(explicitKey))),
    }),
    'error',
  ],
];
