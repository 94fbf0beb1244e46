import { expect, test } from 'vitest';
import { calicoPorts } from '../../kube/calico/network.ts';
import { includesTcpPort, type NodeRoles, type Port, requiredPorts } from '../../kube/ports.ts';
import { workerRoles } from '../support/node-roles.ts';

const worker = '10250/tcp';
const controlPlane = '10257/tcp 10259/tcp vrrp';
const etcd = '2379/tcp 2380/tcp';
const published = '10256/tcp 30000-32767/tcp 30000-32767/udp';
const endpoint = '6443/tcp 8443/tcp';

test.each<[string, Partial<NodeRoles>, string, string]>([
  ['a worker', {}, worker, published],
  ['a worker with etcd', { etcd: true }, `${worker} ${etcd}`, published],
  [
    'a control plane',
    { controlPlane: true, etcd: true },
    `${worker} ${controlPlane} ${etcd}`,
    `${published} ${endpoint}`,
  ],
  ['a control plane without etcd', { controlPlane: true }, `${worker} ${controlPlane}`, `${published} ${endpoint}`],
  [
    'a control plane without haproxy',
    { controlPlane: true, balancer: undefined },
    `${worker} 10257/tcp 10259/tcp`,
    `${published} 6443/tcp`,
  ],
  [
    'a custom API port',
    { controlPlane: true, apiPort: 7443 },
    `${worker} ${controlPlane}`,
    `${published} 7443/tcp 8443/tcp`,
  ],
  ['a custom NodePort range', { nodePorts: '20000-20010' }, worker, published.replaceAll('30000-32767', '20000-20010')],
  ['a host that only runs etcd', { node: false, etcd: true }, etcd, ''],
  [
    'Calico with IPIP',
    { network: calicoPorts({ encapsulation: 'ipip', variant: 'typha' }) },
    `${worker} 179/tcp ipencap 5473/tcp 9098/tcp`,
    published,
  ],
  [
    'Calico with VXLAN and no Typha',
    { network: calicoPorts({ encapsulation: 'vxlan', variant: 'plain' }) },
    `${worker} 4789/udp`,
    published,
  ],
])('requiredPorts lists the internal and public ports for %s', (_, roles, hosts, anyone) => {
  const ports = requiredPorts({ ...workerRoles, ...roles });
  const askedBy = (clients: Port['askedBy']): string =>
    ports.flatMap((port) => (port.askedBy === clients ? port.what : [])).join(' ');
  expect([askedBy('hosts'), askedBy('anyone')]).toEqual([hosts, anyone]);
});

test.each([
  ['6443/tcp', 6443, true],
  ['6443/tcp', 6444, false],
  ['30000-32767/tcp', 31_000, true],
  ['30000-32767/tcp', 32_768, false],
  ['8472/udp', 8472, false],
  ['vrrp', 112, false],
])('includesTcpPort(%s, %i) is %s', (what, number, expected) => {
  expect(includesTcpPort({ what, askedBy: 'anyone' }, number)).toBe(expected);
});
