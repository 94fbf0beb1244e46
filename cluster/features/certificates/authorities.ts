// Validates the CAs that the operator supplies.

import type { X509Certificate } from 'node:crypto';
import { createPrivateKey } from 'node:crypto';
import type { Authority } from '../../../kube/certificates/authorities.ts';
import { authorityNames, splitCertificates } from '../../../kube/certificates/authorities.ts';
import { findExtension, listItems, readCertificateFields, readUnsigned } from '../../../kube/certificates/der.ts';
import {
  type Defect,
  findHandshakeDefects,
  findIssuerDefects,
  findKeyDefects,
  findParseDefects,
  findSignatureDefects,
} from '../../../kube/certificates/go-limits.ts';
import { isPrivateKey, readPemBlocks, suggestPkcs7Conversion } from '../../../kube/certificates/pem.ts';
import { parseCertificate } from '../../../kube/etcd/external/certificate.ts';
import { defaultCertificateDays } from '../../../kube/kubeadm/settings.ts';
import type { Problem } from '../../../lib/index.ts';
import { reveal } from '../../../lib/index.ts';
import { formatCount } from '../../../lib/internal.ts';
import { at, attempt, error, hasError, note } from '../../core/problems.ts';
import type { ClusterVars } from '../../vars.ts';
import { mayReject, reissue, reportDefect } from './loadable.ts';

const tlsUsages = ['1.3.6.1.5.5.7.3.1', '1.3.6.1.5.5.7.3.2'];

/**
 * Node's `keyUsage` is the extended key usage, and undefined without that extension. `toLegacyObject()` has it too, but
 * crashes Node 26 on a Brainpool key.
 */
const allowsTls = ({ keyUsage = tlsUsages }: Partial<X509Certificate>): boolean =>
  tlsUsages.every((usage) => keyUsage.includes(usage));

/** Whether the certificate allows `count` CAs below it. */
function allowsPathLength({ raw }: X509Certificate, count: number): boolean {
  const limit = attempt(() => readUnsigned(listItems(readCertificateFields(raw), 'basicConstraints')[1]));
  return limit === undefined || limit >= count;
}

const hasNameConstraints = ({ raw }: X509Certificate): boolean =>
  attempt(() => findExtension(readCertificateFields(raw), 'nameConstraints')) !== undefined;

/** Node.js gives undefined for an empty subject. */
const describe = ({ subject }: X509Certificate, depth: number): string =>
  `certificate ${depth + 1} (${(subject || '').replaceAll('\n', ', ')})`;

/** Checks the certificate at `depth` in a chain that starts with the supplied CA. */
function checkLink(
  certificate: X509Certificate,
  depth: number,
  chain: readonly X509Certificate[],
): Problem | undefined {
  const name = describe(certificate, depth);
  const issuer = chain[depth + 1];
  if (!certificate.ca) return error(`${name} is not a CA`, `${reissue}, with CA:TRUE and the key usage keyCertSign`);
  if (issuer !== undefined && !(certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey)))
    return error(`${name} was not issued by the next one`, 'list the CA first, and then each issuer up to the root');
  if (!allowsPathLength(certificate, depth))
    return error(
      `the path length of ${name} does not allow the CAs below it`,
      'use an issuer that is closer to the root',
    );
  if (!allowsTls(certificate))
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
  const block = readPemBlocks(reveal(text)).find(isPrivateKey);
  const [defect] =
    block === undefined ? [{ reason: 'has other characters on its BEGIN or END line' }] : findKeyDefects(block);
  if (defect !== undefined) {
    const fix = `convert it with \`openssl pkey${namedCurve === '' ? '' : ' -ec_param_enc named_curve'}\``;
    return error(`${defect.reason}, so Kubernetes cannot load it`, fix);
  }
  return certificate.checkPrivateKey(key)
    ? undefined
    : error('does not belong to the first certificate', "give that CA's key");
}

/**
 * Checks what Go needs beyond OpenSSL. The cluster trusts the supplied CA itself, so its issuers matter only if the API
 * server sends them: every client then parses them, and one that trusts only the root verifies them.
 */
function checkForKubernetes(pem: string, depth: number, isServed: boolean, version: string): readonly Problem[] {
  const [certificate, [block]] = [parseCertificate(pem), readPemBlocks(pem)];
  if (certificate === undefined || block === undefined || (depth > 0 && !isServed)) return [];
  const name = describe(certificate, depth);
  const report = (defects: readonly Defect[]) =>
    defects.flatMap((defect) => reportDefect(name, defect, version, reissue) ?? []);
  const unparsable = report(findParseDefects(block.der));
  if (hasError(unparsable)) return unparsable;
  const asIssuer = findIssuerDefects(block.der);
  const forRootClients = [
    ...(depth > 0 ? asIssuer.filter((defect) => mayReject(defect, version)) : []),
    ...(certificate.checkIssued(certificate) ? [] : findSignatureDefects(block.der)),
  ].map(({ reason }) =>
    note(`${name} ${reason}, so kubectl cannot verify the API server with only your root`, 'give it the cluster CA'),
  );
  return [
    ...unparsable,
    ...(depth === 0 ? report(asIssuer) : []),
    ...(isServed ? [...report(findHandshakeDefects(block.der)), ...forRootClients] : []),
  ];
}

function checkAuthority(authority: Authority, isServed: boolean, vars: ClusterVars): readonly Problem[] {
  const { validityDays = defaultCertificateDays } = vars.certificates;
  const pems = splitCertificates(authority.certificate);
  const chain = pems.flatMap((pem) => parseCertificate(pem) ?? []);
  const [own] = chain;
  if (own === undefined || chain.length !== authority.certificate.split('-----BEGIN').length - 1) {
    const fix =
      suggestPkcs7Conversion(authority.certificate) ?? 'convert each with `openssl x509`, and write !file PATH';
    return at(['certificate'], error('must contain PEM certificates, and nothing else', fix));
  }
  const days = Math.floor((Math.min(...chain.map(({ validTo }) => Date.parse(validTo))) - Date.now()) / 86_400_000);
  const expiry = note(
    `expires in ${formatCount(days, 'day')}, before the certificates that it issues`,
    'supply a new CA, and run npx konverge rotate-ca',
  );
  const problems = [
    ...pems.flatMap((pem, depth) => checkForKubernetes(pem, depth, isServed, vars.versions.kubernetes)),
    ...chain.flatMap((link, depth) => checkLink(link, depth, chain) ?? []),
  ];
  const refusal = problems.find(({ severity }) => severity === undefined);
  return [
    ...at(['certificate'], refusal ?? [...problems, ...(days < validityDays ? [expiry] : [])]),
    ...at(['key'], checkKey(authority, own)),
  ];
}

export function checkAuthorities(vars: ClusterVars): readonly Problem[] {
  const { authorities } = vars.certificates;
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
    return at(['certificates', 'authorities', name], shared ?? checkAuthority(authority, name === 'kubernetes', vars));
  });
}
