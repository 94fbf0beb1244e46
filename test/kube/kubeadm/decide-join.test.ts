import { describe, expect, test } from 'vitest';
import type { NodeSummary } from '../../../kube/api/nodes.ts';
import type { EtcdMember } from '../../../kube/etcd/members.ts';
import { decideJoin, type JoinState } from '../../../kube/kubeadm/decide-join.ts';

const node = (overrides: Partial<NodeSummary> = {}): NodeSummary => ({
  name: 'mn02',
  ready: true,
  internalIP: '10.0.0.22',
  version: '1.29.6',
  controlPlane: true,
  networkUnavailable: false,
  lease: undefined,
  ...overrides,
});
const member = (overrides: Partial<EtcdMember> = {}): EtcdMember => ({
  id: 'a2',
  name: 'mn02',
  peerUrls: ['https://10.0.0.22:2380'],
  clientUrls: ['https://10.0.0.22:2379'],
  learner: false,
  healthy: true,
  ...overrides,
});
const dead = member({ healthy: false });
const unstarted = member({ name: '', clientUrls: [], healthy: false });
const other = member({ id: 'a1', name: 'mn01', peerUrls: ['https://10.0.0.11:2380'] });

const clean: JoinState = {
  role: 'control-plane',
  name: 'mn02',
  address: '10.0.0.22',
  files: 'none',
  etcdData: false,
  abandoned: false,
  sameCluster: undefined,
  kubelet: 'stopped',
  node: undefined,
  members: [other],
};
const joined: JoinState = {
  ...clean,
  files: 'all',
  etcdData: true,
  sameCluster: true,
  kubelet: 'healthy',
  node: node(),
  members: [other, member()],
};
const steps = (state: JoinState): readonly string[] | string => {
  const decision = decideJoin(state);
  return decision.refuse ?? decision.steps;
};

describe('decideJoin for a control-plane node', () => {
  test.each<[string, JoinState, readonly string[]]>([
    ['no files, no Node, no member: clean', clean, ['join']],
    ['stale member that never started', { ...clean, members: [other, unstarted] }, ['remove-member', 'join']],
    ['stale member that once ran', { ...clean, members: [other, dead] }, ['remove-member', 'join']],
    [
      'rebuilt, old Node NotReady, old member',
      { ...clean, node: node({ ready: false }), members: [other, dead] },
      ['remove-member', 'delete-node', 'join'],
    ],
    ['rebuilt, no member', { ...clean, node: node({ ready: false }) }, ['delete-node', 'join']],
    [
      'rebuilt, the API has not noticed yet',
      { ...clean, node: node(), members: [other, dead] },
      ['wait-not-ready', 'remove-member', 'delete-node', 'join'],
    ],
    [
      'system disk rebuilt, etcd disk kept',
      { ...clean, etcdData: true, members: [other, dead] },
      ['remove-member', 'reset-host', 'join'],
    ],
    ['interrupted in preflight or certs', { ...clean, files: 'some', sameCluster: true }, ['reset-host', 'join']],
    [
      'interrupted before etcd',
      { ...joined, files: 'kubelet', members: [other] },
      ['reset-host', 'delete-node', 'join'],
    ],
    [
      'interrupted after the member was added',
      { ...joined, files: 'kubelet', members: [other, unstarted] },
      ['remove-member', 'reset-host', 'delete-node', 'join'],
    ],
    [
      'interrupted after a learner was added',
      { ...joined, files: 'kubelet', members: [other, member({ name: '', learner: true, healthy: false })] },
      ['remove-member', 'reset-host', 'delete-node', 'join'],
    ],
    ['joined', joined, []],
    ['joined, no network yet', { ...joined, node: node({ ready: false }) }, []],
    ['interrupted before it was marked', { ...joined, node: node({ controlPlane: false }) }, ['mark']],
    ['cordoned by an interrupted run', { ...joined, node: node({ lease: 'upgrade; ops@desk' }) }, ['end-cordon']],
    [
      'interrupted before its member was promoted',
      { ...joined, members: [other, member({ learner: true })] },
      ['promote-member'],
    ],
    ['member not started yet', { ...joined, members: [other, unstarted] }, ['await-member']],
    ['Node deleted while the host ran', { ...joined, node: undefined }, ['restart-kubelet', 'mark']],
    ['kubelet stopped', { ...joined, kubelet: 'stopped' }, ['restart-kubelet']],
    ['member removed while the host ran', { ...joined, members: [other] }, ['reset-host', 'delete-node', 'join']],
    [
      'reset interrupted after the member was removed',
      { ...clean, etcdData: true, abandoned: true },
      ['reset-host', 'join'],
    ],
    [
      'reset interrupted at its start',
      { ...joined, abandoned: true },
      ['remove-member', 'reset-host', 'delete-node', 'join'],
    ],
    [
      'init interrupted here, cluster running elsewhere',
      { ...joined, abandoned: true, sameCluster: false, members: [other], node: undefined },
      ['reset-host', 'join'],
    ],
  ])('%s: plans the expected steps', (_, state, expected) => {
    expect(steps(state)).toEqual(expected);
  });

  test.each<[string, JoinState, RegExp]>([
    ['another cluster’s CA', { ...joined, sameCluster: false }, /another cluster/],
    ['healthy etcd, files missing', { ...joined, files: 'kubelet' }, /mn02 is a healthy etcd member.*missing/],
    ['healthy etcd on a host without files', { ...clean, members: [other, member()] }, /mn02 is a healthy etcd member/],
    ['etcd data without a member', { ...clean, etcdData: true }, /mn02 has etcd data/],
    ['known to etcd under another address', { ...joined, address: '10.9.9.9' }, /10\.0\.0\.22.*10\.9\.9\.9/],
  ])('refuses: %s', (_, state, message) => {
    expect(steps(state)).toMatch(message);
    expect(decideJoin(state)).toHaveProperty('fix');
    expect(decideJoin(state)).toEqual({ refuse: steps(state), fix: expect.any(String) });
  });
});

describe('decideJoin with external etcd', () => {
  const external: JoinState = { ...joined, etcdData: false, members: undefined };
  test.each<[string, JoinState, readonly string[]]>([
    ['clean', { ...clean, members: undefined }, ['join']],
    ['joined, without a member', external, []],
    ['rebuilt', { ...clean, members: undefined, node: node({ ready: false }) }, ['delete-node', 'join']],
    [
      'interrupted in preflight or certs',
      { ...clean, members: undefined, files: 'some', sameCluster: true },
      ['reset-host', 'join'],
    ],
    ['interrupted before it was marked', { ...external, node: node({ controlPlane: false }) }, ['mark']],
    ['reset interrupted', { ...external, abandoned: true }, ['reset-host', 'delete-node', 'join']],
  ])('%s: plans the expected steps', (_, state, expected) => {
    expect(steps(state)).toEqual(expected);
  });
});

describe('decideJoin for a worker', () => {
  const worker: JoinState = { ...clean, role: 'worker', name: 'wn01', address: '10.0.0.100', members: [] };
  const workerNode = node({ name: 'wn01', internalIP: '10.0.0.100', controlPlane: false });
  const joinedWorker: JoinState = { ...worker, files: 'all', sameCluster: true, kubelet: 'healthy', node: workerNode };
  test.each<[string, JoinState, readonly string[]]>([
    ['clean', worker, ['join']],
    ['rebuilt', { ...worker, node: { ...workerNode, ready: false } }, ['delete-node', 'join']],
    ['rebuilt just now', { ...worker, node: workerNode }, ['wait-not-ready', 'delete-node', 'join']],
    ['interrupted in preflight', { ...worker, files: 'some' }, ['reset-host', 'join']],
    ['joined', joinedWorker, []],
    ['Node deleted while it ran', { ...joinedWorker, node: undefined }, ['restart-kubelet']],
    ['kubelet stopped', { ...joinedWorker, kubelet: 'stopped' }, ['restart-kubelet']],
  ])('%s: plans the expected steps', (_, state, expected) => {
    expect(steps(state)).toEqual(expected);
  });

  test('refuses a worker of another cluster', () => {
    expect(steps({ ...joinedWorker, node: undefined, sameCluster: false })).toMatch(/another cluster/);
  });
});

test.each<[string, Partial<JoinState>]>([
  ['a worker that is now in the control-plane group', { files: 'kubelet', members: [other] }],
  ['a worker that lost its configuration', { role: 'worker', files: 'kubelet', kubelet: 'stopped', members: [] }],
  ['a running worker that lost kubelet.conf', { role: 'worker', files: 'some', members: [] }],
])('%s is reset only after an unfinished join', (_, changes) => {
  const state = { ...joined, etcdData: false, ...changes };
  expect(steps({ ...state, joinUnfinished: false })).toContain('has joined the cluster, but lacks files');
  expect(steps({ ...state, joinUnfinished: true })).toEqual(['reset-host', 'delete-node', 'join']);
});

test('etcd data on a new worker is not deleted', () => {
  expect(steps({ ...clean, role: 'worker', etcdData: true })).toContain('has etcd data');
});
