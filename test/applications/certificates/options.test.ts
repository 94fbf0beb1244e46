import * as fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { readAuthority } from '../../../applications/certificates/authority.ts';
import { acmeCertificate, certificate } from '../../../applications/certificates/index.ts';
import { checkNames, namesOf } from '../../../applications/certificates/names.ts';
import { parseCertificates } from '../../../applications/certificates/pem.ts';
import { keptFlags, parseRenewalFile } from '../../../applications/certificates/renewal-file.ts';
import { createAuthority, signCertificate } from '../../../applications/certificates/sign.ts';
import { fakeHosts, host } from '../../../entries/testing.ts';
import { reveal, secret, service, stat, tasks, withRollback } from '../../../lib/index.ts';
import { apiServerCertificate } from '../../../roles/control-plane-config/certificate.ts';
import { assertProperty, hostileText } from '../../fuzz/property.ts';

const [ca, otherCa] = [await createAuthority('shop'), await createAuthority('other')];
const signer = readAuthority('test', ca);
const sign = (names) => signCertificate(signer.certificate.publicKey, { names, days: 1, usages: [] }, signer);
const leaf = await sign(['shop.test']);

const own = { key: '/etc/shop.key', names: ['shop.test'] };
const acme = { domains: ['shop.test'], email: 'ops@shop.test', webroot: '/srv/acme', reload: 'nginx' };

test.each([
  [{ names: [] }, 'no list of names'],
  [{ names: 'shop.test' }, 'no list of names'],
  ...['', 'a b', 'a.test\n', 'a.test/b', 'a.test:443', 'a,DNS:b', 'a.*.test', '1.2.3', 'fe80::1%eth0', undefined].map(
    (name) => [{ names: [name] }, 'is not a valid name'],
  ),
  [{ key: '/etc//shop.crt' }, 'another file'],
  [{ key: 'shop.key' }, 'shop.key'],
  [{ days: 0 }, 'days is 0'],
  [{ days: 30, renewBefore: 30 }, 'renewBefore is 30'],
  [{ ca: { ...ca, key: reveal(ca.key) } }, 'a Secret as its key'],
  [{ ca: { ...ca, key: secret('something') } }, 'not an RSA or EC key'],
  [{ ca: { ...ca, key: otherCa.key } }, 'does not belong'],
  [{ ca: { ...ca, certificate: leaf } }, "not a CA's PEM certificate"],
])('certificate rejects option %#', (options, message) => {
  const error = expect.objectContaining({ code: 'BadInput', message: expect.stringContaining(message) });
  expect(() => certificate('/etc/shop.crt', { ...own, ...options })).toThrow(error);
});

test.each([
  { domains: ['*.shop.test'] },
  { domains: ['192.0.2.1'] },
  { email: 'ops' },
  { webroot: 'acme' },
  { webroot: '/srv/a,b' },
  { server: 'http://shop.test/dir' },
  { reload: [] },
  { reload: 'nginx; true' },
  { reload: undefined },
])('acmeCertificate rejects %j', (options) => {
  expect(() => acmeCertificate('shop', { ...acme, ...options })).toThrow(expect.objectContaining({ code: 'BadInput' }));
});

test('names are read from a certificate as they were declared', async () => {
  const name = fc.oneof(fc.ipV4(), fc.ipV6(), fc.mixedCase(fc.stringMatching(/^(\*\.)?([a-wü]\w{0,40}\.){1,3}test$/)));
  await assertProperty(
    [fc.array(name, { minLength: 1, maxLength: 4 })],
    async (given) => {
      const names = checkNames('test', given);
      expect(namesOf(parseCertificates(await sign(names))[0])).toEqual(names);
    },
    50,
  );
});

test('a name may start with a digit', () => {
  expect(checkNames('test', ['1host', 'a.2b'])).toEqual(['1host', 'a.2b']);
});

test('each value of a renewal file is read as certbot has quoted it, and any other text is no error', async () => {
  const spell = (value: string): string => {
    if (value.includes('\n') || (value.includes('"') && value.includes("'"))) return `'''${value}'''`;
    if (!/^[\s'"]|[\s'"]$|[#,]|^$/.test(value)) return value;
    return value.includes('"') ? `'${value}'` : `"${value}"`;
  };
  const values = fc.stringMatching(/^[a-c "'#,=$\n[]{0,12}x$/).filter((value) => !value.includes("'''"));
  await assertProperty([values, hostileText()], (value, text) => {
    const parsed = parseRenewalFile(
      `# a\ncert = b\n\n[renewalparams]\npost_hook = ${spell(value)}\nreuse_key = True\n`,
    );
    expect(keptFlags(parsed)).toEqual([`--post-hook=${value}`, '--reuse-key']);
    expect(() => parseRenewalFile(text)).not.toThrow();
  });
  for (const text of ['a = 1\na = 2', 'a = 1\nb\n', '[a]\n[a]']) expect(parseRenewalFile(text)).toBeUndefined();
});

test('a role with both resources runs on a described host', async () => {
  let key;
  const web = tasks('web', async ({ ensure, read }) => {
    const tls = certificate('/etc/shop.crt', { ...own, ca });
    const issued = acmeCertificate('shop', acme);
    await ensure(issued.placeholder, withRollback(tls, service('nginx', { reloadOn: [tls] })), issued);
    key = await read(stat(own.key));
  });
  const state = { packages: ['openssl'], units: { nginx: { running: true } } };

  const { appliedChanges } = await fakeHosts({ hosts: [host('web1', '192.0.2.11')], state }).run(web, 'web1');

  expect(appliedChanges.map(({ name }) => name)).toEqual([
    'acmePlaceholder shop',
    'certificate /etc/shop.crt',
    'service nginx',
    'pkg certbot',
    'acmeCertificate shop',
  ]);
  expect(key?.type).toBe('file');
});

test("the probe of the API server's certificate, which has the same kind, still gets the test's answer", async () => {
  const answer = vi.fn<(host: string, script: string) => string | undefined>((_, script) =>
    script.includes('apiserver.crt') ? ca.certificate : undefined,
  );
  const role = tasks('api', ({ ensure }) =>
    ensure(apiServerCertificate([], '', { address: '192.0.2.11', port: 6443 })),
  );

  await fakeHosts({ hosts: [host('cp1', '192.0.2.11')], state: {}, answer }).run(role, 'cp1');
  expect(answer).toHaveReturnedWith(ca.certificate);
});
