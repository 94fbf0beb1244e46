import { expect, test } from 'vitest';
import { placeVars } from '../../../commands/init/place-vars.ts';

test.each<[name: string, value: unknown, hosts: string[], isShared: boolean]>([
  ['kubeadm.etcdExtraArgs.listen-metrics-urls', 'http://10.0.0.1:2381', ['a'], false],
  ['etcd.extraArgs', { 'listen-metrics-urls': 'http://[fd00:0::1]:2381' }, ['a'], false],
  ['containerd.extra', '[metrics]\naddress = "10.0.0.1:1338"', ['a'], false],
  ['kubeadm.etcdExtraArgs.listen-metrics-urls', 'http://0.0.0.0:2381', ['a'], true],
  ['kubeadm.apiServerExtraArgs.oidc-issuer-url', 'https://10.0.0.11', ['a'], true],
  ['kubeadm.apiServerExtraArgs.oidc-issuer-url', 'https://10.0.0.1', ['a', 'b'], true],
  ['cluster.certSANs', ['10.0.0.1'], ['a'], true],
])('%s: %j on %j is a group var: %s', (name, value, hosts, isShared) => {
  const variable = { path: name.split('.'), value };
  const placed = placeVars(
    new Map(hosts.map((host) => [host, [variable]])),
    { controlPlane: hosts },
    () => hosts,
    (host) => (host === 'a' ? ['10.0.0.1', 'fd00::1'] : ['10.0.0.2']),
  );
  expect([[...placed.groups.keys()], [...placed.hosts.keys()]]).toEqual(isShared ? [['all'], []] : [[], ['a']]);
});
