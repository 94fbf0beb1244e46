import { expect, test } from 'vitest';
import type { EtcdMember, NodeSummary } from '../../../lib/kubernetes/internal.ts';
import { decideLeave, type LeaveState } from '../../../roles/kubeadm-leave/decide-leave.ts';

const node: NodeSummary = {
  name: 'mn03',
  ready: true,
  internalIP: '10.0.0.33',
  version: '1.29.6',
  controlPlane: true,
  networkUnavailable: false,
  lease: undefined,
};
const silent = { ...node, ready: false };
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
  node: silent,
  members: [member(1), member(2), member(3, false)],
};

const outcome = (witnesses: LeaveState): string => {
  const decision = decideLeave(witnesses);
  return decision.refuse ?? decision.steps.join(' ');
};

test.each<[string, LeaveState, string]>([
  ['a control plane', alive, 'release-vip drain remove-member reset-host delete-node'],
  ['a worker', { ...alive, members: [member(1), member(2)] }, 'release-vip drain reset-host delete-node'],
  ['where etcd is external', { ...alive, members: undefined }, 'release-vip drain reset-host delete-node'],
  ['its kubelet is silent', { ...alive, node: silent }, 'release-vip remove-member reset-host delete-node'],
  ['a machine that is off', dead, 'remove-member delete-node'],
  ['a run died after the member had gone', { ...dead, members: [member(1), member(2)] }, 'delete-node'],
  [
    'a run died after the reset',
    { ...alive, local: { sameCluster: undefined, isKubeletRunning: false }, members: three.slice(0, 2) },
    'release-vip reset-host delete-node',
  ],
  [
    'a run died before its end',
    {
      ...alive,
      local: { sameCluster: undefined, isKubeletRunning: false },
      node: undefined,
      members: [member(1), member(2)],
    },
    'release-vip reset-host delete-node',
  ],
  [
    'switched on again after it was removed as dead',
    { ...alive, node: undefined, members: [member(1), member(2)] },
    'release-vip reset-host delete-node',
  ],
  [
    'the second of two that are left',
    { ...alive, members: [member(1), member(3)] },
    'release-vip drain remove-member reset-host delete-node',
  ],
])('%s', (_name, witnesses, steps) => {
  expect(outcome(witnesses)).toBe(steps);
});

test.each<[string, LeaveState, string]>([
  [
    'a healthy one of three, another being dead',
    { ...alive, members: [member(1), member(2, false), member(3)] },
    'etcd would lose its quorum without mn03: 3 voting members, 1 healthy without mn03; quorum is 2 now and 2 of 2 afterwards',
  ],
  ['a dead one of two', { ...dead, members: [member(1), member(3, false)] }, 'etcd would lose its quorum without mn03'],
  ['the only member', { ...alive, members: [member(3)] }, 'etcd would lose its quorum without mn03'],
  ['no way in, and its kubelet reports', { ...dead, node }, 'mn03 cannot be reached, yet its kubelet reports'],
  [
    'no way in, and its etcd member answers',
    { ...dead, members: three },
    'mn03 cannot be reached, yet its etcd member is healthy',
  ],
  [
    'another cluster’s',
    { ...alive, local: { sameCluster: false, isKubeletRunning: true } },
    'mn03 belongs to another cluster',
  ],
])('refused: %s', (_name, witnesses, why) => {
  expect(outcome(witnesses)).toContain(why);
});

type Step = 'release-vip' | 'drain' | 'remove-member' | 'reset-host' | 'delete-node';

/** The world after a step of it. */
const after = (w: LeaveState, step: Step): LeaveState => ({
  ...w,
  ...(step === 'remove-member' && { members: w.members?.filter(({ name }) => name !== w.name) }),
  ...(step === 'reset-host' && w.local !== undefined && { local: { sameCluster: undefined, isKubeletRunning: false } }),
  ...(step === 'delete-node' && { node: undefined }),
});

/** What is left when each run is killed after one more of its steps than those that have an effect. */
function killedAfterEach(start: LeaveState, order: readonly number[]): LeaveState {
  let now = start;
  for (const most of order) {
    const decision = decideLeave(now);
    if (decision.refuse !== undefined) throw new Error(decision.refuse);
    now = decision.steps.slice(0, most).reduce(after, now);
  }
  return now;
}

test.each([
  ['alive', alive],
  ['dead', dead],
  ['its Node was deleted by hand, its member is there', { ...alive, node: undefined }],
  ['dead, and its Node was deleted by hand', { ...dead, node: undefined }],
])('killed after any step and run again, no second member goes: %s', (_, start) => {
  for (let first = 0; first <= 5; first++) {
    for (let second = 0; second <= 5; second++) {
      const end = killedAfterEach(start, [first, second, 5]);
      expect([end.node, end.members?.map(({ name }) => name)]).toEqual([undefined, ['mn01', 'mn02']]);
    }
  }
});

test('the sum is shown, and who is dead is told to stay off', () => {
  const decision = decideLeave(dead);
  expect(decision.refuse === undefined ? decision.notes : []).toEqual([
    expect.stringContaining('3 voting members, 2 healthy without mn03'),
    expect.stringContaining('two members: if one fails'),
    expect.stringContaining('keep it off'),
  ]);
  const lastButOne = decideLeave({ ...alive, members: [member(1), member(3)] });
  expect(lastButOne.refuse === undefined ? lastButOne.notes : []).toContainEqual(
    expect.stringContaining('one member: if one fails, the cluster has no API'),
  );
});
