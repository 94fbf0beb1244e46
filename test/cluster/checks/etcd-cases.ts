import { baseVars, fiveHosts, type InventoryFixture } from '../../support/inventory.ts';
import { type InvalidCase, replaceVars } from './invalid-case.ts';

const groups = { controlPlane: ['mn01', 'mn02', 'mn03'], workers: ['wn01', 'wn02'] };
const stores = Object.fromEntries([1, 2, 3].map((i) => [`store0${i}`, { address: `192.168.10.5${i}` }]));
const hosts = { ...fiveHosts, ...stores };

/** The five standard hosts plus three dedicated ones, with the given hosts in the group etcd. */
export const withExternalEtcd = (etcd: readonly string[], more = ''): InventoryFixture => {
  const text = baseVars.replace('versions:', `  etcd: external\nversions:`);
  return { files: { 'all.yaml': text + more }, hosts, groups: { ...groups, etcd } };
};

export const etcdCases: readonly InvalidCase[] = [
  [
    'an external etcd without hosts',
    replaceVars('versions:', '  etcd: external\nversions:'),
    'group_vars/all.yaml:7:3  cluster.etcd: is external, but the group etcd is empty',
    'fix: add 1, 3 or 5 hosts to the group etcd',
  ],
  [
    'an even number of etcd hosts',
    withExternalEtcd(['store01', 'store02']),
    'hosts.ts  2 etcd members tolerate no more failures than 1',
    'fix: use 1 or 3',
  ],
  [
    'dedicated etcd hosts with a stacked etcd',
    { hosts: { ...fiveHosts, store01: { address: '192.168.10.51' } }, groups: { ...groups, etcd: ['store01'] } },
    'hosts.ts  is only in the group etcd, but cluster.etcd is stacked, so nothing would run on it (store01)',
    'fix: set cluster.etcd: external to run etcd on separate hosts',
  ],
  [
    'stacked etcd flags with an external etcd',
    withExternalEtcd(['store01'], "kubeadm: { etcdExtraArgs: { snapshot-count: '5000' } }\n"),
    'group_vars/all.yaml:22:12  kubeadm.etcdExtraArgs: applies only to a stacked etcd, but cluster.etcd is external',
    'fix: move the flags to etcd.extraArgs',
  ],
  [
    'an etcd version without a checksum',
    { ...withExternalEtcd(['store01']), files: { 'all.yaml': withEtcd('3.5.99') } },
    'group_vars/all.yaml:15:3  versions.etcd: no sha256 is known for etcd-3.5.99',
  ],
  [
    'an etcd flag value that systemd would split',
    withExternalEtcd(['store01'], 'etcd: { extraArgs: { log-level: "info debug" } }\n'),
    "group_vars/all.yaml:22:22  etcd.extraArgs.log-level: 'info debug': may contain only letters, digits and ./:,@=+-_",
  ],
  [
    'an election timeout too short for the heartbeat',
    withExternalEtcd(['store01'], 'etcd: { heartbeatInterval: 500 }\n'),
    'group_vars/all.yaml:22:1  etcd: electionTimeout is less than five times heartbeatInterval',
    'fix: set it to ten times heartbeatInterval',
  ],
];

function withEtcd(version: string): string {
  return baseVars
    .replace('versions:', `  etcd: external\nversions:`)
    .replace("'3.28.0'", `'3.28.0'\n  etcd: '${version}'`);
}
