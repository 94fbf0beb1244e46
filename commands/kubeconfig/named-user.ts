import { createHash, createPrivateKey, generateKeyPairSync, sign, X509Certificate } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { attempt } from '../../cluster/core/problems.ts';
import { kubeadmUsers, reservedPrefixes } from '../../cluster/features/security/oidc.ts';
import { type ApiServer, defineKubectl } from '../../kube/api/kubectl.ts';
import { tags } from '../../kube/certificates/der.ts';
import { badInput, type Diagnostic, type Probe, type Secret, secret, sh } from '../../lib/index.ts';
import { poll } from '../../lib/internal.ts';
import type { Identity, Login } from './identity.ts';
import type { ClientCertificate } from './merge.ts';

export const defaultLifetime = '24h';

const unitSeconds: Readonly<Record<string, number>> = { m: 60, h: 3600, d: 86_400 };

/** The certificates API accepts no less than ten minutes. @throws BadInput */
function parseLifetime(text: string): number {
  const [, count, unit = ''] = /^(\d+)([mhd])$/.exec(text) ?? [];
  const seconds = Number(count) * (unitSeconds[unit] ?? 0);
  if (seconds >= 600 && seconds <= 365 * 86_400) return seconds;
  throw badInput(`--lifetime: '${text}' is not a duration from 10m to 365d`, {
    fix: 'write a whole number with the unit m, h or d, such as 8h',
  });
}

const maxGroups = 100;

/** @throws BadInput if the name does not fit into a certificate, or if it has rights that cannot be taken away */
function checkName(flag: '--user' | '--groups', name: string): void {
  // RFC 5280 limits both attributes to 64 characters.
  if (!/^(?!\s)\P{C}{1,64}(?<!\s)$/u.test(name)) {
    throw badInput(`${flag}: ${JSON.stringify(name)} is not a valid name`, {
      fix: 'use 1 to 64 printable characters, without a space at either end',
    });
  }
  if (reservedPrefixes.some((prefix) => name.startsWith(prefix)) || kubeadmUsers.includes(name)) {
    throw badInput(`${flag}: '${name}' is reserved for Kubernetes, and its rights could not be taken away again`, {
      fix: 'choose a name of your own, and grant it rights with a ClusterRoleBinding, such as to cluster-admin',
    });
  }
}

/** A user with a client certificate. Its key is created on this machine and never leaves it. @throws BadInput */
export function namedUser(
  user: string,
  options: { readonly groups?: string | undefined; readonly lifetime?: string | undefined; readonly check: boolean },
): Identity {
  const groups = [...new Set(options.groups?.split(',').map((group) => group.trim()))];
  checkName('--user', user);
  for (const group of groups) checkName('--groups', group);
  if (groups.length > maxGroups) throw badInput(`--groups: more than ${maxGroups} groups`, { fix: 'name fewer' });
  const seconds = parseLifetime(options.lifetime ?? defaultLifetime);
  const subject = { user, groups };
  return {
    label: user,
    fields: subject,
    async login({ api, credentials, read }, current) {
      const existing = findReusableCertificate(current, subject, credentials.authority, seconds);
      if (existing !== undefined) return describeLogin(subject, existing, []);
      if (options.check) return describeLogin(subject, undefined, []);
      const { key, request } = createSigningRequest(subject);
      const certificate = await read(signedCertificate(api, request, seconds));
      if (typeof certificate !== 'string') return certificate;
      const isShortened = secondsLeft(certificate) < seconds - clockSkewSeconds;
      return describeLogin(subject, { certificate, key }, isShortened ? [shortenedNote] : []);
    },
  };
}

const shortenedNote =
  'The lifetime is shorter than requested: the cluster-signing-duration of kube-controller-manager and the expiry of the CA limit it.';

function describeLogin(
  { user, groups }: Subject,
  authentication: ClientCertificate | undefined,
  notes: readonly string[],
): Login {
  const expires = authentication && parseCertificate(authentication.certificate).validToDate;
  const who = `as ${user}${groups.length === 0 ? '' : ` (groups: ${groups.join(', ')})`}`;
  const grant = sh`kubectl create clusterrolebinding ${`view-${user.replaceAll(/[/%]/g, '-')}`} --clusterrole view ${`--user=${user}`}`;
  return {
    authentication,
    expires,
    description: `${who}, ${expires === undefined ? 'with a new certificate' : `valid until ${expires.toISOString()}`}`,
    notes: [
      ...notes,
      'The certificate cannot be revoked. To end the access early, delete the role bindings of the user and of its groups.',
      `It has only the rights that role bindings give it. An administrator grants them, for example with:\n  ${grant.text}`,
    ],
  };
}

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

const attributesTag = 0xa0;
const oids = { commonName: '550403', organization: '55040a', ecdsaWithSha256: '2a8648ce3d040302' };

const oid = (hex: string): Buffer => der(tags.oid, Buffer.from(hex, 'hex'));
const namePart = (type: string, value: string): Buffer =>
  der(tags.set, der(tags.sequence, oid(type), der(tags.utf8, Buffer.from(value))));
const toBase64 = (pem: string | Buffer): string => Buffer.from(pem).toString('base64');

/**
 * Creates a key and a PKCS #10 request for it (RFC 2986). Node.js has no API for the request. Kubernetes takes the user
 * from the common name, and the groups from the organizations.
 */
function createSigningRequest({ user, groups }: Subject): SigningRequest {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const zero = Buffer.from([0]);
  const info = der(
    tags.sequence,
    der(tags.integer, zero),
    der(tags.sequence, ...groups.map((group) => namePart(oids.organization, group)), namePart(oids.commonName, user)),
    publicKey.export({ type: 'spki', format: 'der' }),
    der(attributesTag),
  );
  const signature = der(tags.bits, zero, sign('sha256', info, privateKey));
  const request = der(tags.sequence, info, der(tags.sequence, oid(oids.ecdsaWithSha256)), signature);
  const body = request.toString('base64').replaceAll(/.{1,64}/g, '$&\n');
  return {
    key: secret(toBase64(privateKey.export({ type: 'pkcs8', format: 'pem' }))),
    request: toBase64(`-----BEGIN CERTIFICATE REQUEST-----\n${body}-----END CERTIFICATE REQUEST-----\n`),
  };
}

const parseCertificate = (base64: string): X509Certificate => new X509Certificate(Buffer.from(base64, 'base64'));

const signingSeconds = 30;

/**
 * Has the cluster sign a request, so that its audit log records who got a certificate. Unlike other probes, this one
 * creates an object. It can be repeated, and Kubernetes deletes the object after an hour.
 */
export function signedCertificate(api: ApiServer, request: string, seconds: number): Probe<string | Diagnostic> {
  const name = `konverge-user-${createHash('sha256').update(request).digest('hex').slice(0, 16)}`;
  const object = JSON.stringify({
    apiVersion: 'certificates.k8s.io/v1',
    kind: 'CertificateSigningRequest',
    metadata: { name },
    spec: {
      request,
      signerName: 'kubernetes.io/kube-apiserver-client',
      expirationSeconds: seconds,
      usages: ['digital signature', 'client auth'],
    },
  });
  const isSigned = sh`certificate=$(k get csr ${name} -o ${'jsonpath={.status.certificate}'}) || exit 0
[ -n "$certificate" ]`;
  const unsigned = `kube-controller-manager did not sign the CertificateSigningRequest ${name}`;
  return {
    script: sh`${defineKubectl(api)}
exec 2>&1
printf %s ${object} | k apply --validate=false -f - >/dev/null && k certificate approve ${name} >/dev/null || exit 0
if ${poll(isSigned, { seconds: signingSeconds })}; then echo "certificate $certificate"; else echo ${unsigned}; fi`,
    parse(out) {
      const text = out.toString('utf8').trim();
      const message = `no certificate was issued: ${text.split('\n').at(-1)}`;
      return /^certificate ([\w+/=]+)$/m.exec(text)?.[1] ?? { message, fix: 'npx konverge status' };
    },
  };
}

/** Allows for the difference between the clocks of this machine and the cluster. */
const clockSkewSeconds = 120;

const secondsLeft = (certificate: string): number =>
  (Date.parse(parseCertificate(certificate).validTo) - Date.now()) / 1000;

/** Returns the certificate of a user entry, if this CA issued it for the subject and over half of `seconds` is left. */
function findReusableCertificate(
  entry: Readonly<Record<string, unknown>>,
  { user, groups }: Subject,
  authority: string,
  seconds: number,
): ClientCertificate | undefined {
  const { 'client-certificate-data': certificate, 'client-key-data': key } = entry;
  if (typeof certificate !== 'string' || typeof key !== 'string') return undefined;
  const isReusable = attempt(() => {
    const parsed = parseCertificate(certificate);
    const { CN, O = [] } = parsed.toLegacyObject().subject;
    const left = secondsLeft(certificate);
    return (
      CN === user &&
      isDeepStrictEqual([O].flat().toSorted(), groups.toSorted()) &&
      left > seconds / 2 &&
      left <= seconds + clockSkewSeconds &&
      parsed.verify(parseCertificate(authority).publicKey) &&
      parsed.checkPrivateKey(createPrivateKey(Buffer.from(key, 'base64')))
    );
  });
  return isReusable === true ? { certificate, key: secret(key) } : undefined;
}
