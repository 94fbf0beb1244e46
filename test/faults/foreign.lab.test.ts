/* evidence
needs: own hosts
keepsDefaultCluster: true
covers: [cluster/features/guard.ts, lib/engine/guards.ts]
proves:
  Refusal of a cluster that kubeadm built: cluster with stubs
*/

import { spawnSync } from 'node:child_process';
import { tmpdir } from 'node:os';
import { beforeAll, expect, it } from 'vitest';
import { resetHosts, run, statusOf, useShape } from '../e2e/cluster.ts';
import { env, playbook, playbookArgs, ssh } from '../e2e/site.ts';
import { kubernetes, mirror } from '../lab/layout.ts';
import { addressIn, type Shape } from '../lab/shape.ts';
import { compareSnapshots, takeSnapshot } from '../lab/snapshot.ts';

/** A cluster from a plain `kubeadm init`, on konverge's own runtime and packages, next to a host that is still bare. */

const [machine, bare] = ['xn05', 'xn06'] as const;
const shape: Shape = { controlPlane: [machine], workers: [bare], vars: { security: { encryption: true } } };

const configuration = `apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: v${kubernetes.default}
imageRepository: ${mirror.registry}
controlPlaneEndpoint: ${addressIn(shape, machine)}:6443
---
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
failCgroupV1: false
`;

beforeAll(() => {
  resetHosts(shape);
  ssh(machine, 'apt-get update -qq && apt-get install -qqy curl');
  run(shape, 'site', '--limit', machine, '--tags', 'swap,sysctl,runc,containerd,crictl,kube-packages');
  const init =
    'kubeadm init --config /root/kubeadm.yaml --ignore-preflight-errors SystemVerification --skip-phases addon';
  ssh(machine, `cat >/root/kubeadm.yaml && ${init}`, configuration);
});

it('every command that changes hosts is refused, and no host changes', async () => {
  const snapshots = () => Promise.all([machine, bare].map(takeSnapshot));
  const before = await snapshots();
  const commands = ['site', `site --limit ${bare} --tags chrony`, 'upgrade', 'patch', 'renew', 'rotate-key', 'defrag'];
  for (const command of [...commands, 'reset --whole-cluster --yes lab']) {
    const [name, ...args] = command.split(' ');
    const { code, failures, resources } = playbook(`playbooks/${name}.ts`, ...useShape(shape), ...args);
    expect({ command, code, failures, resources }).toMatchObject({
      command,
      code: 2,
      failures: [{ host: machine, error: { message: expect.stringContaining('set up by kubeadm') } }],
      resources: [],
    });
  }
  expect((await snapshots()).flatMap((after, i) => compareSnapshots(before[i] ?? {}, after))).toEqual([]);
});

it('status, verify, cis and backup read the cluster', () => {
  const cluster: Shape = { controlPlane: [machine] };
  expect(statusOf(cluster).status.nodes).toMatchObject([{ name: machine, ready: false }]);
  const { failures } = playbook('playbooks/verify.ts', ...useShape(cluster));
  expect(failures[0]?.error.message).toContain('kube-system has no Service kube-dns');
  const cis = spawnSync(process.execPath, playbookArgs('playbooks/cis.ts', useShape(cluster)), {
    encoding: 'utf8',
    env: env(),
  });
  expect(cis.stdout).toContain('"1.2.15"');
  expect(run(cluster, 'backup', '-e', `backup.directory=${tmpdir()}/konverge-foreign`).stdout).toContain(
    'etcd revision',
  );
});
