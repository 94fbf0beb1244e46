import { createPrivateKey, type KeyObject, type X509Certificate } from 'node:crypto';
import { badInput, isSecret, reveal, type Secret } from '../../lib/index.ts';
import { parseCertificates } from './pem.ts';

/** A CA in PEM format, as `konverge secrets ca` writes it to the vars. */
export interface CertificateAuthority {
  /** The CA's certificate. That of an intermediate CA may be followed by those of its issuers. */
  readonly certificate: string;
  /** It is used on the controller, and never sent to a host. */
  readonly key: Secret<string>;
}

export interface Signer {
  readonly certificate: X509Certificate;
  readonly key: KeyObject;
  /** The intermediate certificates, which a server must send after its own. */
  readonly chain: string;
  /** The CA's certificate, and those of its issuers as far as they are given. */
  readonly path: readonly X509Certificate[];
}

const fix = 'create a CA with `npx konverge secrets ca --in FILE --key PATH`';

/** @throws BadInput unless it is a CA with its own RSA or EC key */
export function readAuthority(title: string, ca: CertificateAuthority): Signer {
  if (typeof ca.certificate !== 'string' || !isSecret(ca.key)) {
    throw badInput(`${title}: ca needs a string as its certificate, and a Secret as its key`, {
      fix: 'declare the var as z.strictObject({ certificate: z.string(), key: secretString() })',
    });
  }

  const all = parseCertificates(ca.certificate);
  const [certificate] = all;
  if (certificate?.ca !== true) throw badInput(`${title}: ca.certificate is not a CA's PEM certificate`, { fix });

  const key = parseKey(reveal(ca.key));
  if (key?.asymmetricKeyType !== 'ec' && key?.asymmetricKeyType !== 'rsa')
    throw badInput(`${title}: ca.key is not an RSA or EC key in PEM format without a passphrase`, { fix });
  if (!certificate.checkPrivateKey(key))
    throw badInput(`${title}: ca.key does not belong to ca.certificate`, { fix: 'set both from the same CA' });

  const intermediates = all.filter(({ subject, issuer }) => subject !== issuer);
  return { certificate, key, chain: intermediates.join(''), path: pathFrom(certificate, all) };
}

function pathFrom(certificate: X509Certificate, candidates: readonly X509Certificate[]): readonly X509Certificate[] {
  const others = candidates.filter((other) => other !== certificate);
  const issuer = others.find((other) => certificate.checkIssued(other));
  return issuer === undefined ? [certificate] : [certificate, ...pathFrom(issuer, others)];
}

function parseKey(pem: string): KeyObject | undefined {
  try {
    return createPrivateKey(pem);
  } catch {
    return undefined;
  }
}
