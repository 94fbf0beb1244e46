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

test('the base vars are valid and have no notes', async () => {
  expect((await loadFixture()).hosts).toHaveLength(5);
  expect((await loadFixture()).notes).toEqual([]);
});

describe('invalid vars give one problem with a position and a fix', () => {
  const cases = [...networkCases, ...varsCases, ...etcdCases, ...flagCases];
  test.each(cases.map(([name, fixture, message, fix = '']) => ({ name, fixture, message, fix })))(
    '$name',
    async ({ fixture, message, fix }) => {
      const [first, second, ...more] = await loadProblems(fixture);
      expect(first?.slice(0, message.length)).toBe(message);
      expect(second).toMatch(/^fix: ./);
      expect(second).toContain(fix);
      expect(more).toEqual([]);
    },
  );

  test('the error never contains a password', async () => {
    const message = await rejectionMessage(loadFixture(replaceVars('weight: -60', 'authPass: correct-horse')));
    expect(message).toContain('authPass');
    expect(message).not.toContain('correct');
  });
});

describe('accepted with a note', () => {
  test('a group etcd of nodes with a stacked etcd', async () => {
    const groups = { controlPlane: ['mn01', 'mn02', 'mn03'], workers: ['wn01', 'wn02'], etcd: ['mn01', 'wn01'] };
    expect((await loadFixture({ groups })).notes).toEqual([
      expect.stringMatching(/hosts\.ts .*\(mn01, mn02, mn03\); the group etcd is ignored/),
    ]);
  });

  test('a Calico version that is untested with this Kubernetes', async () => {
    expect((await loadFixture(replaceVars("'3.28.0'", "'3.30.7'"))).notes).toEqual([
      expect.stringMatching(
        /all\.yaml:13:3 {2}versions\.calico: Calico 3\.30\.7 .*1\.31 to 1\.35.*fix: keep it.*use 3\.29\.7/s,
      ),
    ]);
  });

  test('an even number of control-plane nodes while one is leaving', async () => {
    expect((await loadFixture(changeHosts({ mn01: { state: 'leaving' } }))).notes[0]).toContain(
      '  hosts.ts  2 control-plane nodes run 2 etcd members',
    );
  });

  test('many hosts without Typha', async () => {
    const many = Array.from({ length: 60 }, (_, i) => [`n${i}`, { address: `192.168.10.${i + 1}` }] as const);
    const fixture = { ...replaceVars('typhaReplicas: 3', 'variant: plain'), hosts: Object.fromEntries(many) };
    expect((await loadFixture({ ...fixture, groups: { controlPlane: ['n0'], workers: ['n1'] } })).notes[0]).toContain(
      'without Typha is not recommended for 60 nodes',
    );
  });
});

describe('accepted', () => {
  test.each(validFlags)('%s', async (text) => {
    expect((await loadFixture(appendVars(`kubeadm: { ${text} }\n`))).notes).toEqual([]);
  });

  test('a small pod subnet with a longer node mask', async () => {
    const nodeMask = "kubeadm: { controllerManagerExtraArgs: { node-cidr-mask-size: '27' } }\n";
    expect((await loadFixture(replaceVars('10.244.0.0/16', '10.244.0.0/24', nodeMask))).hosts).toHaveLength(5);
  });

  test('an external etcd on dedicated or shared hosts, with an even number of control-plane nodes', async () => {
    expect((await loadFixture(withExternalEtcd(['store01', 'store02', 'store03']))).notes).toEqual([]);
    const two = { controlPlane: ['mn01', 'mn02'], workers: ['wn01'], etcd: ['mn01', 'mn02', 'wn01'] };
    // The only note is about the hosts that are in no group.
    expect((await loadFixture({ ...withExternalEtcd([]), groups: two })).notes).toEqual([
      expect.stringContaining('does not join the cluster'),
    ]);
  });

  test('a single control-plane node', async () => {
    expect((await loadFixture({ groups: { controlPlane: ['mn01'], workers: ['wn01'] } })).hosts).toHaveLength(5);
  });

  test('any Calico version when the plugin is none', async () => {
    const text = baseVars
      .replace("'3.28.0'", "'9.9.9'")
      .replace('calico:\n  typhaReplicas: 3', 'network: { plugin: none }');
    expect((await loadFixture({ files: { 'all.yaml': text } })).hosts).toHaveLength(5);
  });

  test('an ephemeral port range above the NodePorts, or one that reserves them', async () => {
    const range = (low: string): InventoryFixture => replaceVars('ip_forward: 1', `ip_local_port_range: ${low}`);
    expect((await loadFixture(range('45001 65000'))).hosts).toHaveLength(5);
    const reserved = '15000 65000\n  net.ipv4.ip_local_reserved_ports: 30000-32767';
    expect((await loadFixture(range(reserved))).hosts).toHaveLength(5);
  });

  test('a checksum for only one architecture', async () => {
    const sum = 'b'.repeat(64);
    const fixture = replaceVars('1.6.33', '1.6.34').files?.['all.yaml'];
    expect(
      (await loadFixture({ files: { 'all.yaml': `${fixture}checksums: { containerd-1.6.34: { arm64: ${sum} } }\n` } }))
        .hosts,
    ).toHaveLength(5);
  });
});
