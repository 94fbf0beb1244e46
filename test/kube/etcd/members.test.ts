import { expect, test } from 'vitest';
import { checkMemberRemoval, type EtcdMember, parseMembers, quorumSize } from '../../../kube/etcd/members.ts';

// Output of etcdctl 3.4: IDs exceed 2^53, and empty or false fields are omitted.
const list = `{"header":{"cluster_id":10316109323310759371,"member_id":17237436991929493444,"raft_term":2},
"members":[{"ID":17237436991929493444,"name":"mn01","peerURLs":["https://10.0.0.11:2380"],"clientURLs":["https://10.0.0.11:2379"]},
{"ID":9372538179322589801,"peerURLs":["https://10.0.0.22:2380"]},
{"ID":10501334649042878790,"name":"mn03","peerURLs":["https://10.0.0.33:2380"],"clientURLs":["https://10.0.0.33:2379"],"isLearner":true}]}`;
const health = `[{"endpoint":"https://10.0.0.11:2379","health":true,"took":"9ms"},
{"endpoint":"https://10.0.0.33:2379","health":false,"took":"5s","error":"context deadline exceeded"}]`;

test('parseMembers keeps 64-bit IDs and merges the health results', () => {
  const members = parseMembers(list, health);
  expect(members.map(({ id, name, learner, healthy }) => [id, name, learner, healthy])).toEqual([
    ['ef37ad9dc622a7c4', 'mn01', false, true],
    ['8211f1d0f64f3269', '', false, false],
    ['91bc3c398fb3c146', 'mn03', true, false],
  ]);
  expect(parseMembers(list, '').every((member) => !member.healthy)).toBe(true);
  expect(() => parseMembers('{}', '')).toThrow(/members/);
});

test.each([
  [1, 1],
  [2, 2],
  [3, 2],
  [4, 3],
  [5, 3],
])('the quorum of %i voters is %i', (voters, quorum) => {
  expect(quorumSize(voters)).toBe(quorum);
});

const createMember = (name: string, healthy: boolean, learner = false): EtcdMember => ({
  id: name,
  name,
  peerUrls: [],
  clientUrls: [],
  learner,
  healthy,
});

test.each<[string, readonly EtcdMember[], boolean]>([
  ['3, one dead', [createMember('a', false), createMember('b', true), createMember('c', true)], true],
  ['3, two dead', [createMember('a', false), createMember('b', true), createMember('c', false)], false],
  ['2, one dead', [createMember('a', false), createMember('b', true)], false],
  [
    '5, two dead',
    [
      createMember('a', false),
      createMember('b', true),
      createMember('c', true),
      createMember('d', true),
      createMember('e', false),
    ],
    true,
  ],
  [
    '5, three dead',
    [
      createMember('a', false),
      createMember('b', true),
      createMember('c', true),
      createMember('d', false),
      createMember('e', false),
    ],
    false,
  ],
  ['the last one', [createMember('a', true)], false],
  ['a dead learner beside one voter', [createMember('a', false, true), createMember('b', true)], true],
  [
    'a learner does not count as a voter',
    [createMember('a', false), createMember('b', true), createMember('c', true, true)],
    false,
  ],
])('checkMemberRemoval: %s', (_, members, allowed) => {
  const [first] = members;
  if (first === undefined) throw new Error('no member');
  expect(checkMemberRemoval(members, first)).toMatchObject({ allowed });
});

test('checkMemberRemoval describes the quorum calculation', () => {
  const members = [createMember('a', false), createMember('b', true), createMember('c', true)];
  expect(checkMemberRemoval(members, createMember('a', false)).sum).toBe(
    '3 voting members, 2 healthy without a; quorum is 2 now and 2 of 2 after the removal',
  );
});
