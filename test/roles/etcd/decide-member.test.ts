import { describe, expect, test } from 'vitest';
import { initialEnvironment } from '../../../kube/etcd/external/initial-environment.ts';
import { etcdVars } from '../../../kube/etcd/external/vars.ts';
import type { EtcdMember } from '../../../kube/etcd/members.ts';
import { formatInitialCluster } from '../../../kube/etcd/members.ts';
import {
  canReachQuorum,
  decideMember,
  type MemberSituation,
  type MemberState,
} from '../../../roles/etcd/decide-member.ts';
import { memberFlags, reservedEtcdFlags } from '../../../roles/etcd/flags.ts';

const member = (n: number, overrides: Partial<EtcdMember> = {}): EtcdMember => ({
  id: `a${n}`,
  name: `mn0${n}`,
  peerUrls: [`https://10.0.0.${n}:2380`],
  clientUrls: [`https://10.0.0.${n}:2379`],
  learner: false,
  healthy: true,
  ...overrides,
});
const empty: MemberState = { hasData: false, running: false, healthy: false, cluster: undefined, members: [] };
const stopped: MemberState = { ...empty, hasData: true };
const running: MemberState = { ...stopped, running: true };
const healthy = (...members: readonly EtcdMember[]): MemberState => ({
  ...running,
  healthy: true,
  cluster: 'c1',
  members,
});

const [m1, m2, m3] = [member(1), member(2), member(3)];
const observed = (local: MemberState, mn02?: MemberState, mn03?: MemberState): MemberSituation => ({
  name: 'mn01',
  address: '10.0.0.1',
  local,
  others: [
    { name: 'mn02', state: mn02 },
    { name: 'mn03', state: mn03 },
  ],
  assumeNoCluster: [],
});
const unstarted = member(1, { name: '', clientUrls: [], healthy: false });
const dead = member(1, { healthy: false });
const two = healthy(m2, m3);

describe('decideMember', () => {
  test.each<[string, MemberSituation, readonly string[], boolean]>([
    ['no host has data yet', observed(empty, empty, empty), ['bootstrap', 'start'], true],
    ['bootstrap was interrupted after the start', observed(stopped, empty, empty), ['start'], true],
    ['another host has a cluster', observed(empty, healthy(m2), empty), ['add', 'start', 'promote'], true],
    [
      'the host was added as a learner but not started',
      observed(empty, healthy(m2, { ...unstarted, learner: true })),
      ['start', 'promote'],
      true,
    ],
    ['the host was added as a voter but not started', observed(empty, healthy(m2, unstarted)), ['start'], true],
    [
      'the learner was started but not promoted',
      observed(running, healthy(m2, member(1, { learner: true }))),
      ['start', 'promote'],
      true,
    ],
    ['the host is a healthy member', observed(healthy(m1, m2, m3), two, two), [], true],
    ['the host is healthy and the others are unreachable', observed(healthy(m1, m2, m3)), [], true],
    ['the member is stopped', observed(stopped, healthy(dead, m2, m3), running), ['start'], true],
    ['it was reinstalled', observed(empty, healthy(dead, m2, m3), two), ['remove', 'add', 'start', 'promote'], true],
    [
      'the host was reinstalled while it was a learner',
      observed(empty, healthy(member(1, { learner: true, healthy: false }), m2)),
      ['remove', 'add', 'start', 'promote'],
      true,
    ],
    ['all members are stopped', observed(stopped, stopped, stopped), ['start'], false],
    ['one of three stopped members has started', observed(stopped, running, stopped), ['start'], true],
    ['the member is stopped and the others are unreachable', observed(stopped), ['start'], false],
  ])('returns the remaining steps if %s', (_, input, steps, hasQuorum) => {
    const decision = decideMember(input);
    expect(decision).toMatchObject({ steps });
    expect(canReachQuorum(input, decision)).toBe(hasQuorum);
  });

  test('bootstraps if the unreachable hosts are in assumeNoCluster', () => {
    expect(decideMember({ ...observed(empty, empty), assumeNoCluster: ['mn03'] })).toMatchObject({
      steps: ['bootstrap', 'start'],
    });
  });

  test.each<[string, MemberSituation, RegExp]>([
    ['a host is unreachable', observed(empty, empty), /mn03 is unreachable/],
    ['another host has data and is down', observed(empty, stopped, empty), /mn02 has etcd data/],
    ['two clusters exist', observed(healthy(m1), { ...two, cluster: 'c2' }), /mn01 and mn02 .* two different/],
    ['the host has the data of a removed member', observed(running, two), /mn01 .* not in the cluster's member list/],
    [
      'the member has another address',
      { ...observed(empty, healthy(dead, m2)), address: '10.9.9.9' },
      /10\.0\.0\.1.*10\.9\.9\.9/,
    ],
    ['a learner exists', observed(empty, healthy(m2, member(3, { learner: true }))), /mn03 is still a learner/],
  ])('refuses if %s', (_, input, message) => {
    const decision = decideMember(input);
    expect(decision.refuse).toMatch(message);
    expect(decision).toHaveProperty('fix');
    expect(canReachQuorum(input, decision)).toBe(false);
  });
});

test('renders the member flags separately from the initial cluster settings', () => {
  const host = { name: 'mn01', address: '10.0.0.1' };
  const vars = etcdVars.parse({
    version: '3.5.12',
    source: { amd64: { urls: ['https://example.invalid/etcd.tar.gz'], sha256: '0'.repeat(64) } },
    quota: 2_048,
    extraArgs: { 'auto-compaction-retention': '1', logger: 'capnslog' },
  });
  const flags = memberFlags(host, vars);
  expect(flags).toContain('--listen-client-urls=https://10.0.0.1:2379,https://127.0.0.1:2379');
  expect(flags).toContain('--quota-backend-bytes=2147483648');
  expect(flags).toContain('--auto-compaction-retention=1');
  expect(flags.filter((flag) => flag.startsWith('--logger'))).toEqual(['--logger=capnslog']);
  expect(flags.join()).not.toContain('initial');
  expect(reservedEtcdFlags(host, vars)).toContain('data-dir');
  const listed = [1, 2].map((n) => ({
    id: `${n}`,
    name: `mn0${n}`,
    peerUrls: [`https://10.0.0.${n}:2380`],
    clientUrls: [],
    learner: false,
    healthy: true,
  }));
  const members = formatInitialCluster(listed, { name: 'mn01', address: '10.0.0.1' });
  expect(initialEnvironment({ state: 'existing', token: 'x', address: '10.0.0.1', members })).toContain(
    'ETCD_INITIAL_CLUSTER=mn02=https://10.0.0.2:2380,mn01=https://10.0.0.1:2380\n',
  );
});
