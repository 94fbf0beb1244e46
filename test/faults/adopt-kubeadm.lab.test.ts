/* evidence
needs: own hosts
keepsDefaultCluster: false
covers:
  [commands/adopt, commands/init, kube/control-plane, playbooks/adopt.ts, playbooks/init.ts, roles/cni-plugins,
   roles/containerd, roles/control-plane-config, roles/crictl, roles/runc]
proves:
  Adoption of a kubeadm cluster behind a load balancer: cluster with stubs
*/

import { afterAll, expect, it } from 'vitest';
import { parseFields } from '../../commands/adopt/read/api.ts';
import {
  addVars,
  adoptUnderLoad,
  discoverProject,
  expectNewWorker,
  expectUpgrade,
  readProjectFile,
  startWorkload,
} from '../e2e/adoption.ts';
import { buildWithKubeadm, expectOwnFlags } from '../e2e/plain-kubeadm.ts';
import { expectNoChanges, tryKonverge } from '../e2e/project.ts';
import { ssh } from '../e2e/site.ts';
import { groups } from '../lab/layout.ts';
import { mirroredContainerd } from '../lab/releases.ts';
import type { Shape } from '../lab/shape.ts';
import { balancerAddress, startBalancer, stopBalancer } from './external-haproxy.ts';

const shape: Shape = groups;

afterAll(stopBalancer);

it('kubeadm builds a cluster of five nodes behind a load balancer', async () => {
  startBalancer(shape, 6443, { retries: true });
  await buildWithKubeadm(shape, 'secretbox', `${balancerAddress}:6443`);
  startWorkload(shape);
  expectOwnFlags(shape);
});

it('init --from keeps the load balancer, and takes over the encryption', async () => {
  await discoverProject(shape);
  expect(parseFields(readProjectFile('group_vars/all.yaml'))).toMatchObject({
    cluster: { endpoint: { host: balancerAddress, port: 6443 } },
    security: { encryption: true },
  });
  addVars({ versions: { containerd: mirroredContainerd('1.7') } });
});

it('adopt restores the runtime of the first node if the new one does not start, and stops', () => {
  const extra = '[plugins."io.containerd.grpc.v1.cri".containerd]\nsnapshotter = "missing"';
  const { failures } = tryKonverge(
    'adopt',
    '--json',
    '--accept',
    'containerd.extra',
    '-e',
    JSON.stringify({ containerd: { extra } }),
  );
  expect(failures).toMatchObject([{ host: 'wn01', error: { message: expect.stringContaining('CRI plugin') } }]);
  expect(ssh('wn01', 'ctr version; ctr plugins ls')).toMatch(/Server:\s+Version: +1\.6\.[^]* cri .* ok/);
});

it('adopt fails no request although it is killed five times', { timeout: 30 * 60_000 }, async () => {
  const kills = [
    '/etc/containerd/config.toml',
    'kubeadm-flags.env',
    'runtime without packages',
    '/etc/kubernetes/files/kube-apiserver-',
    '"static-pod"',
  ];
  expect.soft((await adoptUnderLoad(shape, kills)).failed).toEqual([]);
  expectOwnFlags(shape);
  expectNoChanges('site');
});

it('upgrade installs the next patch release, and keeps the flags and the patch', { timeout: 30 * 60_000 }, () => {
  expectUpgrade(shape);
  expectOwnFlags(shape);
});

it('site adds a worker, whose pods reach a Service by name', () => {
  expectNewWorker(shape, 'xn06');
});
