// The commands that use a host's private key. They need OpenSSL 1.1.1 or later, and none of them prints the key.

import { isIP } from 'node:net';
import { type Script, sh } from '../../lib/index.ts';
import { commonName } from './names.ts';

/** What a certificate permits. */
export interface Terms {
  readonly names: readonly string[];
  readonly days: number;
  /** The object ids of the extended key usages. */
  readonly usages: readonly string[];
}

/** The curve of each new key. */
export const curve = 'P-384';

/** The object ids of the extended key usages. */
export const usageIds = { serverAuth: '1.3.6.1.5.5.7.3.1', clientAuth: '1.3.6.1.5.5.7.3.2' } as const;

/** openssl exits 0 if it cannot write its output, as on a full disk. So cat writes the key, and it is read back. */
export const generateKey = (path: string): Script =>
  sh`openssl genpkey -algorithm EC -pkeyopt ${`ec_paramgen_curve:${curve}`} -pkeyopt ec_param_enc:named_curve | cat >${path} &&
  openssl pkey -in ${path} -noout`;

/** The empty passphrase keeps openssl from asking for one. */
export const printPublicKey = (key: string | Script): Script => sh`openssl pkey -in ${key} -passin pass: -pubout`;

/** Writes a self-signed certificate to `path`. It has no key usage, because older clients would then require that of a CA. */
export function writeSelfSigned(path: string, key: string, { names, days, usages }: Terms): Script {
  // A complete configuration, because the system's openssl.cnf adds the extensions of a CA. origin.ts knows their order.
  const config = [
    '[req]',
    'prompt = no',
    'distinguished_name = subject',
    'x509_extensions = extensions',
    '[subject]',
    `CN = ${commonName(names)}`,
    '[extensions]',
    'basicConstraints = critical, CA:false',
    `extendedKeyUsage = ${usages.join(', ')}`,
    'subjectKeyIdentifier = hash',
    'authorityKeyIdentifier = keyid:always',
    `subjectAltName = ${names.map((name) => `${isIP(name) ? 'IP' : 'DNS'}:${name}`).join(', ')}`,
  ];
  return sh`pem=$(printf '%s\n' ${config} | openssl req -x509 -new -sha384 -days ${days} -config /dev/stdin -key ${key}) &&
  printf '%s\n' "$pem" >${path}`;
}
