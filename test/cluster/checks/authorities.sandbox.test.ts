import { createPrivateKey, generateKeyPairSync } from 'node:crypto';
import * as fc from 'fast-check';
import { expect, onTestFinished, test, vi } from 'vitest';
import { checkAuthorities } from '../../../cluster/features/certificates/authorities.ts';
import { clusterVars } from '../../../cluster/vars.ts';
import { splitCertificates } from '../../../kube/certificates/authorities.ts';
import { issueCa } from '../../support/company-ca.ts';

const check = (authorities: object) =>
  checkAuthorities(clusterVars.parse({ versions: { kubernetes: '1.34.3' }, certificates: { authorities } })).map(
    ({ path, message, severity = 'error' }) => `${severity} ${path.slice(2).join('.')}: ${message}`,
  );

const isCa = 'basicConstraints=critical,CA:true';
const root = issueCa('root');
const valid = issueCa('cluster', root);
const having = (...extensions: string[]) => issueCa('cluster', root, { extensions });

test.each([
  [
    'separate intermediates',
    { kubernetes: valid, etcd: having(`${isCa},pathlen:0`, 'extendedKeyUsage=serverAuth,clientAuth') },
  ],
  ['a root', { kubernetes: root }],
  ['a chain without its root', { kubernetes: { ...valid, certificate: splitCertificates(valid.certificate)[0] } }],
  [
    'CRLF and comments',
    { kubernetes: { ...valid, certificate: `subject=CN=cluster\n${valid.certificate}`.replaceAll('\n', '\r\n') } },
  ],
])('accepts %s', (_, authorities) => {
  expect(check(authorities)).toEqual([]);
});

test.each([
  ['error .*is not a CA', having('basicConstraints=CA:false')],
  ['error .*is not a CA', having(isCa, 'keyUsage=digitalSignature')],
  ['error .*lacks serverAuth or clientAuth', having(isCa, 'extendedKeyUsage=serverAuth')],
  ['error .*has name constraints', having(isCa, 'nameConstraints=permitted;DNS:example.com')],
  ['error .*path length of certificate 2', issueCa('deep', having(`${isCa},pathlen:0`))],
  ['error .*not issued by the next', { ...valid, certificate: valid.certificate + issueCa('other').certificate }],
  ['error .*and nothing else', { ...valid, certificate: valid.certificate + valid.key }],
  ['error kubernetes.key: does not belong', { ...valid, key: root.key }],
  [
    'error .*not an unencrypted',
    {
      ...valid,
      key: createPrivateKey(valid.key).export({
        type: 'pkcs8',
        format: 'pem',
        cipher: 'aes-128-cbc',
        passphrase: 'secret',
      }),
    },
  ],
  ['error .*too weak', issueCa('weak', root, { pair: generateKeyPairSync('rsa', { modulusLength: 1024 }) })],
  ['error .*cannot use', issueCa('edwards', root, { pair: generateKeyPairSync('ed25519') })],
  ['note .*expires in 99 days', issueCa('short', root, { days: 100 })],
])('reports %s', (pattern, kubernetes) => {
  expect(check({ kubernetes })).toEqual([expect.stringMatching(pattern)]);
});

test('refuses an expired CA', () => {
  const now = vi.spyOn(Date, 'now').mockReturnValue(Date.parse('2200-01-01'));
  onTestFinished(() => now.mockRestore());
  expect(check({ kubernetes: valid })).toEqual([expect.stringContaining('is valid only from')]);
});

test('refuses a CA whose clients another one would trust', () => {
  expect(check({ kubernetes: valid, etcd: valid })).toHaveLength(2);
  expect(check({ kubernetes: valid, etcd: root })).toEqual([expect.stringContaining('kubernetes: is the CA etcd')]);
});

test('a certificate with a piece missing is refused', async () => {
  const cut = (at: number, length: number) => valid.certificate.slice(0, at) + valid.certificate.slice(at + length);
  await fc.assert(
    fc.property(fc.nat(400), fc.integer({ min: 2, max: 100 }), (at, length) => {
      expect(check({ kubernetes: { ...valid, certificate: cut(at, length) } })).toContainEqual(
        expect.stringMatching(/^error/),
      );
    }),
    { seed: 1 },
  );
});
