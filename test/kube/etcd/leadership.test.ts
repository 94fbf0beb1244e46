import { join } from 'node:path';
import { expect, test } from 'vitest';
import { transferLeadership } from '../../../kube/etcd/member-changes.ts';
import { sh } from '../../../lib/index.ts';
import { formatSections } from '../../../lib/script/sections.ts';
import { converge, probeOn, shells, tempDir } from '../../support/resource-harness.ts';

interface Etcd {
  /** The leader according to each member. */
  readonly leaders: readonly number[];
  readonly healthy?: readonly boolean[];
  readonly learners?: readonly boolean[];
}

/** Returns the sections of `etcdStateProbe` for mn01, mn02 and mn03, whose IDs are 161, 162 and 163. */
function etcdSections({ leaders, healthy = [true, true, true], learners = [] }: Etcd) {
  const url = (i: number): string => `https://10.0.0.${i + 1}:2379`;
  const members = leaders.map((_, i) => ({
    ID: 161 + i,
    name: `mn0${i + 1}`,
    clientURLs: [url(i)],
    isLearner: learners[i] ?? false,
  }));
  const health = leaders.map((_, i) => ({ endpoint: url(i), health: healthy[i] }));
  const status = leaders.map((leader, i) => ({ Status: { header: { member_id: 161 + i }, leader } }));
  return {
    members: JSON.stringify({ members }),
    alarms: '{}',
    health: JSON.stringify(health),
    status: JSON.stringify(status),
  };
}

const etcdOutput = (etcd: Etcd): string => formatSections(etcdSections(etcd));

const transfer = transferLeadership('mn01', sh`:`);
const findSuccessor = (etcd: string): string | undefined => {
  const [change] = transfer.diff(transfer.probe.parse(Buffer.from(etcd)), { changed: () => false });
  return change?.to;
};

test.each<[string, string, string | undefined]>([
  ['the leader transfers leadership', etcdOutput({ leaders: [161, 161, 161] }), 'mn02'],
  ['a follower does nothing', etcdOutput({ leaders: [163, 163, 163] }), undefined],
  ['an unhealthy member is skipped', etcdOutput({ leaders: [161, 161, 161], healthy: [true, false, true] }), 'mn03'],
  ['a learner is skipped', etcdOutput({ leaders: [161, 161, 161], learners: [false, true, false] }), 'mn03'],
  ['a single member stays the leader', etcdOutput({ leaders: [161] }), undefined],
  ['nothing is done during an election', etcdOutput({ leaders: [161, 162, 162] }), undefined],
  ['nothing is done if etcd does not respond', '', undefined],
])('%s', (_, etcd, successor) => expect(findSuccessor(etcd)).toBe(successor));

test.each(shells)('transferLeadership moves the leader with a stub etcdctl (%s)', async (shell) => {
  const leader = join(await tempDir(), 'leader');
  const { members, alarms, health, status } = etcdSections({ leaders: [7, 7, 7] });
  const etcdctl = sh`e() {
  case "$1 $2" in
    'member list') printf '%s' ${members} ;;
    'alarm list') printf '%s' ${alarms} ;;
    'endpoint health') printf '%s' ${health} ;;
    'endpoint status') printf '%s' ${status} | sed "s/:7}/:$(cat ${leader} 2>/dev/null || echo 161)}/g" ;;
    'move-leader a2') echo 162 >${leader} ;;
    *) return 1 ;;
  esac
}`;
  expect(await converge(shell, transferLeadership('mn01', etcdctl))).toEqual([
    { path: 'leader', from: 'mn01', to: 'mn02' },
  ]);
  expect(await converge(shell, transferLeadership('mn01', etcdctl))).toEqual([]);
  const unresponsive = transferLeadership('mn01', sh`e() { echo 'context deadline exceeded' >&2; return 1; }`);
  expect(await probeOn(shell, unresponsive)).toBeUndefined();
  // takeOutOfService exits like this on a node without stacked etcd.
  expect(await probeOn(shell, transferLeadership('mn01', sh`exit 0`))).toBeUndefined();
});
