import { describe, expect, test } from 'vitest';
import {
  baseVars,
  type InventoryFixture,
  loadFixture,
  loadProblems,
  rejectionMessage,
} from '../../support/inventory.ts';
import { etcdCases, withExternalEtcd } from './etcd-cases.ts';
import { flagCases, validFlags } from './flag-cases.ts';
import { appendVars, changeHosts, replaceVars } from './invalid-case.ts';
import { networkCases } from './network-cases.ts';
import { varsCases } from './vars-cases.ts';

test('the base has nothing wrong', async () => {
  expect((await loadFixture()).hosts).toHaveLength(5);
  expect((await loadFixture()).notes).toEqual([]);
});

describe('one mistake, one problem, with its place', () => {
  const mistakes = [...networkCases, ...varsCases, ...etcdCases, ...flagCases];
  test.each(mistakes.map(([name, given, said, fix = '']) => ({ name, given, said, fix })))('$name', async (mistake) => {
    const { given, said, fix } = mistake;
    const [first, second, ...more] = await loadProblems(given);
    expect(first).toBe(said);
    expect(second).toMatch(/^fix: ./);
    expect(second).toContain(fix);
    expect(more).toEqual([]);
  });

  test('a password is never repeated', async () => {
    const message = await rejectionMessage(loadFixture(replaceVars('weight: -60', 'authPass: correct-horse')));
    expect(message).toContain('authPass');
    expect(message).not.toContain('correct');
  });
});

describe('worth knowing, no reason to stop', () => {
  test('a group etcd that says nothing new', async () => {
    const groups = { controlPlane: ['mn01', 'mn02', 'mn03'], workers: ['wn01', 'wn02'], etcd: ['mn01', 'wn01'] };
    expect((await loadFixture({ groups })).notes).toEqual([
      '  hosts.ts  etcd runs on every control plane (mn01, mn02, mn03); the group etcd counts only with cluster.etcd: external',
    ]);
  });

  test('Calico with a Kubernetes it was not tested with', async () => {
    expect((await loadFixture(replaceVars("'3.28.0'", "'3.30.7'"))).notes).toEqual([
      '  group_vars/all.yaml:13:3  versions.calico: Calico 3.30.7 is tested with Kubernetes 1.31 to 1.35, this is 1.29\n      fix: take 3.29.7, or leave it out: it is chosen by versions.kubernetes',
    ]);
  });

  test('an even number of control planes, while one of three is leaving', async () => {
    expect((await loadFixture(changeHosts({ mn01: { state: 'leaving' } }))).notes[0]).toContain(
      '  hosts.ts  2 control planes make 2 etcd members, which survive no more losses than 1',
    );
  });

  test('many hosts without Typha', async () => {
    const many = Array.from({ length: 60 }, (_, i) => [`n${i}`, { address: `192.168.10.${i + 1}` }] as const);
    const given = { ...replaceVars('typhaReplicas: 3', 'variant: plain'), hosts: Object.fromEntries(many) };
    expect((await loadFixture({ ...given, groups: { controlPlane: ['n0'], workers: ['n1'] } })).notes[0]).toContain(
      '60 hosts are many',
    );
  });
});

describe('right as well', () => {
  test.each(validFlags)('%s', async (text) => {
    expect((await loadFixture(appendVars(`kubeadm: { ${text} }\n`))).notes).toEqual([]);
  });

  test('a small network of pods, parted into many', async () => {
    const parted = "kubeadm: { controllerManagerExtraArgs: { node-cidr-mask-size: '27' } }\n";
    expect((await loadFixture(replaceVars('10.244.0.0/16', '10.244.0.0/24', parted))).hosts).toHaveLength(5);
  });

  test('an external etcd, on hosts of its own or not, and then any number of control planes', async () => {
    expect((await loadFixture(withExternalEtcd(['store01', 'store02', 'store03']))).notes).toEqual([]);
    const two = { controlPlane: ['mn01', 'mn02'], workers: ['wn01'], etcd: ['mn01', 'mn02', 'wn01'] };
    // Of the hosts that are in no group, and of nothing else.
    expect((await loadFixture({ ...withExternalEtcd([]), groups: two })).notes).toEqual([
      expect.stringContaining('joins no cluster'),
    ]);
  });

  test('a single control plane', async () => {
    expect((await loadFixture({ groups: { controlPlane: ['mn01'], workers: ['wn01'] } })).hosts).toHaveLength(5);
  });

  test('any Calico, where it is off', async () => {
    const text = baseVars
      .replace("'3.28.0'", "'9.9.9'")
      .replace('calico:\n  typhaReplicas: 3', 'network: { plugin: none }');
    expect((await loadFixture({ files: { 'all.yaml': text } })).hosts).toHaveLength(5);
  });

  test('a port range beside the NodePorts, or one that keeps them free', async () => {
    const range = (low: string): InventoryFixture => replaceVars('ip_forward: 1', `ip_local_port_range: ${low}`);
    expect((await loadFixture(range('45001 65000'))).hosts).toHaveLength(5);
    const reserved = '15000 65000\n  net.ipv4.ip_local_reserved_ports: 30000-32767';
    expect((await loadFixture(range(reserved))).hosts).toHaveLength(5);
  });

  test('sums for one architecture are enough', async () => {
    const sum = 'b'.repeat(64);
    const given = replaceVars('1.6.33', '1.6.34').files?.['all.yaml'];
    expect(
      (await loadFixture({ files: { 'all.yaml': `${given}checksums: { containerd-1.6.34: { arm64: ${sum} } }\n` } }))
        .hosts,
    ).toHaveLength(5);
  });
});
