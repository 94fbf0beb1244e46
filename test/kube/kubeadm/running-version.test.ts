import { expect, test } from 'vitest';
import { fakeHosts, host } from '../../../entries/testing.ts';
import { withRunningVersion } from '../../../kube/kubeadm/defaults.ts';
import { defaultKubernetes } from '../../../kube/releases/index.ts';
import { tasks } from '../../../lib/index.ts';
import { choosePackages, kubePackagesInput } from '../../../roles/kube-packages/vars.ts';
import { kubeadmInitVars } from '../../../roles/kubeadm-init/vars.ts';
import { kubeadmJoinVars } from '../../../roles/kubeadm-join/vars.ts';
import { answerByName } from '../../support/named-probes.ts';

const hosts = [
  host('cp1', '192.0.2.11', 'controlPlane'),
  host('cp2', '192.0.2.12', 'controlPlane'),
  host('w1', '192.0.2.21', 'workers'),
];

const kubelet = (version: string) => `Kubernetes v${version}\n`;
const controlPlane = (version: string) => `${kubelet(version)}    image: mirror:5000/kube-apiserver:v${version}\n`;

test.each<[string, Record<string, string>, object, string]>([
  ['a new cluster', {}, {}, defaultKubernetes],
  ['a joined node', { cp1: controlPlane('1.36.5'), w1: kubelet('1.36.4') }, {}, '1.36.4'],
  ['a new node', { cp2: controlPlane('1.35.9') }, {}, '1.35.9'],
  ['a new node during an upgrade', { cp1: controlPlane('1.36.8'), cp2: controlPlane('1.36.4') }, {}, '1.36.4'],
  ['a node with `kubernetes`', { w1: kubelet('1.36.4') }, { kubernetes: '1.36.6' }, '1.36.6'],
  ['a node with `version`', { w1: kubelet('1.36.4') }, { version: '1.36.6' }, '1.36.6'],
])('%s gets the same version from each role', async (_, outputs, options, expected) => {
  let chosen: readonly unknown[] = [];
  const step = tasks('test', async (context) => {
    const cluster = { ...options, endpoint: 'api.example' };
    chosen = [
      await choosePackages(context, kubePackagesInput.parse(options)),
      await withRunningVersion(context, kubeadmInitVars.parse(cluster)),
      await withRunningVersion(context, kubeadmJoinVars.parse(cluster)),
    ];
  });
  const answer = answerByName({ 'kubernetes-versions': (name) => outputs[name] ?? '' });
  await fakeHosts({ hosts, answer }).run(step, 'w1');

  const deb = { uri: expect.stringContaining(`/v${expected.slice(0, 4)}/`) };
  expect(chosen).toMatchObject([{ version: expected, deb }, { version: expected }, { version: expected }]);
});
