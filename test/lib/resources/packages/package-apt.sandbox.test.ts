import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { pkg } from '../../../../lib/resources/packages/package.ts';
import { pkgAbsent } from '../../../../lib/resources/packages/package-absent.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { debRepository } from '../../../support/package-fixtures.ts';
import { emptyDebianHost, type PackageSandbox, packageSandbox } from '../../../support/package-sandbox.ts';
import { converge, probeOn, shells } from '../../../support/resource-harness.ts';

// Runs the real apt and dpkg in an overlay, with a repository of generated packages.
let dir: string;
let repo: string;

beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'konverge-apt-'));
  repo = await debRepository(dir, [
    ...['1.29.5-1.1', '1.29.6-1.1', '1.29.60-1.1'].flatMap((version) => [
      { name: 'kubeadm', version, depends: ['kubelet'] },
      { name: 'kubelet', version, service: true },
    ]),
    { name: 'k-app', version: '1-1', head: ['Recommends: k-extra'] },
    { name: 'k-extra', version: '1-1' },
  ]);
});
afterAll(() => rm(dir, { recursive: true }));

/** Creates a Debian host that has only the test repository and no package lists. */
async function host(): Promise<PackageSandbox> {
  const box = await packageSandbox();
  await box.inside(sh`
${emptyDebianHost}
echo ${`deb [trusted=yes] file:${repo} ./`} >/etc/apt/sources.list`);
  return box;
}

const takeSystemctlLog = (box: PackageSandbox): Promise<string> =>
  box.inside(sh`cat /var/systemctl.log; : >/var/systemctl.log`);
const pair = ['kubeadm', 'kubelet'];

describe('pkg on a host with apt', () => {
  test('installs and holds a version without starting services, and an upgrade restarts running ones', async () => {
    const box = await host();
    expect(await converge('dash', pkg(pair, { version: '1.29.5', hold: true }), box)).toEqual([
      { path: 'install kubeadm', to: '1.29.5' },
      { path: 'install kubelet', to: '1.29.5' },
      { path: 'hold kubeadm' },
      { path: 'hold kubelet' },
    ]);
    const first = await takeSystemctlLog(box);
    expect(first).toMatch(/daemon-reload/);
    expect(first).not.toMatch(/ start /);
    await box.inside(sh`echo mine >/etc/kubelet.conf`);

    const newer = pkg(pair, { version: '1.29.6', hold: true });
    expect(await converge('busybox sh', newer, box)).toEqual([
      { path: 'kubeadm', from: '1.29.5-1.1', to: '1.29.6' },
      { path: 'kubelet', from: '1.29.5-1.1', to: '1.29.6' },
    ]);
    expect(await takeSystemctlLog(box)).toMatch(/^(--quiet --system )?try-restart kubelet.service$/m);
    expect(await box.inside(sh`cat /etc/kubelet.conf; apt-mark showhold`)).toBe('mine\nkubeadm\nkubelet\n');
    for (const shell of shells) expect(await converge(shell, newer, box)).toEqual([]);
  });

  test('downgrades only with allowDowngrade', async () => {
    const box = await host();
    await converge('dash', pkg(pair, { version: '1.29.6-1.1' }), box);
    const older = converge('dash', pkg(pair, { version: '1.29.5' }), box);
    await expect(older).rejects.toThrow('cannot downgrade kubeadm from 1.29.6-1.1 to 1.29.5');
    const changes = await converge('dash', pkg(pair, { version: '1.29.5', allowDowngrade: true }), box);
    expect(changes[0]).toEqual({ path: 'kubeadm', from: '1.29.6-1.1', to: '1.29.5 (downgrade)' });
  });

  test('completes an interrupted installation and releases a hold', async () => {
    const box = await host();
    await box.inside(sh`apt-get update >/dev/null && dpkg --unpack ${repo}/kubelet_1.29.6-1.1_all.deb`);
    expect(await converge('bash --posix', pkg('kubelet'), box)).toEqual([
      { path: 'kubelet', from: '1.29.6-1.1 unpacked', to: 'installed' },
    ]);
    await box.inside(sh`apt-mark hold kubelet`);
    expect(await converge('dash', pkg('kubelet', { hold: false }), box)).toEqual([{ path: 'unhold kubelet' }]);
  });

  test('updates the package lists if they lack the version', async () => {
    const box = await host();
    await box.inside(sh`
mkdir /opt/repo && cp ${repo}/kubelet_1.29.5* /opt/repo/ && cd /opt/repo && apt-ftparchive packages . >Packages
echo 'deb [trusted=yes] file:/opt/repo ./' >/etc/apt/sources.list && apt-get update
cp ${repo}/kubelet_1.29.6-* /opt/repo/ && apt-ftparchive packages . >Packages`);
    await converge('dash', pkg('kubelet', { version: '1.29.6' }), box);
    expect((await probeOn('dash', pkg('kubelet'), box)).packages[0]?.version).toBe('1.29.6-1.1');
  });

  test('lists the available versions if the pinned one is missing', async () => {
    const box = await host();
    await expect(converge('dash', pkg(pair, { version: '1.29.7' }), box)).rejects.toMatchObject({
      code: 'PackageMissing',
      message: expect.stringMatching(/kubeadm 1\.29\.7: .* 1\.29\.60-1\.1, 1\.29\.6-1\.1, 1\.29\.5-1\.1$/),
      details: {
        touched: false,
        fix: expect.stringContaining('configure the repository that provides kubeadm 1.29.7'),
      },
    });
    await expect(converge('dash', pkg('kubelett'), box)).rejects.toMatchObject({
      message: expect.stringContaining('kubelett: unknown package'),
      details: { fix: expect.stringContaining('packageRepo') },
    });
  });
});

test('pkgAbsent removes a package and keeps its configuration', async () => {
  const box = await host();
  await converge('dash', pkg('kubelet', { hold: true }), box);

  const changes = await converge('dash', pkgAbsent(['kubelet', 'nothing']), box);
  expect(changes).toEqual([{ path: 'kubelet', from: '1.29.60-1.1' }, { path: 'unhold kubelet' }]);
  expect(await box.inside(sh`ls /etc/kubelet.conf`)).toBe('/etc/kubelet.conf\n');
  expect(await converge('dash', pkgAbsent('kubelet'), box)).toEqual([]);
});

test.each([false, true])('pkg with recommends: %s', async (recommends) => {
  const box = await host();
  await converge('dash', pkg('k-app', { recommends }), box);
  expect(await converge('dash', pkg('k-extra'), box)).toMatchObject([
    { path: recommends ? 'mark k-extra as manually installed' : 'install k-extra' },
  ]);
});
