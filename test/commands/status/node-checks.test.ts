import { expect, test } from 'vitest';
import { checkNodes } from '../../../commands/status/node-checks.ts';
import type { Probe } from '../../../lib/index.ts';
import { loadFixture } from '../../support/inventory.ts';
import { answerByName } from '../../support/named-probes.ts';

test('a second manifest, an outdated bridge and a closed kubelet port are named', async () => {
  const { hosts } = await loadFixture({
    files: { 'all.yaml': 'versions: { kubernetes: "1.34.3" }\ncluster: { podSubnet: 10.244.0.0/16 }\n' },
    hosts: { cp1: { address: '192.168.10.11' }, w1: { address: '192.168.10.12' }, w2: { address: '192.168.10.13' } },
    groups: { controlPlane: ['cp1'], workers: ['w1', 'w2'] },
  });
  const answer = answerByName({
    'duplicate-manifests': '/etc/kubernetes/manifests/etcd.bak\n',
    'ready-nodes':
      'Node|cp1|True|10.244.0.0/24|10250\nNode|w1|True|10.244.1.0/24|10250\nNode|w2|False|10.244.2.0/24|10250\n',
    'closed-kubelet-ports': '192.168.10.12:10250\n192.168.10.13:10250\n',
    'bridge-address': '4: cni0    inet 10.244.0.1/24 brd 10.244.0.255 scope global cni0\n',
  });
  const read = async <State>(host: string, probe: Probe<State>) =>
    probe.parse(Buffer.from(answer(host, probe.script.text) ?? ''));
  expect(await checkNodes({ read }, hosts, hosts[0])).toMatchObject([
    { host: 'cp1', message: expect.stringContaining('etcd.bak is a second manifest') },
    { host: 'w1', message: expect.stringContaining('10.244.1.0/24, but its bridge cni0 still has 10.244.0.1') },
    { host: 'w1', message: expect.stringContaining('cp1 cannot reach the kubelet of w1 at 192.168.10.12:10250') },
  ]);
});
