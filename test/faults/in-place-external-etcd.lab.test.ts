/* evidence
needs: own hosts
keepsDefaultCluster: true
covers:
  [cluster/features/etcd.ts, commands/change-nodes, commands/rotate-ca, kube/certificates, kube/etcd,
   playbooks/change-nodes.ts, playbooks/rotate-ca.ts, roles/etcd, roles/etcd-client]
proves:
  Changes in place with external etcd: cluster with stubs
*/
import { expect, it } from 'vitest';
import { expectConverged, kubectlIn, run, startCluster } from '../e2e/cluster.ts';
import { ssh } from '../e2e/site.ts';
import type { Shape } from '../lab/shape.ts';
import { confirmed, moveHosts, readAdmin, runWithKills, statusWith } from './in-place.ts';

const vars = { cluster: { name: 'lab', etcd: 'external', endpoint: { vip: '10.77.0.241' } } };
const shape: Shape = { controlPlane: ['xn05'], workers: ['xn06'], etcd: ['xn05'], vars };
const promoted: Shape = { ...shape, controlPlane: ['xn05', 'xn06'], workers: [] };

const controlPlanes = (): string =>
  kubectlIn(shape, [
    'get',
    'nodes',
    '-l',
    'node-role.kubernetes.io/control-plane',
    '-o',
    'jsonpath={.items[*].status.addresses[0].address}',
  ]);

it('rotate-ca replaces all CAs, including that of etcd', async () => {
  startCluster(shape);
  const { client } = readAdmin('xn05');
  const etcdCa = ssh('xn05', 'cat /etc/etcd/pki/ca.crt');
  await runWithKills(shape, [/file \/etc\/etcd\/pki\/ca\.crt/], 'rotate-ca');
  await runWithKills(shape, [/file \/etc\/etcd\/pki\/ca\.key/], 'rotate-ca', '--finish');
  expect(ssh('xn05', 'cat /etc/etcd/pki/ca.crt /etc/kubernetes/etcd-client/ca.crt')).not.toContain(etcdCa);
  expectConverged(shape);
  expect(statusWith('xn05', '--cert /run/input', client)).toBe('401');
});

it('a worker is promoted, and then changes its address', async () => {
  run(promoted, 'change-nodes', ...confirmed);
  expectConverged(promoted);
  const moved: Shape = { ...promoted, moved: ['xn06'] };
  await moveHosts(moved);
  run(moved, 'change-nodes', ...confirmed);
  expect(controlPlanes()).toBe('10.77.0.45 10.77.0.53');
});

it('the node is demoted, and loses keepalived and its access to etcd', () => {
  run({ ...shape, moved: ['xn06'] }, 'change-nodes', ...confirmed);
  expect(controlPlanes()).toBe('10.77.0.45');
  expect(ssh('xn06', 'systemctl is-active keepalived; ls /etc/kubernetes/etcd-client')).toBe('inactive');
});
