import { describe, expect, test } from 'vitest';
import { findResource, planRole, resourceTitles } from '../../lib/testing/index.ts';
import { kubePackages } from '../../roles/kube-packages/index.ts';
import { noPriorChanges, runOn, shells } from '../support/resource-harness.ts';
import { sandbox } from '../support/sandbox.ts';

const key = { url: 'https://pkgs.k8s.io/core:/stable:/v1.29/deb/Release.key' };
const vars = {
  version: '1.29.6',
  deb: { uri: 'https://pkgs.k8s.io/core:/stable:/v1.29/deb/', suite: '/', key },
  rpm: { baseurl: 'https://pkgs.k8s.io/core:/stable:/v1.29/rpm/', key },
};
const title = 'pkg kubeadm kubelet kubectl';

test('the plan: repository, packages, a kubelet that starts at boot', async () => {
  expect(resourceTitles(await planRole(kubePackages(vars)))).toEqual([
    'packageRepo kubernetes',
    title,
    'service kubelet.service',
  ]);
});

test('a version is one that the packages have', () => {
  expect(() =>
    kubePackages({ ...vars, version: '1.29' }).prepare({ name: 'a', address: 'b', groups: [], vars: {} }, []),
  ).toThrow('is no released version');
});

/** Three packages as dpkg has them, on a host that is in a cluster or not. */
const host = (version: string, joined: boolean, kubelet = 'installed') =>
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
    ['a bare host is brought to it', host('1.29.5-1.1', false), {}, 3],
    ['a node of a cluster that has it stays', host('1.29.6-1.1', true), {}, 0],
    ['a node is finished when an installation was cut', host('1.29.6-1.1', true, 'half-configured'), {}, 1],
    ['a node is upgraded when that is said', host('1.29.5-1.1', true), { upgrade: true }, 3],
  ])('%s', async (_, answer, more, count) => {
    const packages = findResource(await planRole(kubePackages({ ...vars, ...more })), title);
    expect(packages.refuse?.(packages.probe.parse(answer))).toBeUndefined();
    expect(packages.diff(packages.probe.parse(answer), noPriorChanges)).toHaveLength(count);
  });

  test('a node of a cluster is never upgraded behind its back', async () => {
    const packages = findResource(await planRole(kubePackages(vars)), title);
    const state = packages.probe.parse(host('1.28.9-1.1', true));
    expect(packages.refuse?.(state)).toMatchObject({
      code: 'Refused',
      message: 'this node of a cluster has kubeadm 1.28.9-1.1, the vars say 1.29.6',
    });
  });

  test.each(shells)('whether it is in a cluster is asked in the same trip, %s', async (shell) => {
    const box = await sandbox();
    const packages = findResource(await planRole(kubePackages(vars)), title);
    const ask = async () => packages.probe.parse((await runOn(shell, packages.probe.script, box.environment)).stdout);
    expect(await ask()).toMatchObject({ joined: false });
    await box.put('/etc/kubernetes/kubelet.conf', '');
    expect(await ask()).toMatchObject({ joined: true, packages: { manager: 'apt' } });
  });
});
