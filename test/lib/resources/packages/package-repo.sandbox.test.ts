import { createHash } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { pkg } from '../../../../lib/resources/packages/package.ts';
import { packageRepo } from '../../../../lib/resources/packages/package-repo.ts';
import { packageRepoAbsent } from '../../../../lib/resources/packages/repo-absent.ts';
import { listPrefix } from '../../../../lib/resources/packages/repo-definition.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { debRepository, rpmRepository } from '../../../support/package-fixtures.ts';
import { emptyDebianHost, type PackageSandbox, packageSandbox } from '../../../support/package-sandbox.ts';
import { converge, noPriorChanges, probeOn } from '../../../support/resource-harness.ts';
import { createSigner, type Signer, stopGpgAgent } from '../../../support/signing.ts';

// Runs the real apt, dnf and gpg in an overlay, with generated signed repositories.
let dir: string;
let deb: string;
let rpm: string;
let trusted: Signer;
let untrusted: Signer;

beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'kr-'));
  const home = await mkdtemp(join(dir, 'g'));
  trusted = await createSigner(home, 'ours');
  untrusted = await createSigner(home, 'strangers');
  await writeFile(join(dir, 'key.gpg'), trusted.binary);
  await writeFile(join(dir, 'key.asc'), trusted.armored);
  await writeFile(join(dir, 'page'), '<!DOCTYPE html><html>not found</html>');
  deb = await debRepository(dir, [{ name: 'kubelet', version: '1.29.6-1.1' }]);
  await trusted.clearSign(join(deb, 'Release'), join(deb, 'InRelease'));
  rpm = await rpmRepository(dir, [{ name: 'kubelet', version: '1.29.6-150500.1.1' }]);
  await trusted.detachSign(join(rpm, 'repodata/repomd.xml'), join(rpm, 'repodata/repomd.xml.asc'));
  await stopGpgAgent(home);
});
afterAll(() => rm(dir, { recursive: true }));

const sha256 = (bytes: Buffer): string => createHash('sha256').update(bytes).digest('hex');

async function debianHost(): Promise<PackageSandbox> {
  const box = await packageSandbox();
  await box.inside(sh`${emptyDebianHost}; rm -rf /etc/apt/keyrings`);
  return box;
}

async function rockyHost(): Promise<PackageSandbox> {
  const box = await packageSandbox();
  await box.inside(sh`
: >/var/lib/dpkg/status
rm -rf /etc/yum.repos.d/* /var/cache/dnf && mkdir -p /etc/yum.repos.d /etc/dnf
printf '[main]\ngpgcheck=1\n' >/etc/dnf/dnf.conf`);
  return box;
}

const aptRepo = (key: Parameters<typeof packageRepo>[1]['deb']) =>
  packageRepo('kubernetes', key === undefined ? {} : { deb: key });
const flat = (key: { url: string; sha256?: string } | { text: string }) =>
  aptRepo({ uri: `file://${deb}/`, suite: '/', key });

describe('apt', () => {
  test('packageRepoAbsent removes a repository and its key, but no file of others', async () => {
    const box = await debianHost();
    const files = sh`find /etc/apt/sources.list.d /etc/apt/keyrings -type f`;
    await converge('dash', flat({ text: trusted.armored }), box);
    expect(await converge('dash', packageRepoAbsent('kubernetes'), box)).toHaveLength(2);
    expect(await box.inside(files)).toBe('');
    await box.inside(sh`echo key >/etc/apt/keyrings/other.asc`);
    expect(await converge('dash', packageRepoAbsent('other'), box)).toEqual([]);
    await box.inside(sh`echo 'Types: deb' >/etc/apt/sources.list.d/other.sources`);
    await expect(converge('dash', packageRepoAbsent('other'), box)).rejects.toMatchObject({ code: 'Refused' });
  });

  test('a rewritten definition keeps its ACL', async () => {
    const box = await debianHost();
    const [repo, path] = [flat({ text: trusted.armored }), '/etc/apt/sources.list.d/kubernetes.sources'];
    await converge('dash', repo, box);
    await box.inside(sh`setfacl -m u:daemon:r ${path} && echo 'Enabled: no' >>${path}`);
    expect(await converge('dash', repo, box)).toHaveLength(1);
    expect(await box.inside(sh`getfacl -cp ${path}`)).toContain('user:daemon:r--');
  });

  test('configures a flat repository with a binary key, and does not fetch it twice', async () => {
    const box = await debianHost();
    const repo = flat({ url: `file://${dir}/key.gpg`, sha256: sha256(trusted.binary) });
    expect((await converge('dash', repo, box)).map(({ path }) => path)).toEqual([
      'create /etc/apt/sources.list.d/kubernetes.sources',
      'install key',
    ]);
    expect(await box.inside(sh`cat /etc/apt/sources.list.d/kubernetes.sources`)).toBe(
      `# Written by konverge: changes made by hand do not last.
# key: file://${dir}/key.gpg
Types: deb
URIs: file://${deb}/
Suites: /
Signed-By: /etc/apt/keyrings/kubernetes.asc
`,
    );
    expect(
      await box.inside(
        sh`stat -c %a /etc/apt/keyrings /etc/apt/keyrings/kubernetes.asc; ls -I changes /var/lib/konverge`,
      ),
    ).toBe('755\n644\n');
    expect(await converge('bash --posix', repo, box)).toEqual([]);
    await converge('dash', pkg('kubelet', { version: '1.29.6' }), box);

    await box.inside(sh`rm -r /var/lib/apt/lists`);
    expect(await converge('dash', repo, box)).toEqual([{ path: 'fetch metadata' }]);
    await box.inside(sh`echo >/etc/apt/keyrings/kubernetes.asc`);
    expect(await converge('dash', repo, box)).toMatchObject([{ path: 'replace key' }]);
  });

  test('accepts an inline key, and a wrong key changes nothing', async () => {
    const box = await debianHost();
    await converge('dash', flat({ text: trusted.armored }), box);
    const before = await box.inside(sh`cat /etc/apt/keyrings/* /etc/apt/sources.list.d/*`);
    const wrong = flat({ text: untrusted.armored });
    expect(wrong.diff(await probeOn('dash', wrong, box), noPriorChanges)).toEqual([
      { path: 'replace key', to: 'inline key' },
    ]);
    await expect(converge('dash', wrong, box)).rejects.toMatchObject({
      message: expect.stringContaining('repository kubernetes is unreadable or has an invalid signature'),
      details: { touched: false, said: expect.stringMatching(/NO_PUBKEY|Missing key [0-9A-F]{40}|not signed/) },
    });
    expect(await box.inside(sh`cat /etc/apt/keyrings/* /etc/apt/sources.list.d/*`)).toBe(before);
    expect(await converge('dash', flat({ text: trusted.armored }), box)).toEqual([]);
  });

  // The apt-get stub prints the error that apt 3.0.4 (Debian 13) printed for such a key.
  test('reports a signature algorithm that apt no longer accepts', async () => {
    const box = await debianHost();
    await box.inside(sh`cat >/usr/bin/apt-get <<'END'
#!/bin/sh
echo 'W: OpenPGP signature verification failed: http://a.test  InRelease: Sub-process /usr/bin/sqv returned an error code (1), error message is: Signing key on 88C9 is not bound: because: SHA1 is not considered secure since 2026-02-01T00:00:00Z
E: The repository '\\''http://a.test  InRelease'\\'' is not signed.' >&2
exit 100
END`);
    await expect(converge('dash', flat({ text: trusted.armored }), box)).rejects.toMatchObject({
      message: expect.stringContaining('uses a signature that apt on this host no longer accepts'),
      details: { touched: false, fix: expect.stringContaining('use a newer version') },
    });
  });

  test('fails on a missing key, a web page and a checksum mismatch', async () => {
    const box = await debianHost();
    const configure = (key: { url: string; sha256?: string }) => converge('dash', flat(key), box);
    await expect(configure({ url: `file://${dir}/none` })).rejects.toThrow(
      `cannot download the key from file://${dir}/none`,
    );
    await expect(configure({ url: `file://${dir}/page` })).rejects.toThrow('returned a web page');
    await expect(configure({ url: `file://${dir}/key.asc`, sha256: '0'.repeat(64) })).rejects.toMatchObject({
      message: expect.stringContaining('checksum mismatch'),
      details: { said: `actual sha256: ${sha256(Buffer.from(trusted.armored))}` },
    });
    expect(await box.inside(sh`ls /etc/apt/sources.list.d /var/lib/konverge`)).not.toMatch(/kubernetes/);
  });
});

describe('dnf', () => {
  const repo = (key: { url: string } | { text: string }) =>
    packageRepo('kubernetes', { rpm: { baseurl: `file://${rpm}`, key, exclude: ['cri-tools'], repoGpgcheck: true } });

  test('reads signed metadata, and does not fetch it twice', async () => {
    const box = await rockyHost();
    const resource = repo({ url: `file://${dir}/key.asc` });
    await converge('dash', resource, box);
    expect(await box.inside(sh`cat /etc/yum.repos.d/kubernetes.repo`)).toBe(
      `# Written by konverge: changes made by hand do not last.
# key: file://${dir}/key.asc
[kubernetes]
name=kubernetes
baseurl=file://${rpm}
enabled=1
gpgcheck=1
repo_gpgcheck=1
gpgkey=file:///etc/pki/rpm-gpg/RPM-GPG-KEY-kubernetes
excludepkgs=cri-tools
`,
    );
    expect(await converge('bash --posix', resource, box)).toEqual([]);
    await box.inside(sh`dnf -q clean all`);
    expect(await converge('dash', resource, box)).toEqual([{ path: 'fetch metadata' }]);
    // The packages are unsigned, so gpgcheck rejects them.
    await expect(converge('dash', pkg('kubelet'), box)).rejects.toMatchObject({
      details: { said: expect.stringMatching(/not signed/i) },
    });
  });

  test('refuses metadata that is signed with another key', async () => {
    const box = await rockyHost();
    await expect(converge('dash', repo({ text: untrusted.armored }), box)).rejects.toThrow('invalid signature');
    expect(await box.inside(sh`ls /etc/yum.repos.d`)).toBe('');
  });
});

test.each([
  ['https://pkgs.k8s.io/core:/stable:/v1.29/deb/', '/', 'pkgs.k8s.io_core:_stable:_v1.29_deb_'],
  ['http://deb.example.org/debian', 'bookworm', 'deb.example.org_debian_dists_bookworm_'],
  ['http://h:8080/a_b', './', 'h:8080_a%5fb_._'],
])('listPrefix(%s, %s) is %s', (uri, suite, name) => {
  expect(listPrefix(uri, suite)).toBe(`/var/lib/apt/lists/${name}`);
});

const key = { url: 'https://example.org/key' };
test.each([
  ['a/b', { rpm: { baseurl: 'x', key } }, 'not a valid package repository name'],
  ['a', {}, 'neither deb nor rpm'],
  ['a', { deb: { uri: 'http://x/', suite: '/', components: ['main'], key } }, 'must either end in'],
  ['a', { deb: { uri: 'http://x/', suite: 'stable', key } }, 'must either end in'],
  ['a', { deb: { uri: 'http://x/ y', suite: '/', key } }, 'contains whitespace'],
  ['a', { rpm: { baseurl: '', key } }, 'is empty'],
  ['a', { rpm: { baseurl: 'x', key: { url: 'key' } } }, 'is not an http'],
  ['a', { rpm: { baseurl: 'x', key: { url: 'http://x/k', sha256: 'abc' } } }, 'not a sha256'],
  ['a', { rpm: { baseurl: 'x', key: { text: 'abc' } } }, 'not an armored OpenPGP key'],
])('packageRepo refuses %s %j: %s', (name, options, message) => {
  expect(() => packageRepo(name, options)).toThrow(message);
});

test('a dnf definition omits the options that are not set', () => {
  const state = { manager: 'dnf', fetched: true, definition: undefined, key: undefined, conflicts: '' } as const;
  const resource = packageRepo('x', {
    rpm: { baseurl: 'http://x', key: { text: '-----BEGIN PGP PUBLIC KEY BLOCK-----' } },
  });
  const [definition] = resource.diff(state, noPriorChanges);
  expect(definition?.text?.after).toMatch(/^# Written[^#]*repo_gpgcheck=0\ngpgkey=file:[^\n]*\n$/);
});

test('packageRepo writes components, and refuses a host whose package manager has no definition', () => {
  const options = { deb: { uri: 'http://x/debian', suite: 'bookworm', components: ['main', 'contrib'], key } };
  const state = {
    manager: 'apt',
    fetched: true,
    definition: Buffer.from('old'),
    key: Buffer.alloc(0),
    conflicts: '',
  } as const;
  const [definition, keyChange] = packageRepo('x', options).diff(state, noPriorChanges);
  expect(definition?.text?.after).toContain('Suites: bookworm\nComponents: main contrib\nSigned-By');
  expect(definition?.path).toBe('update /etc/apt/sources.list.d/x.sources');
  expect(keyChange).toEqual({ path: 'install key', to: 'https://example.org/key' });
  expect(() => packageRepo('x', options).diff({ ...state, manager: 'dnf' }, noPriorChanges)).toThrow(
    'package repository x has no definition for dnf',
  );
  const rpmOnly = packageRepo('x', { rpm: { baseurl: 'http://x', key } });
  expect(() => rpmOnly.diff(state, noPriorChanges)).toThrow('has no definition for apt');
});
