// Creates certificates on the controller. Import it on demand, because the library is slow to load.

// The library needs this polyfill before it is loaded.
import 'reflect-metadata';
import { generateKeyPairSync, type KeyObject, randomBytes, webcrypto } from 'node:crypto';
import { isIP } from 'node:net';
import * as x509 from '@peculiar/x509';
import { secret } from '../../lib/index.ts';
import type { CertificateAuthority, Signer } from './authority.ts';
import { commonName } from './names.ts';
import { curve, type Terms } from './openssl.ts';
import { msPerDay } from './pem.ts';

const caDays = 3650;
/** A certificate is valid from an hour ago, for clients whose clock is behind. */
const backdateMs = 3_600_000;

const hashOfCurve = new Map<string | undefined, string>([
  ['P-384', 'SHA-384'],
  ['P-521', 'SHA-512'],
]);

const { digitalSignature, keyEncipherment, keyCertSign, cRLSign } = x509.KeyUsageFlags;

/** Creates a CA that can sign certificates, but no further CAs. */
export async function createAuthority(name: string): Promise<CertificateAuthority> {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: curve });
  // Clients find a CA by its name, so two CAs should not share one.
  const subject = new x509.Name([{ CN: [`${name.slice(0, 40)} CA ${randomBytes(4).toString('hex')}`] }]);

  const certificate = await sign({ subject, publicKey }, { issuer: subject, key: privateKey }, caDays, [
    new x509.BasicConstraintsExtension(true, 0, true),
    new x509.KeyUsagesExtension(keyCertSign | cRLSign, true),
  ]);
  return { certificate, key: secret(privateKey.export({ type: 'pkcs8', format: 'pem' })) };
}

/** Returns the certificate for a host's public key, in PEM format. */
export async function signCertificate(publicKey: KeyObject, terms: Terms, signer: Signer): Promise<string> {
  const ca = new x509.X509Certificate(signer.certificate.toString());
  const caKeyId = ca.getExtension(x509.SubjectKeyIdentifierExtension)?.keyId;
  const subject = new x509.Name([{ CN: [commonName(terms.names)] }]);
  const isRsa = publicKey.asymmetricKeyType === 'rsa';

  // origin.ts knows the order of these extensions.
  return sign({ subject, publicKey }, { issuer: ca.subjectName, key: signer.key }, terms.days, [
    new x509.BasicConstraintsExtension(false, undefined, true),
    isRsa
      ? new x509.KeyUsagesExtension(digitalSignature | keyEncipherment, true)
      : new x509.KeyUsagesExtension(digitalSignature, true),
    new x509.ExtendedKeyUsageExtension([...terms.usages]),
    new x509.SubjectAlternativeNameExtension(terms.names.map((value) => ({ type: isIP(value) ? 'ip' : 'dns', value }))),
    caKeyId === undefined
      ? await x509.AuthorityKeyIdentifierExtension.create(ca.publicKey)
      : new x509.AuthorityKeyIdentifierExtension(caKeyId),
  ]);
}

async function sign(
  holder: { readonly subject: x509.Name; readonly publicKey: KeyObject },
  { issuer, key }: { readonly issuer: x509.Name; readonly key: KeyObject },
  days: number,
  extensions: readonly x509.Extension[],
): Promise<string> {
  const publicKey = new x509.PublicKey(holder.publicKey.export({ type: 'spki', format: 'pem' }));
  const jwk = key.export({ format: 'jwk' });
  const hash = hashOfCurve.get(jwk.crv) ?? 'SHA-256';
  const algorithm = { name: jwk.kty === 'EC' ? 'ECDSA' : 'RSASSA-PKCS1-v1_5', namedCurve: jwk.crv, hash };
  const start = Date.now() - backdateMs;

  const certificate = await x509.X509CertificateGenerator.create({
    subject: holder.subject,
    issuer,
    publicKey,
    signingKey: await webcrypto.subtle.importKey('jwk', jwk, algorithm, false, ['sign']),
    signingAlgorithm: algorithm,
    notBefore: new Date(start),
    notAfter: new Date(start + days * msPerDay),
    extensions: [...extensions, await x509.SubjectKeyIdentifierExtension.create(publicKey)],
  });
  return `${certificate.toString('pem')}\n`;
}
