import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { etcdCaProbe, signedCertificate, signingProbe } from '../../../kube/etcd/external/certificate.ts';
import { isSecret, type Resource } from '../../../lib/index.ts';
import { caKeyProbe, decideCa, generatedCa } from '../../../roles/etcd/certificates.ts';
import { converge, runOn, type Shell, shells } from '../../support/resource-harness.ts';
import { type Sandbox, sandbox } from '../../support/sandbox.ts';

const files = { certFile: '/etc/etcd/pki/member.crt', keyFile: '/etc/etcd/pki/member.key', owner: 'root' };
const sans = ['mn01', '10.0.0.1', 'localhost', '127.0.0.1'];

describe.each(shells)('with openssl, in %s', (shell) => {
  test('issues a certificate once, and reissues it if its names, CA, key or validity require it', {
    timeout: 120_000,
  }, async () => {
    const host = await sandbox();
    const run = async (text: string): Promise<string> => {
      const { code, stdout, stderr } = await runOn('dash', { ...etcdCaProbe.script, text }, host.environment);
      if (code !== 0) throw new Error(stderr.toString());
      return stdout.toString().trim();
    };
    await run('mkdir -p /etc/etcd/pki');
    expect((await runProbe(shell, host, etcdCaProbe)).pem).toBeUndefined();
    expect(await convergeIn(shell, host, generatedCa())).toEqual([{ path: 'generate a CA, valid for 10 years' }]);
    expect(await convergeIn(shell, host, generatedCa())).toEqual([]);
    const { pem: authority = '', signs } = await runProbe(shell, host, etcdCaProbe);
    expect(signs).toBe(true);
    expect(new X509Certificate(authority).ca).toBe(true);
    expect(isSecret(await runProbe(shell, host, caKeyProbe))).toBe(true);

    const desired = (names = sans, days = 365, pem = authority, renewBelow = 90, replace?: string) =>
      signedCertificate(files, { name: 'mn01', sans: names, authority: pem, renewBelow, replace }, (request) =>
        runProbe(shell, host, signingProbe({ request, sans: names, usage: 'serverAuth,clientAuth', days })),
      );
    expect(await convergeIn(shell, host, desired())).toEqual([
      { path: 'issue a certificate for mn01, 10.0.0.1, localhost, 127.0.0.1' },
    ]);
    expect(await convergeIn(shell, host, desired())).toEqual([]);
    const issued = new X509Certificate(await run(`cat ${files.certFile}`));
    expect(issued.keyUsage).toEqual(['1.3.6.1.5.5.7.3.1', '1.3.6.1.5.5.7.3.2']);
    expect(issued.verify(new X509Certificate(authority).publicKey)).toBe(true);
    expect(await run(`head -n 1 ${files.keyFile}`)).toBe('-----BEGIN EC PRIVATE KEY-----');
    expect(await run(`stat -c %a ${files.keyFile}; ls /etc/etcd/pki`)).toBe(
      '600\nca.crt\nca.key\nmember.crt\nmember.key',
    );

    const firstChange = async (resource: Resource<unknown>) => (await convergeIn(shell, host, resource))[0]?.path;
    const forced = desired(sans, 365, authority, 90, issued.toString());
    expect(await firstChange(forced)).toContain('(forced)');
    expect(await firstChange(forced)).toBeUndefined();
    expect(new X509Certificate(await run(`cat ${files.certFile}`)).publicKey.equals(issued.publicKey)).toBe(false);
    await run(`rm ${files.certFile}`);
    await convergeIn(shell, host, desired(sans, 200));
    expect(await firstChange(desired())).toBeUndefined();
    expect(await firstChange(desired(sans, 365, authority, 364))).toMatch(/\((199|200) days left\)$/);
    expect(await firstChange(desired(sans, 365, authority, 364))).toBeUndefined();
    expect(await firstChange(desired(['mn01', '10.0.0.9']))).toContain(
      '(currently valid for mn01, 10.0.0.1, localhost, 127.0.0.1)',
    );
    await run(`rm ${files.keyFile}`);
    expect(await firstChange(desired())).toContain('private key is missing');
    await run(`chmod 0644 ${files.keyFile}`);
    expect(await convergeIn(shell, host, desired())).toEqual([{ path: 'key mode', from: '644 root', to: '600 root' }]);
    // A lifetime below the renewal threshold never converges.
    await run(`rm ${files.certFile}`);
    await expect(convergeIn(shell, host, desired(sans, 80))).rejects.toThrow(/(79|80) days left/);
    expect(await firstChange(desired())).toMatch(/\((79|80) days left\)$/);
    await run('rm /etc/etcd/pki/ca.crt');
    await convergeIn(shell, host, generatedCa());
    const { pem: other = '' } = await runProbe(shell, host, etcdCaProbe);
    expect(await firstChange(desired(sans, 365, other))).toContain('issued by another CA');
    expect(await convergeIn(shell, host, desired(sans, 365, other))).toEqual([]);
  });
});

async function runProbe<T>(
  shell: Shell,
  { environment }: Sandbox,
  probe: { readonly script: Resource<unknown>['probe']['script']; parse(out: Buffer): T },
): Promise<T> {
  const { code, stdout, stderr } = await runOn(shell, probe.script, environment);
  if (code !== 0) throw new Error(stderr.toString());
  return probe.parse(stdout);
}

const convergeIn = (shell: Shell, { environment }: Sandbox, resource: Resource<unknown>) =>
  converge(shell, resource, environment);

const selfSigned = (): string =>
  execFileSync(
    'openssl',
    ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-keyout', '/dev/null', '-subj', '/CN=etcd-ca', '-days', '1'],
    { stdio: ['ignore', 'pipe', 'ignore'] },
  ).toString();

describe('decideCa', () => {
  const pems: Readonly<Record<string, string>> = { a: selfSigned(), b: selfSigned() };
  const caState = (name: string, signs = true) => ({ pem: pems[name], signs });
  const situation = (
    local: { pem: string | undefined; signs: boolean },
    mn02?: { pem: string | undefined; signs: boolean },
  ) => ({ name: 'mn01', local, others: [{ name: 'mn02', state: mn02 }], hasData: false, assumeNoCluster: [] });
  const none = { pem: undefined, signs: false };
  test.each([
    ['generates a CA if no host has one', situation(none, none), { action: 'generate' }],
    [
      'generates a CA if the unreachable host is in assumeNoCluster',
      { ...situation(none), assumeNoCluster: ['mn02'] },
      { action: 'generate' },
    ],
    ['keeps the local CA', situation(caState('a'), none), { action: 'keep' }],
    ['keeps the local CA while another host is unreachable', situation(caState('a')), { action: 'keep' }],
    ['copies the CA from another host', situation(none, caState('a')), { action: 'copy', from: 'mn02' }],
    [
      'copies the CA if the local key is missing',
      situation(caState('a', false), caState('a')),
      { action: 'copy', from: 'mn02' },
    ],
    [
      'refuses if an unreachable host may have the CA',
      situation(none),
      { action: 'refuse', reason: expect.stringContaining('mn02 is unreachable') },
    ],
    [
      'refuses two different CAs',
      situation(caState('a'), caState('b')),
      { action: 'refuse', reason: expect.stringContaining('mn01 and mn02 have different') },
    ],
    [
      'refuses if no host has the key',
      situation(caState('a', false), none),
      { action: 'refuse', reason: expect.stringContaining('private key') },
    ],
    [
      'refuses if there is data but no CA',
      { ...situation(none, none), hasData: true },
      { action: 'refuse', reason: expect.stringContaining('etcd data exists') },
    ],
  ])('%s', (_, input, expected) => {
    expect(decideCa(input)).toMatchObject(expected);
  });
});
