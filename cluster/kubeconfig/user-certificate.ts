import { createHash, createPrivateKey, X509Certificate } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { type ApiServer, defineKubectl } from '../../kube/api/kubectl.ts';
import { type Probe, scaledTimeout, secret, sh } from '../../lib/index.ts';
import { attempt, type Unusable } from './credentials.ts';
import type { ClientCertificate } from './merge.ts';
import type { Subject } from './signing-request.ts';

export const parseCertificate = (base64: string): X509Certificate => new X509Certificate(Buffer.from(base64, 'base64'));

const signingSeconds = 30;

/**
 * Has the cluster sign a request, so that its audit log records who got a certificate. Unlike other probes, this one
 * creates an object. It can be repeated, and Kubernetes deletes the object after an hour.
 */
export function signedCertificate(api: ApiServer, request: string, seconds: number): Probe<string | Unusable> {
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
  const unsigned = `kube-controller-manager did not sign the CertificateSigningRequest ${name}`;
  return {
    script: sh`${defineKubectl(api)}
exec 2>&1
printf %s ${object} | k apply --validate=false -f - >/dev/null && k certificate approve ${name} >/dev/null || exit 0
end=$(($(date +%s) + ${scaledTimeout(signingSeconds)}))
while certificate=$(k get csr ${name} -o ${'jsonpath={.status.certificate}'}); do
  [ -z "$certificate" ] || { echo "certificate $certificate"; break; }
  [ "$(date +%s)" -lt "$end" ] || { echo ${unsigned}; break; }
  sleep 1
done`,
    parse(out) {
      const text = out.toString('utf8').trim();
      const problem = `no certificate was issued: ${text.split('\n').at(-1)}`;
      return /^certificate ([\w+/=]+)$/m.exec(text)?.[1] ?? { problem, fix: 'npx konverge status' };
    },
  };
}

/** Allows for the difference between the clocks of this machine and the cluster. */
export const clockSkewSeconds = 120;

export const secondsLeft = (certificate: string): number =>
  (Date.parse(parseCertificate(certificate).validTo) - Date.now()) / 1000;

/** Returns the certificate of a user entry, if this CA issued it for the subject and over half of `seconds` is left. */
export function findReusableCertificate(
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
