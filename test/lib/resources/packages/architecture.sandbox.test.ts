import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { chmod, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { noConflictingPackages } from '../../../../lib/resources/packages/conflicting.ts';
import { pkg } from '../../../../lib/resources/packages/package.ts';
import { pkgAbsent } from '../../../../lib/resources/packages/package-absent.ts';
import { pkgFile } from '../../../../lib/resources/packages/package-file.ts';
import { packageVersion } from '../../../../lib/resources/packages/package-probe.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { indexDeb } from '../../../support/package-fixtures.ts';
import { packageSandbox } from '../../../support/package-sandbox.ts';
import { converge, runOn } from '../../../support/resource-harness.ts';

// Runs the real apt and dnf in an overlay, with packages for this machine's architecture and for 32-bit x86.
const run = (program: string, ...args: string[]) => execFileSync(program, args, { stdio: 'pipe' }).toString().trim();
let dir: string;
let debNative: string;
let rpmNative: string;

function buildDeb(name: string, version: string, architecture: string, folder = 'deb'): void {
  const root = join(dir, `${name}_${version}_${architecture}`);
  mkdirSync(join(root, 'DEBIAN'), { recursive: true });
  mkdirSync(join(dir, folder), { recursive: true });
  const multiArch = architecture === 'all' ? '' : 'Multi-Arch: same\n';
  const fields = `Package: ${name}\nVersion: ${version}\nArchitecture: ${architecture}\n${multiArch}`;
  writeFileSync(join(root, 'DEBIAN/control'), `${fields}Maintainer: Test <test@example.org>\nDescription: test\n`);
  run('dpkg-deb', '-Znone', '--build', root, join(dir, folder));
}

function buildRpm(version: string, architecture: string): void {
  const spec = join(dir, 'k.spec');
  writeFileSync(
    spec,
    `Name: k1.0\nVersion: ${version}\nRelease: 1\nSummary: test\nLicense: none\n%description\n%files\n`,
  );
  run('rpmbuild', '-bb', '--target', architecture, '-D', `_topdir ${dir}/top`, '-D', `_rpmdir ${dir}/rpm`, spec);
}

beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'konverge-architecture-'));
  await chmod(dir, 0o755);
  debNative = run('dpkg', '--print-architecture');
  rpmNative = run('rpm', '--eval', '%{_arch}');
  for (const version of ['1', '2']) {
    for (const architecture of [debNative, 'i386']) buildDeb('libk', `${version}-1`, architecture);
    for (const architecture of [rpmNative, 'i686']) buildRpm(version, architecture);
  }
  buildDeb('k-data', '1-1', 'all');
  buildDeb('k-local', '1-1', 'all', 'local');
  await indexDeb(join(dir, 'deb'));
  run('createrepo_c', '-q', join(dir, 'rpm'));
});
afterAll(() => rm(dir, { recursive: true }));

describe('with apt', () => {
  async function host() {
    const box = await packageSandbox();
    // apt and dpkg are much faster with a database of one package. dpkg 1.20 denies multiarch support unless it is dpkg.
    await box.inside(sh`
rm -rf /etc/apt/sources.list.d/* /var/lib/apt/lists/*
printf 'Package: dpkg\nStatus: install ok installed\nArchitecture: all\nVersion: 2\nMaintainer: m\nDescription: d\n' >/var/lib/dpkg/status
: >/var/lib/dpkg/info/dpkg.list; : >/var/lib/dpkg/triggers/File
echo ${`deb [trusted=yes] file:${dir}/deb ./`} >/etc/apt/sources.list
dpkg --add-architecture i386`);
    return {
      ...box,
      list: () => box.inside(sh`dpkg-query -W -f '\${Architecture} \${Version} \${Status},' libk || :`),
    };
  }

  test('installs, pins, holds, upgrades and removes one architecture', async () => {
    const box = await host();
    const foreign = pkg('libk:i386', { version: '1', hold: true });
    expect(await converge('dash', foreign, box)).toEqual([
      { path: 'install libk:i386', to: '1' },
      { path: 'hold libk:i386' },
    ]);
    expect(await box.list()).toBe('i386 1-1 hold ok installed,');
    await expect(converge('dash', pkg('libk:i386', { latest: true }), box)).rejects.toThrow('libk:i386 is held');
    expect(await converge('dash', pkg('libk:i386', { latest: true, hold: false }), box)).toContainEqual({
      path: 'libk:i386',
      from: '1-1',
      to: '2-1',
    });
    const native = [`libk:${debNative}`, `k-data:${debNative}`];
    expect(await converge('busybox sh', pkg(native), box)).toHaveLength(2);
    const spellings = [...native, 'libk:native', 'libk:any', 'k-data:all', 'libk:i386'];
    expect(await converge('bash --posix', pkg(spellings), box)).toEqual([]);
    await expect(converge('dash', noConflictingPackages(['libk:i386'], 'no'), box)).rejects.toThrow('libk:i386 2-1');

    const remove = pkgAbsent(native, { dependents: 'refuse', purge: true });
    expect((await converge('dash', remove, box)).filter(({ from }) => from).map(({ path }) => path)).toEqual(native);
    expect(await box.list()).toBe('i386 2-1 install ok installed,');
    const probes = [packageVersion('libk:i386'), packageVersion(native[0] ?? '')];
    const versions = [];
    for (const probe of probes) versions.push(probe.parse((await runOn('dash', probe.script, box)).stdout));
    expect(versions).toEqual(['2-1', undefined]);
  });

  test('tells package files apart by architecture, and removes all architectures of a plain name', async () => {
    const box = await host();
    const file = (architecture: string) => pkgFile({ from: join(dir, `deb/libk_1-1_${architecture}.deb`) });
    for (const architecture of ['i386', debNative])
      expect(await converge('dash', file(architecture), box)).toHaveLength(1);
    expect(await converge('busybox sh', file('i386'), box)).toEqual([]);
    expect((await box.list()).match(/ok installed/g)).toHaveLength(2);
    await converge('dash', pkgAbsent('libk', { dependents: 'refuse', purge: true }), box);
    expect(await box.list()).toBe('');
  });

  test('explains an architecture that the host does not have', async () => {
    await expect(converge('dash', pkg(['libk:s390x']), await host())).rejects.toMatchObject({
      code: 'PackageMissing',
      details: { fix: expect.stringContaining('dpkg --add-architecture') },
    });
  });

  test.each([
    ['k-local', {}],
    ['k-local', { version: '1', hold: true }],
    [['k-local:all', 'k-data'], { latest: true }],
  ])('completes the unpacked local package %j with %j in one run', async (names, options) => {
    const box = await host();
    await box.inside(sh`dpkg --unpack ${dir}/local/k-local_1-1_all.deb`);
    expect((await converge('dash', pkg(names, options), box))[0]).toMatchObject({ from: '1-1 unpacked' });
  });
});

test.runIf(process.arch === 'x64')('with dnf, a name can have an architecture', async () => {
  const box = await packageSandbox();
  await box.inside(sh`
: >/var/lib/dpkg/status
rm -rf /etc/yum.repos.d/* /var/cache/dnf && mkdir -p /etc/yum.repos.d /etc/dnf && echo '[main]' >/etc/dnf/dnf.conf
printf '[ours]\nname=ours\nbaseurl=file://%s/rpm\ngpgcheck=0\n' ${dir} >/etc/yum.repos.d/ours.repo`);
  const list = () => box.inside(sh`rpm -qa | sort`);
  await converge('dash', pkg('k1.0.i686', { version: '1', hold: true }), box);
  expect(await list()).toBe('k1.0-1-1.i686\n');
  await converge('dash', pkg('k1.0.i686', { hold: false }), box);
  const file = pkgFile(join(dir, 'rpm/x86_64/k1.0-1-1.x86_64.rpm'));
  expect(await converge('dash', file, box)).toEqual([{ path: 'install k1.0', to: '1-1' }]);
  expect(await converge('busybox sh', pkg(['k1.0', 'k1.0.i686', 'k1.0.x86_64']), box)).toEqual([]);
  const remove = pkgAbsent('k1.0.i686', { dependents: 'refuse' });
  expect(await converge('dash', remove, box)).toEqual([{ path: 'k1.0.i686', from: '1-1' }]);
  expect(await list()).toBe('k1.0-1-1.x86_64\n');
});
