import { expect, test } from 'vitest';
import { formatStatus } from '../../../../commands/status/text.ts';
import { controlPlanes, statusWith } from '../../../commands/status/snapshot.ts';

const nodes = [...controlPlanes, 'wn01', 'wn02'];
const up = { mn01: 'UP', mn02: 'UP', mn03: 'UP' };

const localStatus = (backends: (node: string) => Readonly<Record<string, string>>) =>
  statusWith({
    vars: ["cluster.endpoint.vip=''"],
    hosts: Object.fromEntries(
      nodes.map((node) => [node, { holdsVip: false, balancer: new Map(Object.entries(backends(node))) }]),
    ),
  });

test('a healthy cluster in node-local mode has no findings, and an empty vip', async () => {
  const status = await localStatus(() => up);
  expect(status).toMatchObject({
    findings: [],
    endpoint: { mode: 'node-local', host: 'k8s-api.internal', port: 6443 },
    vip: { address: '', holders: [] },
  });
  expect(formatStatus(status, (_, text) => text)).toMatch(/^API +k8s-api\.internal:6443/m);
});

test.each<[string, (node: string) => Readonly<Record<string, string>>, RegExp, string | undefined]>([
  ['an API server that all nodes see as down', () => ({ ...up, mn02: 'DOWN' }), /mn02 as DOWN/, undefined],
  ['a missing backend', (node) => (node === 'wn02' ? { mn01: 'UP', mn02: 'UP' } : up), /lacks .* mn03/, 'wn02'],
  ['a stopped haproxy', (node) => (node === 'wn01' ? {} : up), /does not respond/, 'wn01'],
])('%s is one warning', async (_, backends, message, host) => {
  const { findings } = await localStatus(backends);
  expect(findings).toMatchObject([{ severity: 'warning', area: 'vip', message: expect.stringMatching(message) }]);
  expect(findings[0]?.host).toBe(host);
});

test('no node needs to hold the address of an external load balancer', async () => {
  const vars = ["cluster.endpoint.vip=''", 'cluster.endpoint.host=lb.test'];
  const status = await statusWith({ vars, hosts: { mn01: { holdsVip: false } } });
  expect(status).toMatchObject({ findings: [], endpoint: { mode: 'external', host: 'lb.test' } });
});
