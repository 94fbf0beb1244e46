import { expect, test } from 'vitest';
import { fiveHosts, type InventoryFixture, loadFixture } from '../../support/inventory.ts';
import { appendVars, replaceVars } from './invalid-case.ts';

/** 121 hosts, the first a control plane. */
function many(given: InventoryFixture): InventoryFixture {
  const hosts = Array.from({ length: 121 }, (_, i) => [`n${i}`, { address: `192.168.10.${i + 1}` }] as const);
  const [first = '', ...others] = hosts.map(([name]) => name);
  return { ...given, hosts: Object.fromEntries(hosts), groups: { controlPlane: [first], workers: others } };
}

const cases: readonly (readonly [name: string, given: InventoryFixture, said: string])[] = [
  ['an idle time of seconds', appendVars('haproxy: { idleTimeout: 35 }\n'), 'haproxy.idleTimeout: kubectl exec, logs'],
  [
    'few connections',
    appendVars('haproxy: { maxConnections: 100 }\n'),
    'haproxy.maxConnections: 100 are few for 5 hosts',
  ],
  ['few for so many', many(appendVars('haproxy: { maxConnections: 2000 }\n')), '2000 are few for 121 hosts'],
  ['a check each minute', appendVars('haproxy: { interval: 60 }\n'), 'haproxy.interval: a dead API server is sent'],
  [
    'a VIP that moves late',
    replaceVars('weight: -60', 'interval: 30'),
    'keepalived.interval: the API has no address for 90 s',
  ],
  [
    'one Typha',
    many(replaceVars('typhaReplicas: 3', 'typhaReplicas: 1')),
    'calico.typhaReplicas: 1 Typha for 121 hosts',
  ],
  ['few open files', appendVars('containerd: { openFiles: 1024 }\n'), 'containerd.openFiles: 1024 are few'],
  ['clocks apart', appendVars('preflight: { clockSkew: 600 }\n'), 'preflight.clockSkew: certificates and tokens'],
  ['a port for all', appendVars('kubeadm: { kubelet: { readOnlyPort: 10255 } }\n'), 'readOnlyPort: whoever reaches it'],
  [
    'no NodeRestriction',
    appendVars('kubeadm: { apiServerExtraArgs: { enable-admission-plugins: AlwaysPullImages } }\n'),
    'enable-admission-plugins: without NodeRestriction',
  ],
  [
    'any certificate',
    appendVars("containerd: { registries: { quay.io: { mirrors: ['https://m.test'], skipVerify: true } } }\n"),
    'containerd.registries.quay.io.skipVerify: whoever stands between',
  ],
  [
    'a host in no group',
    { hosts: { ...fiveHosts, spare: { address: '192.168.10.77' } } },
    'is prepared, and joins no cluster (spare)',
  ],
];

test.each(cases)('%s is noted, and no reason to stop', async (_, given, said) => {
  const [note, ...more] = (await loadFixture(given)).notes;
  expect(note).toContain(said);
  expect(more).toEqual([]);
});
