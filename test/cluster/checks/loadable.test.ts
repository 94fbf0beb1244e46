import { X509Certificate } from 'node:crypto';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { checkCluster } from '../../../cluster/checks/index.ts';
import { checkAuthorities } from '../../../cluster/features/certificates/authorities.ts';
import { clusterVars } from '../../../cluster/vars.ts';
import { splitCertificates } from '../../../kube/certificates/authorities.ts';
import { findHandshakeDefects, findKeyDefects, findParseDefects } from '../../../kube/certificates/go-limits.ts';
import { hugeRsaKey, pem, supply, unusualAuthorities } from '../../kube/certificates/unusual-authorities.ts';

// test/kube/certificates/go-limits.servers.test.ts compares the verdicts of these cases with kubeadm.

const parse = (vars: object, kubernetes = '1.34.3') => clusterVars.parse({ versions: { kubernetes }, ...vars });
const checkCa = (ca: object, version?: string, name = 'kubernetes') =>
  checkAuthorities(parse({ certificates: { authorities: { [name]: ca } } }, version));
const verdictOf = (problems: readonly { severity?: string }[]): string =>
  problems.length === 0 ? 'none' : problems.every(({ severity }) => severity === 'note') ? 'note' : 'error';
const caseOf = (name: string) => unusualAuthorities.find(([title]) => title === name)?.[1] ?? expect.fail(name);

test.each(unusualAuthorities)('a supplied CA with %s', (_, ca, verdict, earlier = verdict) => {
  expect([checkCa(ca), checkCa(ca, '1.30.3')].map(verdictOf)).toEqual([verdict, earlier]);
});

test.each(['a root with a negative serial number', 'a root with a Brainpool key', 'a SHA-1 signature'])(
  '%s does not matter for a CA whose issuers are never sent',
  (name) => {
    expect(checkCa(caseOf(name), undefined, 'etcd')).toEqual([]);
  },
);

test('the error names the certificate and the cause', () => {
  expect(checkCa(caseOf('a root with a negative serial number'))).toMatchObject([
    { message: 'certificate 2 (CN=root) has a negative serial number, so Kubernetes cannot use it' },
  ]);
});

test('a TLS client rejects an RSA key of over 8192 bits', () => {
  const { raw } = new X509Certificate(supply({ spki: hugeRsaKey }).certificate);
  expect(findHandshakeDefects(raw)).toEqual([{ reason: expect.stringContaining('8192') }]);
});

const first = (name: string): string => splitCertificates(caseOf(name).certificate)[0] ?? '';
const [good, negative] = [first('an ordinary CA'), first('a negative serial number')];
const critical = first('an unknown critical extension');
const oidc = (ca: string) => ({ security: { oidc: [{ issuer: 'https://id.test', audiences: ['k8s'], ca }] } });
const file = (content: string, flag?: string) => ({ componentFiles: { apiServer: { 'a.pem': { content, flag } } } });
const kubeletKey = (content: string) => ({
  componentFiles: {
    kubelet: {
      a: { content: good, flag: 'tls-cert-file' },
      b: { content, flag: 'tls-private-key-file', secret: true },
    },
  },
});

test.each<[string, object, string]>([
  ['a valid OIDC CA', oidc(good), 'none'],
  ['one of the OIDC CAs', oidc(good + negative), 'error'],
  ['an indented OIDC CA', oidc(` ${good}`), 'error'],
  ['an OIDC CA that verifies nothing', oidc(good + critical), 'note'],
  ['a valid trusted CA', { trustedCAs: good }, 'none'],
  ['a trusted CA', { trustedCAs: good + negative }, 'note'],
  ['a trusted CA that verifies nothing', { trustedCAs: critical }, 'note'],
  ['one of the CAs of oidc-ca-file', file(good + negative, 'oidc-ca-file'), 'error'],
  ['the only CA of a flag', file(negative, 'kubelet-certificate-authority'), 'error'],
  ['one of the CAs of a flag', file(negative + good, 'kubelet-certificate-authority'), 'note'],
  ['a file without a flag', file(negative), 'note'],
  ['a valid key of the kubelet', kubeletKey(supply().key), 'none'],
  ['the key of the kubelet', kubeletKey(caseOf('explicit curve parameters').key), 'error'],
])('%s: %#', (_, vars, verdict) => {
  const problems = checkCluster([{ name: 'a', address: '10.0.0.1', groups: ['controlPlane'], vars: parse(vars) }]);
  const relevant = problems.filter(({ path }) => /^(?:security|trustedCAs|componentFiles)$/.test(String(path[0])));
  expect(verdictOf(relevant)).toBe(verdict);
});

test.each(['PKCS7', 'CERTIFICATE'])('a PKCS #7 file with the label %s gets the command that converts it', (label) => {
  const text = pem(label, Buffer.from('300f06092a864886f70d010702a0023000', 'hex'));
  const issues = [{ trustedCAs: text }, oidc(text)].map((vars) => clusterVars.safeParse(vars).error?.issues);
  for (const problems of [checkCa({ ...supply(), certificate: text }), ...issues])
    expect(JSON.stringify(problems)).toContain('openssl pkcs7 -print_certs');
});

test('long runs of spaces in a chain get an answer', () => {
  const spaces = ' '.repeat(300_000);
  const certificate = supply().certificate.replace(/\n(.{9})(.{9})/, `\n$1${spaces}$2${spaces}`);
  expect(splitCertificates(certificate)).toHaveLength(2);
  expect(() => checkCa({ ...supply(), certificate })).not.toThrow();
});

test('damaged DER never throws, and a truncated certificate always has a defect', async () => {
  const { raw } = new X509Certificate(good);
  await fc.assert(
    fc.property(fc.nat(raw.length - 1), fc.nat(255), (at, byte) => {
      const der = Buffer.from(raw).fill(byte, at, at + 1);
      findParseDefects(der);
      expect(findKeyDefects({ label: 'EC PRIVATE KEY', der, isEncrypted: false })).not.toEqual([]);
      expect(findParseDefects(raw.subarray(0, at))).not.toEqual([]);
    }),
    { seed: 1, numRuns: 300 },
  );
});
