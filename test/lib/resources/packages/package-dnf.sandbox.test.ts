import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { pkg } from '../../../../lib/resources/packages/package.ts';
import { pkgAbsent } from '../../../../lib/resources/packages/package-absent.ts';
import { sh } from '../../../../lib/script/sh.ts';
import { rpmRepository } from '../../../support/package-fixtures.ts';
import { type PackageSandbox, packageSandbox } from '../../../support/package-sandbox.ts';
import { converge, probeOn, shells } from '../../../support/resource-harness.ts';

// Runs the real dnf and rpm in an overlay, with a repository of generated packages.
let dir: string;
let repo: string;

beforeAll(async () => {
  dir = await mkdtemp(join(tmpdir(), 'konverge-dnf-'));
  repo = await rpmRepository(dir, [
    ...['1.29.5-150500.1.1', '1.29.6-150500.1.1', '1.29.60-150500.1.1'].flatMap((version) => [
      { name: 'kubeadm', version, depends: ['kubelet'] },
      { name: 'kubelet', version },
    ]),
    { name: 'iptables-nft', version: '1.8.8-6', provides: ['iptables = 1.8.8'] },
    { name: 'k-app', version: '1-1', head: ['Recommends: k-extra'] },
    { name: 'k-extra', version: '1-1' },
  ]);
});
afterAll(() => rm(dir, { recursive: true }));

/** Creates a host that has only the test repository and an empty dpkg database, like RHEL with dpkg from EPEL. */
async function host(configuration = '[main]\ngpgcheck=1\n'): Promise<PackageSandbox> {
  const box = await packageSandbox();
  await box.inside(sh`
: >/var/lib/dpkg/status
rm -rf /etc/yum.repos.d/* /var/cache/dnf && mkdir -p /etc/yum.repos.d /etc/dnf
printf %s ${configuration} >/etc/dnf/dnf.conf
printf '[ours]\nname=ours\nbaseurl=file://%s\ngpgcheck=0\n' ${repo} >/etc/yum.repos.d/ours.repo`);
  return box;
}

/** A stub that wraps this machine's dnf to imitate the differences of dnf5 before 5.4.3. */
const likeDnf5 = `#!/usr/bin/python3
import subprocess, sys
words = sys.argv[1:]
if any(word.startswith('--disableexcludes') for word in words): sys.exit('Unknown argument "--disableexcludes=all"')
if '--' in words: sys.exit('Unknown argument "--"')
if 'mark' in words:
  reason = words.index('mark') + 1
  if words[reason] != 'user': sys.exit('Unknown argument for command "mark"')
  words[reason] = 'install'
if '--qf' in words: words[words.index('--qf') + 1] += '@@'
done = subprocess.run(['/usr/bin/dnf-3', *words], stdout=subprocess.PIPE, text=True)
sys.stdout.write(done.stdout.replace('@@\\n', '').replace(' weak-dependency', ' Weak Dependency'))
sys.exit(done.returncode)
`;

const pair = ['kubeadm', 'kubelet'];

describe('pkg on a host with dnf', () => {
  test('installs and holds a version, and upgrades despite the hold', async () => {
    const box = await host();
    expect(await converge('dash', pkg(pair, { version: '1.29.5', hold: true }), box)).toEqual([
      { path: 'install kubeadm', to: '1.29.5' },
      { path: 'install kubelet', to: '1.29.5' },
      { path: 'hold kubeadm' },
      { path: 'hold kubelet' },
    ]);
    expect(await box.inside(sh`cat /etc/dnf/dnf.conf`)).toBe('[main]\nexcludepkgs=kubeadm kubelet\ngpgcheck=1\n');
    expect(await box.inside(sh`dnf -y upgrade`)).toMatch(/Nothing to do/);

    const newer = pkg(pair, { version: '1.29.6', hold: true });
    expect(await converge('busybox sh', newer, box)).toEqual([
      { path: 'kubeadm', from: '1.29.5-150500.1.1', to: '1.29.6' },
      { path: 'kubelet', from: '1.29.5-150500.1.1', to: '1.29.6' },
    ]);
    for (const shell of shells) expect(await converge(shell, newer, box)).toEqual([]);
    expect(await converge('dash', pkg('kubelet', { hold: false }), box)).toHaveLength(1);
    expect(await box.inside(sh`cat /etc/dnf/dnf.conf`)).toBe('[main]\nexcludepkgs=kubeadm\ngpgcheck=1\n');
  });

  test('downgrades only with allowDowngrade', async () => {
    const box = await host();
    await converge('dash', pkg(pair, { version: '1.29.6-150500.1.1' }), box);
    const older = converge('dash', pkg(pair, { version: '1.29.5' }), box);
    await expect(older).rejects.toMatchObject({ code: 'Refused', details: { touched: false } });
    await converge('dash', pkg(pair, { version: '1.29.5', allowDowngrade: true }), box);
    expect((await probeOn('dash', pkg('kubelet'), box)).packages[0]?.version).toBe('1.29.5-150500.1.1');
  });

  test('accepts a providing package, except for a pinned version or a removal', async () => {
    const box = await host();
    await converge('dash', pkg('iptables'), box);
    expect(await converge('dash', pkg('iptables'), box)).toEqual([]);
    const state = await probeOn('dash', pkg('iptables'), box);
    expect(pkg('iptables', { version: '1.8.8' }).diff(state, { changed: () => false })).toHaveLength(1);
    expect(pkgAbsent('iptables').diff(state, { changed: () => false })).toEqual([]);
  });

  test('reports missing versions, unknown packages and excluded packages', async () => {
    const box = await host('[main]\nexclude=iptables-n*\n');
    await expect(converge('dash', pkg('kubelet', { version: '1.29.7' }), box)).rejects.toMatchObject({
      code: 'PackageMissing',
      message: expect.stringContaining('versions are 1.29.60-150500.1.1, 1.29.6-150500.1.1, 1.29.5-150500.1.1'),
    });
    await expect(converge('dash', pkg(['kubelet', 'kubelett']), box)).rejects.toMatchObject({
      code: 'PackageMissing',
      message: expect.stringContaining('kubelett: unknown package'),
    });
    await expect(converge('dash', pkg('iptables-nft'), box)).rejects.toMatchObject({
      code: 'CommandFailed',
      details: { fix: expect.stringContaining('remove the exclude for iptables-nft') },
    });
    await box.inside(sh`echo gone >/etc/yum.repos.d/ours.repo`);
    await expect(converge('dash', pkg('kubelet'), box)).rejects.toMatchObject({ code: expect.any(String) });
  });

  test('releasing a package from a glob keeps the other matches excluded', async () => {
    const box = await host('[main]\nexclude=kube* docker\n');
    await converge('dash', pkg(pair, { version: '1.29.5' }), box);
    expect(await converge('dash', pkg('kubelet', { hold: false }), box)).toEqual([{ path: 'unhold kubelet' }]);
    expect(await box.inside(sh`cat /etc/dnf/dnf.conf`)).toBe('[main]\nexcludepkgs=kubeadm docker\n');
    expect(await converge('dash', pkg('kubelet', { hold: false }), box)).toEqual([]);
  });

  test('works with a stub of an early dnf5, which has other options, marks and query rows', async () => {
    const box = await host();
    await box.inside(sh`printf %s ${likeDnf5} >/usr/bin/dnf5; chmod 755 /usr/bin/dnf5; ln -sf dnf5 /usr/bin/dnf`);
    await converge('dash', pkg(pair, { version: '1.29.5', hold: true }), box);
    expect(await converge('dash', pkg(pair, { version: '1.29.6', hold: true }), box)).toHaveLength(2);

    await converge('dash', pkg('k-app', { recommends: true }), box);
    expect(await converge('dash', pkg('k-extra'), box)).toMatchObject([{ path: 'mark k-extra as manually installed' }]);
    for (const shell of shells) expect(await converge(shell, pkg('k-extra', { latest: true }), box)).toEqual([]);
    expect(await converge('dash', pkgAbsent('k-app'), box)).toHaveLength(1);
  });

  test('pkgAbsent removes a package and keeps its dependencies', async () => {
    const box = await host();
    await converge('dash', pkg(pair, { hold: true }), box);
    expect(await converge('dash', pkgAbsent('kubeadm'), box)).toEqual([
      { path: 'kubeadm', from: '1.29.60-150500.1.1' },
    ]);
    expect(await converge('dash', pkgAbsent('kubeadm'), box)).toEqual([]);
    expect(await converge('dash', pkg('kubelet'), box)).toEqual([]);
  });
});

test.each([false, true])('pkg with recommends: %s', async (recommends) => {
  const box = await host();
  await converge('dash', pkg('k-app', { recommends }), box);
  expect(await converge('dash', pkg('k-extra'), box)).toMatchObject([
    { path: recommends ? 'mark k-extra as manually installed' : 'install k-extra' },
  ]);
});
