/* evidence
needs: own hosts
keepsDefaultCluster: false
covers:
  [cluster/features/nodes, cluster/features/topology, playbooks/site.ts, roles/containerd, roles/kubeadm-init,
   roles/node-metadata]
proves:
  Cluster of one machine: cluster with stubs
  Node labels and taints: cluster with stubs
*/

import { beforeAll, expect, it } from 'vitest';
import type { Shape } from '../lab/shape.ts';
import { expectConverged, expectWorkingCluster, kubectlIn, resetHosts, run, statusOf } from './cluster.ts';
import { changed, ssh } from './site.ts';

/** A cluster of one machine. test/faults/growth.lab.test.ts adds two more. */

const plain: Shape = { controlPlane: ['mn01'] };
const machine: Shape = {
  ...plain,
  vars: { node: { labels: { tier: 'a' }, annotations: { 'example.com/note': 'x y' } } },
};

beforeAll(() => resetHosts(machine));

it('site builds a cluster whose only node runs a workload', () => {
  run(machine, 'site');
  expectWorkingCluster(machine, { from: 'mn01', to: 'mn01' });
});

it('a second run changes nothing', () => {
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
