/* evidence
needs: own hosts
keepsDefaultCluster: false
covers:
  [cluster/features/nodes, cluster/features/topology, playbooks/site.ts, roles/containerd, roles/ipv6-service,
   roles/kubeadm-init, roles/network-preflight, roles/node-metadata, roles/preflight, roles/restore]
proves:
  Cluster of one machine: cluster with stubs
  Node labels and taints: cluster with stubs
  Pod addresses after a restore: cluster with stubs
*/

import { beforeAll, expect, it } from 'vitest';
import { expectAddressesRecorded } from '../e2e/calico.ts';
import { expectConverged, expectWorkingCluster, kubectlIn, resetHosts, run, statusOf } from '../e2e/cluster.ts';
import { changed, ssh } from '../e2e/site.ts';
import { busyboxImage } from '../lab/layout.ts';
import { dualStackVars, type Shape } from '../lab/shape.ts';
import { tempDir } from '../support/resource-harness.ts';

/** A dual-stack cluster of one machine. growth.lab.test.ts adds two more. */

const plain: Shape = { controlPlane: ['mn01'], ipv6: true, vars: dualStackVars };
const machine: Shape = {
  ...plain,
  vars: { ...plain.vars, node: { labels: { tier: 'a' }, annotations: { 'example.com/note': 'x y' } } },
};

beforeAll(() => resetHosts(machine));

it('site builds a cluster whose only node runs a workload', () => {
  run(machine, 'site');
  expectWorkingCluster(machine, { from: 'mn01', to: 'mn01' });
});

it('a second run changes nothing, although Calico now listens for BGP with two processes', () => {
  expect(
    ssh('mn01', 'ss -Hltnp sport = :179')
      .match(/bird6?/g)
      ?.toSorted(),
  ).toEqual(['bird', 'bird6']);
  expectConverged(machine);
});

it('status finds no error, and says that the cluster is not highly available', () => {
  const { findings } = statusOf(machine);
  expect(findings.filter((finding) => finding.startsWith('error'))).toEqual([]);
  expect(findings).toContainEqual(expect.stringContaining('not highly available'));
});

it("a label and an annotation that leave the vars leave the Node, and other people's labels and taints stay", () => {
  const fields = [
    'metadata.labels.tier',
    'metadata.annotations.example\\.com/note',
    'metadata.labels.theirs',
    'spec.taints[*].key',
  ];
  const readNode = (): readonly string[] =>
    kubectlIn(plain, ['get', 'node', 'mn01', '-o', `jsonpath=${fields.map((field) => `{.${field}}`).join(',')}`]).split(
      ',',
    );
  expect(readNode()).toEqual(['a', 'x y', '', '']);
  kubectlIn(plain, ['label', 'node', 'mn01', 'theirs=1']);
  kubectlIn(plain, ['taint', 'node', 'mn01', 'theirs=1:PreferNoSchedule']);
  run(plain, 'site', '--tags', 'node-metadata');
  expect(readNode()).toEqual(['', '', '1', 'theirs']);
});

it('a restart of containerd keeps every pod', () => {
  const result = run(plain, 'site', '--tags', 'containerd', '-e', 'containerd.openFiles=19000');
  expect(changed(result)).toContain('mn01 containerd service containerd.service');
  expect(ssh('mn01', 'journalctl -u containerd')).not.toContain('cleaning leaked shim');
});

it('restore recreates a pod that has had a new address since the backup', async () => {
  const kubectl = (args: readonly string[]): string => kubectlIn(plain, args);
  const read = (field: string): string =>
    kubectl(['get', 'pods', '-l', 'app=web', '-o', `jsonpath={.items[*].${field}}`]);
  const script = 'trap exit TERM; sleep infinity & wait';
  kubectl(['create', 'deployment', 'web', '--image', busyboxImage, '--', 'sh', '-c', script]);
  kubectl(['rollout', 'status', '--timeout=120s', 'deployment/web']);
  await expectAddressesRecorded(kubectl);
  const [name, address] = [read('metadata.name'), read('status.podIP')];
  const backups = ['-e', `backup.directory=${await tempDir()}`];
  run(plain, 'backup', ...backups);
  // As after a reboot, the kubelet gives the pod a new sandbox.
  ssh('mn01', `crictl stopp $(crictl pods -q --name ${name})`);
  await expect.poll(() => read('status.podIP'), { timeout: 90_000, interval: 1000 }).not.toBeOneOf([address, '']);
  await expectAddressesRecorded(kubectl);
  const file = statusOf(plain, ...backups).status.backup?.file ?? '';
  const { stdout } = run(plain, 'restore', '--from', file, '--yes', 'lab', '-e', 'verify.stableSeconds=0');
  expect(stdout).toContain(`recreated 1 pod with a new address since the backup: default/${name}`);
  await expectAddressesRecorded(kubectl);
});
