import { describe, expect, test } from 'vitest';
import { findResource, planRole, resourceTitles } from '../../../entries/testing.ts';
import { kubePackages } from '../../../roles/kube-packages/index.ts';
import { noPriorChanges, runOn, shells } from '../../support/resource-harness.ts';
import { sandbox } from '../../support/sandbox.ts';

const key = { url: 'https://pkgs.k8s.io/core:/stable:/v1.29/deb/Release.key' };
const vars = {
  version: '1.29.6',
  deb: { uri: 'https://pkgs.k8s.io/core:/stable:/v1.29/deb/', suite: '/', key },
  rpm: { baseurl: 'https://pkgs.k8s.io/core:/stable:/v1.29/rpm/', key },
};
const title = 'pkg kubeadm kubelet kubectl';

test('plans the repository, the packages and an enabled kubelet', async () => {
  expect(resourceTitles(await planRole(kubePackages(vars)))).toEqual([
    'packageRepo kubernetes',
    title,
    'pkg kubernetes-cni',
    'service kubelet.service',
  ]);
});

test('rejects a version without a patch number', () => {
  expect(() =>
    kubePackages({ ...vars, version: '1.29' }).prepare({ name: 'a', address: 'b', groups: [], vars: {} }, []),
  ).toThrow(/version.*1\.29|1\.29.*version/s);
});

/** Probe output for the three packages on a host that has or has not joined a cluster. */
const probeOutput = (version: string, joined: boolean, kubelet = 'installed') =>
  Buffer.from(
    [
      'apt',
      ...['kubeadm', 'kubectl'].map((name) => `${name}\t${version}\tinstalled\thold`),
      `kubelet\t${version}\t${kubelet}\thold`,
      '# dnf.conf',
      '',
      `# in a cluster`,
      joined ? 'yes' : '',
      '',
    ].join('\n'),
  );

describe('the version', () => {
  test.each([
    ['is changed on a host that has not joined', probeOutput('1.29.5-1.1', false), {}, 3],
    ['is left alone on a node that has it', probeOutput('1.29.6-1.1', true), {}, 0],
    [
      'is reinstalled on a node after an interrupted installation',
      probeOutput('1.29.6-1.1', true, 'half-configured'),
      {},
      1,
    ],
    ['is changed on a node if upgrade is set', probeOutput('1.29.5-1.1', true), { upgrade: true }, 3],
  ])('%s', async (_, output, overrides, count) => {
    const packages = findResource(await planRole(kubePackages({ ...vars, ...overrides })), title);
    expect(packages.refuse?.(packages.probe.parse(output))).toBeUndefined();
    expect(packages.diff(packages.probe.parse(output), noPriorChanges)).toHaveLength(count);
  });

  test('is not changed on a node without upgrade', async () => {
    const packages = findResource(await planRole(kubePackages(vars)), title);
    const state = packages.probe.parse(probeOutput('1.28.9-1.1', true));
    expect(packages.refuse?.(state)).toMatchObject({
      code: 'Refused',
      message: expect.stringMatching(/kubeadm 1\.28\.9-1\.1.* 1\.29\.6/),
    });
  });

  test.each(shells)('is probed together with the cluster membership, in %s', async (shell) => {
    const box = await sandbox();
    const packages = findResource(await planRole(kubePackages(vars)), title);
    const probe = async () => packages.probe.parse((await runOn(shell, packages.probe.script, box.environment)).stdout);
    expect(await probe()).toMatchObject({ joined: false });
    await box.put('/etc/kubernetes/kubelet.conf', '');
    expect(await probe()).toMatchObject({ joined: true, packages: { manager: 'apt' } });
  });
});

test.each([
  ['kubernetes-cni\t1.2.0\tinstalled\tinstall\n', { changed: () => true }, ['hold kubernetes-cni']],
  ['kubernetes-cni\t1.2.0\tinstalled\tinstall\n', noPriorChanges, ['hold kubernetes-cni']],
  ['kubernetes-cni\t1.2.0\tinstalled\thold\n', noPriorChanges, []],
  ['', { changed: () => true }, []],
  ['', { changed: () => true, check: true }, ['hold kubernetes-cni']],
])('kubernetes-cni is held wherever it is installed (%#)', async (row, prior, changes) => {
  const cni = findResource(await planRole(kubePackages(vars)), 'pkg kubernetes-cni');
  expect(cni.diff(cni.probe.parse(Buffer.from(`apt\n${row}# dnf.conf\n`)), prior).map(({ path }) => path)).toEqual(
    changes,
  );
});
