// Creates a key and a PKCS #10 request for it (RFC 2986). Node.js has no API for the request.

import { generateKeyPairSync, sign } from 'node:crypto';
import { type Secret, secret } from '../../lib/index.ts';

export interface Subject {
  readonly user: string;
  readonly groups: readonly string[];
}

/** Both values are PEM in base64, as in a kubeconfig and a CertificateSigningRequest. */
export interface SigningRequest {
  readonly key: Secret<string>;
  readonly request: string;
}

/** Encodes a DER value of less than 64 KiB. */
function der(tag: number, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  const { length } = content;
  const longForm = length < 0x100 ? [0x81, length] : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.from([tag, ...(length < 0x80 ? [length] : longForm)]), content]);
}

const tags = { integer: 0x02, bits: 0x03, oid: 0x06, utf8: 0x0c, sequence: 0x30, set: 0x31, attributes: 0xa0 };
const oids = { commonName: '550403', organization: '55040a', ecdsaWithSha256: '2a8648ce3d040302' };

const oid = (hex: string): Buffer => der(tags.oid, Buffer.from(hex, 'hex'));
const namePart = (type: string, value: string): Buffer =>
  der(tags.set, der(tags.sequence, oid(type), der(tags.utf8, Buffer.from(value))));
const toBase64 = (pem: string | Buffer): string => Buffer.from(pem).toString('base64');

/** Kubernetes takes the user from the common name, and the groups from the organizations. */
export function createSigningRequest({ user, groups }: Subject): SigningRequest {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const zero = Buffer.from([0]);
  const info = der(
    tags.sequence,
    der(tags.integer, zero),
    der(tags.sequence, ...groups.map((group) => namePart(oids.organization, group)), namePart(oids.commonName, user)),
    publicKey.export({ type: 'spki', format: 'der' }),
    der(tags.attributes),
  );
  const signature = der(tags.bits, zero, sign('sha256', info, privateKey));
  const request = der(tags.sequence, info, der(tags.sequence, oid(oids.ecdsaWithSha256)), signature);
  const body = request.toString('base64').replaceAll(/.{1,64}/g, '$&\n');
  return {
    key: secret(toBase64(privateKey.export({ type: 'pkcs8', format: 'pem' }))),
    request: toBase64(`-----BEGIN CERTIFICATE REQUEST-----\n${body}-----END CERTIFICATE REQUEST-----\n`),
  };
}
