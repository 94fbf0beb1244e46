import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { pkg, pkgUpgrade } from '../../../../lib/resources/packages/package.ts';
import { pkgAbsent } from '../../../../lib/resources/packages/package-absent.ts';
import { pkgFile } from '../../../../lib/resources/packages/package-file.ts';
import { packageVersion } from '../../../../lib/resources/packages/package-probe.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { debRepository, type FakePackage, rpmRepository } from '../../../support/package-fixtures.ts';
import { type PackageSandbox, packageSandbox } from '../../../support/package-sandbox.ts';
import { converge, noPriorChanges, probeOn, runOn } from '../../../support/resource-harness.ts';

// Runs the real apt, dpkg, dnf and rpm in an overlay, with repositories of generated packages.
const packages: readonly FakePackage[] = [
  { name: 'base', version: '1.0-1' },
  { name: 'base', version: '2.0-1' },
  { name: 'app', version: '1.0-1', depends: ['base'], provides: ['one-provider', 'two-providers'] },
  { name: 'plugin', version: '1.0-1', depends: ['app'] },
];
let dir: string;
const repos = { apt: '', dnf: '' };
type Manager = keyof typeof repos;

beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'konverge-transactions-'));
  repos.apt = await debRepository(dir, [
    ...packages,
    { name: 'rival', version: '1.0-1', provides: ['two-providers (= 1)', 'plugin'], head: ['Conflicts: app'] },
    { name: 'openssh-server', version: '99-1', depends: ['base'] },
    { name: 'vital', version: '1.0-1', depends: ['app'], head: ['Essential: yes'] },
  ]);
  repos.dnf = await rpmRepository(dir, packages);
});
afterAll(() => rm(dir, { recursive: true }));

const packageFile = (manager: Manager, name: string, version = '1.0-1'): string =>
  manager === 'apt' ? `${repos.apt}/${name}_${version}_all.deb` : `${repos.dnf}/noarch/${name}-${version}.noarch.rpm`;

/** Creates a host without repository metadata, on which version 1.0-1 of `installed` is installed. */
async function host(manager: Manager, ...installed: readonly string[]): Promise<PackageSandbox> {
  const box = await packageSandbox();
  const files = installed.map((name) => packageFile(manager, name));
  // A database of one package makes apt and dpkg start faster.
  await box.inside(
    manager === 'apt'
      ? sh`
rm -rf /etc/apt/sources.list.d/* /var/lib/apt/lists/* /var/lib/dpkg/triggers/*
printf 'Package: placeholder\nStatus: install ok installed\nVersion: 1\nArchitecture: all\n' >/var/lib/dpkg/status
echo ${`deb [trusted=yes] file:${repos.apt} ./`} >/etc/apt/sources.list
${files.length === 0 ? sh`` : sh`dpkg -i ${files}`}`
      : sh`
: >/var/lib/dpkg/status
rm -rf /etc/yum.repos.d/* /var/cache/dnf && mkdir -p /etc/yum.repos.d /etc/dnf && echo '[main]' >/etc/dnf/dnf.conf
printf '[ours]\nname=ours\nbaseurl=file://%s\ngpgcheck=0\n' ${repos.dnf} >/etc/yum.repos.d/ours.repo
${files.length === 0 ? sh`` : sh`rpm -i ${files}`}`,
  );
  return box;
}

async function versionOf(name: string, box: PackageSandbox): Promise<string | undefined> {
  const probe = packageVersion(name);
  return probe.parse((await runOn('dash', probe.script, box)).stdout);
}

const refusal = (text: string) => ({ code: 'Refused', message: expect.stringContaining(text) });

describe.each<Manager>(['apt', 'dnf'])('with %s', (manager) => {
  test('pkgAbsent lists indirect dependents, or refuses to remove them', async () => {
    const box = await host(manager, 'base', 'app', 'plugin');
    const careful = converge('busybox sh', pkgAbsent(['base', 'app'], { dependents: 'refuse' }), box);
    await expect(careful).rejects.toMatchObject(refusal('would also remove plugin'));
    const changes = await converge('dash', pkgAbsent('base'), box);
    expect(changes.map(({ path }) => path).toSorted()).toEqual(['app (dependent)', 'base', 'plugin (dependent)']);
    expect(await versionOf('plugin', box)).toBeUndefined();
  });

  test('latest finds an upgrade that the cached metadata lacks, and respects a hold', async () => {
    const box = await host(manager, 'base');
    await converge('dash', pkg('base', { hold: true }), box);
    await expect(converge('dash', pkg('base', { latest: true }), box)).rejects.toMatchObject(refusal('base is held'));
    expect(await converge('bash --posix', pkg(['base', 'app'], { latest: true, hold: false }), box)).toEqual([
      { path: 'install app' },
      { path: 'base', from: '1.0-1', to: '2.0-1' },
      { path: 'unhold base' },
    ]);
    expect(await versionOf('base', box)).toBe('2.0-1');
  });

  test('pkgUpgrade upgrades every package', async () => {
    const box = await host(manager, 'base', 'app');
    expect(await converge('dash', pkgUpgrade(), box)).toMatchObject([{ to: '2.0-1' }]);
    expect(await versionOf('base', box)).toBe('2.0-1');
  });

  test('pkgFile installs a file with its dependencies, and downgrades only on request', async () => {
    const box = await host(manager);
    expect(await converge('dash', pkgFile(packageFile(manager, 'app')), box)).toEqual([
      { path: 'install app', to: '1.0-1' },
    ]);
    const older = packageFile(manager, 'base');
    await expect(converge('busybox sh', pkgFile(older), box)).rejects.toMatchObject(refusal('cannot downgrade base'));
    expect(await converge('dash', pkgFile(older, { allowDowngrade: true }), box)).toEqual([
      { path: 'base', from: '2.0-1', to: '1.0-1 (downgrade)' },
    ]);
  });

  test('pkgFile refuses a missing file, a file that is no package, and the other format', async () => {
    const box = await host(manager);
    const [own, other] = manager === 'apt' ? ['deb', 'rpm'] : ['rpm', 'deb'];
    await box.inside(sh`echo '<html>' >${`/opt/page.${own}`}`);
    for (const [path, text] of [
      [`/opt/missing.${own}`, 'is missing'],
      [`/opt/page.${own}`, 'not a valid'],
      [`/opt/a.${other}`, `with ${manager}`],
    ] as const) {
      await expect(converge('dash', pkgFile(path), box)).rejects.toMatchObject(refusal(text));
    }
  });
});

describe('with apt', () => {
  test('purge deletes the configuration of the named package only, also after an earlier removal', async () => {
    const box = await host('apt', 'base', 'app', 'plugin');
    await converge('dash', pkgAbsent('app', { purge: true }), box);
    expect(await box.inside(sh`ls /etc/app.conf /etc/plugin.conf 2>/dev/null; :`)).toBe('/etc/plugin.conf\n');
    expect(await converge('dash', pkgAbsent('plugin', { purge: true }), box)).toEqual([
      { path: 'delete the configuration of plugin' },
    ]);
  });

  test('pkgFile copies a file from the controller once, keeps one version, and keeps no invalid file', async () => {
    const box = await host('apt');
    const copies = (): Promise<string> => box.inside(sh`ls /var/lib/konverge/packages | wc -l`);
    const [older, newer] = [packageFile('apt', 'base'), packageFile('apt', 'base', '2.0-1')];
    expect(await converge('dash', pkgFile({ from: older }), box)).toEqual([{ path: 'install base_1.0-1_all.deb' }]);
    expect(await converge('dash', pkgFile({ from: older }), box)).toEqual([]);
    await box.inside(sh`apt-mark hold base`);
    await converge('dash', pkgFile({ from: newer }), box);
    expect([await versionOf('base', box), await box.inside(sh`apt-mark showhold`)]).toEqual(['2.0-1', 'base\n']);
    await writeFile(join(dir, 'page.deb'), '<html>');
    for (const from of [older, join(dir, 'page.deb')])
      await expect(converge('dash', pkgFile({ from }), box)).rejects.toMatchObject({ code: 'Refused' });
    expect(await copies()).toBe('1\n');
  });

  test('pkgAbsent refuses to take sshd or an essential package with it', async () => {
    const box = await host('apt', 'base', 'app');
    await box.inside(sh`dpkg -i ${packageFile('apt', 'openssh-server', '99-1')}`);
    await expect(converge('dash', pkgAbsent('base'), box)).rejects.toMatchObject(refusal('remove openssh-server'));
    await box.inside(sh`dpkg -i ${packageFile('apt', 'vital')}`);
    await expect(converge('dash', pkgAbsent('app'), box)).rejects.toMatchObject(refusal('essential'));
  });

  test('a virtual package is installed through its only provider, and a conflict is listed', async () => {
    const box = await host('apt');
    await expect(converge('dash', pkg('two-providers'), box)).rejects.toMatchObject(refusal('app, rival'));
    expect(await converge('dash', pkg('one-provider'), box)).toEqual([{ path: 'install one-provider' }]);
    expect(await converge('busybox sh', pkg(['two-providers', 'one-provider']), box)).toEqual([]);
    expect(await converge('dash', pkg('rival'), box)).toEqual([
      { path: 'install rival' },
      { path: 'app (conflict)', from: '1.0-1' },
    ]);
    expect(await converge('bash --posix', pkg('two-providers'), box)).toEqual([]);
    // rival provides plugin, but a real package of that name exists.
    const real = pkg('plugin');
    expect(real.diff(await probeOn('dash', real, box), noPriorChanges)[0]).toEqual({ path: 'install plugin' });
  });

  test('the probe for latest leaves the lists unchanged, and an unreadable repository fails the run', async () => {
    const box = await host('apt', 'base');
    const latest = pkg('base', { latest: true });
    expect((await probeOn('dash', latest, box)).plan?.packages).toHaveLength(1);
    expect(await box.inside(sh`ls /var/lib/apt/lists; ls -d /var/tmp/konverge-apt.* 2>/dev/null; :`)).toBe('');
    await box.inside(sh`echo 'deb [trusted=yes] file:/opt/gone ./' >/etc/apt/sources.list`);
    await expect(converge('dash', latest, box)).rejects.toMatchObject({ code: 'CommandFailed' });
  });
});

test('dnf reports an sshd that rejects the new OpenSSL and cannot be upgraded', async () => {
  const box = await host('dnf');
  // A stub of sshd.
  await box.inside(sh`rm -f /usr/sbin/sshd
printf '#!/bin/sh\necho "OpenSSL version mismatch. Built against 30000070" >&2; exit 255\n' >/usr/sbin/sshd
chmod 755 /usr/sbin/sshd`);
  await expect(converge('dash', pkg('base'), box)).rejects.toMatchObject({
    code: 'CommandFailed',
    details: { fix: expect.stringContaining('no new SSH login') },
  });
});

test('dnf upgrades OpenSSH if sshd rejects the new OpenSSL', async () => {
  const box = await host('dnf');
  // Stubs: sshd fails until dnf is asked to upgrade OpenSSH.
  await box.inside(sh`rm -f /usr/sbin/sshd /usr/bin/dnf
printf '#!/bin/sh\n[ -e /opt/upgraded ] || echo "OpenSSL version mismatch" >&2\n' >/usr/sbin/sshd
printf '#!/bin/sh\ncase "$*" in *"upgrade openssh"*) : >/opt/upgraded ;; *) exec dnf-3 "$@" ;; esac\n' >/usr/bin/dnf
chmod 755 /usr/sbin/sshd /usr/bin/dnf`);
  await converge('dash', pkg('base'), box);
  expect(await box.inside(sh`ls /opt/upgraded`)).toBe('/opt/upgraded\n');
});

test.each<[string, () => unknown]>([
  ['latest with a version', () => pkg('a', { latest: true, version: '1' })],
  ['the version latest', () => pkg('a', { version: 'latest' })],
  // @ts-expect-error JavaScript callers can pass any value.
  ['an unknown value of dependents', () => pkgAbsent('a', { dependents: 'keep' })],
  ['a file without the extension', () => pkgFile('/opt/a.tar')],
  ['a file pattern', () => pkgFile('/opt/*.deb')],
  ['a missing file on the controller', () => pkgFile({ from: '/nowhere/a.deb' })],
  ['a relative path', () => pkgFile('a.deb')],
])('%s is bad input', (_, create) => {
  expect(create).toThrow(expect.objectContaining({ code: 'BadInput' }));
});
