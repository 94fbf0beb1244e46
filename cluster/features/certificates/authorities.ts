// Validates the CAs that the operator supplies.

import type { X509Certificate } from 'node:crypto';
import { createPrivateKey } from 'node:crypto';
import type { Authority } from '../../../kube/certificates/authorities.ts';
import { authorityNames, splitCertificates } from '../../../kube/certificates/authorities.ts';
import { parseCertificate } from '../../../kube/etcd/external/certificate.ts';
import { defaultCertificateDays } from '../../../kube/kubeadm/settings.ts';
import type { Problem } from '../../../lib/index.ts';
import { reveal } from '../../../lib/index.ts';
import { formatCount } from '../../../lib/internal.ts';
import { at, attempt, error, note } from '../../core/problems.ts';
import type { ClusterVars } from '../../vars.ts';

const reissue = 'have your CA issue it again';
const tlsUsages = ['1.3.6.1.5.5.7.3.1', '1.3.6.1.5.5.7.3.2'];

// Node.js has no API for these two extensions, so they are found by their DER encoding (RFC 5280, 4.2.1.9 and 4.2.1.10).
const pathLength = ({ raw }: X509Certificate): number =>
  Number.parseInt(/0603551d13(?:0101ff)?040830060101ff0201(..)/.exec(raw.toString('hex'))?.[1] ?? 'ff', 16);
const hasNameConstraints = ({ raw }: X509Certificate): boolean => raw.includes(Buffer.from('0603551d1e', 'hex'));

/** Checks the certificate at `depth` in a chain that starts with the supplied CA. */
function checkLink(
  certificate: X509Certificate,
  depth: number,
  chain: readonly X509Certificate[],
): Problem | undefined {
  const name = `certificate ${depth + 1} (${certificate.subject.replaceAll('\n', ', ')})`;
  const issuer = chain[depth + 1];
  const usages = certificate.toLegacyObject().ext_key_usage ?? tlsUsages;
  if (!certificate.ca) return error(`${name} is not a CA`, `${reissue}, with CA:TRUE and the key usage keyCertSign`);
  if (issuer !== undefined && !(certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey)))
    return error(`${name} was not issued by the next one`, 'list the CA first, and then each issuer up to the root');
  if (pathLength(certificate) < depth)
    return error(
      `the path length of ${name} does not allow the CAs below it`,
      'use an issuer that is closer to the root',
    );
  if (!tlsUsages.every((usage) => usages.includes(usage)))
    return error(`the extended key usage of ${name} lacks serverAuth or clientAuth`, `${reissue}, with both`);
  if (hasNameConstraints(certificate))
    return error(
      `${name} has name constraints, but kubeadm certifies names such as kubernetes and localhost`,
      `${reissue}, without them`,
    );
  if (Date.parse(certificate.validFrom) > Date.now() || Date.parse(certificate.validTo) < Date.now())
    return error(`${name} is valid only from ${certificate.validFrom} to ${certificate.validTo}`, reissue);
  return undefined;
}

function checkKey({ key: text }: Authority, certificate: X509Certificate): Problem | undefined {
  const key = attempt(() => createPrivateKey({ key: reveal(text), passphrase: '' }));
  if (key === undefined) return error('is not an unencrypted PEM private key', 'convert it with `openssl pkey`');
  const { modulusLength = 0, namedCurve = '' } = key.asymmetricKeyDetails ?? {};
  const isSupported =
    key.asymmetricKeyType === 'rsa' ? modulusLength >= 2048 : /^(?:prime256v1|secp(?:384|521)r1)$/.test(namedCurve);
  if (!isSupported)
    return error(
      'is too weak, or of a type that kubeadm cannot use',
      'use RSA with 2048 bits or more, or ECDSA with P-256',
    );
  return certificate.checkPrivateKey(key)
    ? undefined
    : error('does not belong to the first certificate', "give that CA's key");
}

function checkAuthority(authority: Authority, validityDays: number): readonly Problem[] {
  const chain = splitCertificates(authority.certificate).flatMap((pem) => parseCertificate(pem) ?? []);
  const [own] = chain;
  if (own === undefined || chain.length !== authority.certificate.split('-----BEGIN').length - 1)
    return at(
      ['certificate'],
      error(
        'must contain PEM certificates, and nothing else',
        'convert each with `openssl x509`, and write !file PATH',
      ),
    );
  const days = Math.floor((Math.min(...chain.map(({ validTo }) => Date.parse(validTo))) - Date.now()) / 86_400_000);
  const expiry = note(
    `expires in ${formatCount(days, 'day')}, before the certificates that it issues`,
    'supply a new CA, and run npx konverge rotate-ca',
  );
  return [
    ...at(['certificate'], chain.map(checkLink).find(Boolean) ?? (days < validityDays && expiry)),
    ...at(['key'], checkKey(authority, own)),
  ];
}

export function checkAuthorities({ certificates }: ClusterVars): readonly Problem[] {
  const { authorities, validityDays = defaultCertificateDays } = certificates;
  const supplied = authorityNames.flatMap((name) => {
    const authority = authorities?.[name];
    return authority === undefined ? [] : { name, authority, own: parseCertificate(authority.certificate) };
  });
  return supplied.flatMap(({ name, authority, own }) => {
    const chain = splitCertificates(authority.certificate).flatMap((pem) => parseCertificate(pem) ?? []);
    const related = supplied.find(
      (other) =>
        other.own !== own &&
        chain.some(
          (link) => other.own && (link.publicKey.equals(other.own.publicKey) || link.verify(other.own.publicKey)),
        ),
    );
    const shared =
      related &&
      error(
        `is the CA ${related.name}, or was issued by it, so its clients would be trusted there`,
        'give each purpose a separate intermediate CA',
      );
    return at(['certificates', 'authorities', name], shared ?? checkAuthority(authority, validityDays));
  });
}
