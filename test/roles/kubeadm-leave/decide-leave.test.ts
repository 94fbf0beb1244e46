import { expect, test } from 'vitest';
import type { NodeSummary } from '../../../kube/api/nodes.ts';
import type { EtcdMember } from '../../../kube/etcd/members.ts';
import { decideLeave, type LeaveState, type LeaveStep } from '../../../roles/kubeadm-leave/decide-leave.ts';

const node: NodeSummary = {
  name: 'mn03',
  ready: true,
  internalIP: '10.0.0.33',
  version: '1.29.6',
  controlPlane: true,
  networkUnavailable: false,
  lease: undefined,
};
const notReady = { ...node, ready: false };
const member = (id: number, healthy = true): EtcdMember => ({
  id: `a${id}`,
  name: `mn0${id}`,
  peerUrls: [`https://10.0.0.${id}${id}:2380`],
  clientUrls: [`https://10.0.0.${id}${id}:2379`],
  learner: false,
  healthy,
});
const three = [member(1), member(2), member(3)];
const alive: LeaveState = {
  name: 'mn03',
  address: '10.0.0.33',
  local: { sameCluster: true, isKubeletRunning: true },
  node,
  members: three,
};
const dead: LeaveState = {
  ...alive,
  local: undefined,
  node: notReady,
  members: [member(1), member(2), member(3, false)],
};

const outcome = (state: LeaveState): string => {
  const decision = decideLeave(state);
  return decision.refuse ?? decision.steps.join(' ');
};

test.each<[string, LeaveState, string]>([
  ['a control plane', alive, 'release-vip drain remove-member reset-host delete-node'],
  ['a worker', { ...alive, members: [member(1), member(2)] }, 'release-vip drain reset-host delete-node'],
  ['a node with external etcd', { ...alive, members: undefined }, 'release-vip drain reset-host delete-node'],
  ['a NotReady Node', { ...alive, node: notReady }, 'release-vip remove-member reset-host delete-node'],
  ['a powered-off host', dead, 'remove-member delete-node'],
  ['a run interrupted after the member removal', { ...dead, members: [member(1), member(2)] }, 'delete-node'],
  [
    'a run interrupted after the reset',
    { ...alive, local: { sameCluster: undefined, isKubeletRunning: false }, members: three.slice(0, 2) },
    'release-vip reset-host delete-node',
  ],
  [
    'a run interrupted after the Node deletion',
    {
      ...alive,
      local: { sameCluster: undefined, isKubeletRunning: false },
      node: undefined,
      members: [member(1), member(2)],
    },
    'release-vip reset-host delete-node',
  ],
  [
    'a removed host that was powered on again',
    { ...alive, node: undefined, members: [member(1), member(2)] },
    'release-vip reset-host delete-node',
  ],
  [
    'one of the last two members',
    { ...alive, members: [member(1), member(3)] },
    'release-vip drain remove-member reset-host delete-node',
  ],
])('decideLeave plans the steps for %s', (_name, state, steps) => {
  expect(outcome(state)).toBe(steps);
});

test.each<[string, LeaveState, string]>([
  [
    'a healthy member of three while another is down',
    { ...alive, members: [member(1), member(2, false), member(3)] },
    'etcd would lose its quorum without mn03: 3 voting members, 1 healthy without mn03; quorum is 2 now and 2 of 2 after the removal',
  ],
  [
    'a failed member of two',
    { ...dead, members: [member(1), member(3, false)] },
    'etcd would lose its quorum without mn03',
  ],
  ['the only member', { ...alive, members: [member(3)] }, 'etcd would lose its quorum without mn03'],
  [
    'an unreachable host with a running kubelet',
    { ...dead, node },
    'mn03 is unreachable but still running: its kubelet',
  ],
  [
    'an unreachable host with a healthy member',
    { ...dead, members: three },
    'mn03 is unreachable but still running: its etcd member',
  ],
  [
    'a host of another cluster',
    { ...alive, local: { sameCluster: false, isKubeletRunning: true } },
    'mn03 belongs to another cluster',
  ],
])('decideLeave refuses %s', (_name, state, message) => {
  expect(outcome(state)).toContain(message);
});

/** Returns the state after one step. */
const applyStep = (state: LeaveState, step: LeaveStep): LeaveState => ({
  ...state,
  ...(step === 'remove-member' && { members: state.members?.filter(({ name }) => name !== state.name) }),
  ...(step === 'reset-host' &&
    state.local !== undefined && { local: { sameCluster: undefined, isKubeletRunning: false } }),
  ...(step === 'delete-node' && { node: undefined }),
});

/** Returns the state after several runs, each killed after the given number of steps. */
function simulateKilledRuns(start: LeaveState, stepCounts: readonly number[]): LeaveState {
  let state = start;
  for (const count of stepCounts) {
    const decision = decideLeave(state);
    if (decision.refuse !== undefined) throw new Error(decision.refuse);
    state = decision.steps.slice(0, count).reduce(applyStep, state);
  }
  return state;
}

test.each([
  ['alive', alive],
  ['dead', dead],
  ['its Node was deleted manually, its member is there', { ...alive, node: undefined }],
  ['dead, and its Node was deleted manually', { ...dead, node: undefined }],
])('runs that are killed after any step remove exactly one member: %s', (_, start) => {
  for (let first = 0; first <= 5; first++) {
    for (let second = 0; second <= 5; second++) {
      const end = simulateKilledRuns(start, [first, second, 5]);
      expect([end.node, end.members?.map(({ name }) => name)]).toEqual([undefined, ['mn01', 'mn02']]);
    }
  }
});

test('the notes show the quorum calculation and warn about a failed host', () => {
  const decision = decideLeave(dead);
  expect(decision.refuse === undefined ? decision.notes : []).toEqual([
    expect.stringContaining('3 voting members, 2 healthy without mn03'),
    expect.stringContaining('two members: if one fails'),
    expect.stringContaining('keep it powered off'),
  ]);
  const secondToLast = decideLeave({ ...alive, members: [member(1), member(3)] });
  expect(secondToLast.refuse === undefined ? secondToLast.notes : []).toContainEqual(
    expect.stringContaining('one member: if one fails, the API is unavailable'),
  );
});
