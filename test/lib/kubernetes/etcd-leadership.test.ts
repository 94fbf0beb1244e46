import { join } from 'node:path';
import { expect, test } from 'vitest';
import { sh } from '../../../lib/index.ts';
import { transferLeadership } from '../../../lib/kubernetes/internal.ts';
import { converge, probeOn, shells, tempDir } from '../../support/resource-harness.ts';

interface Etcd {
  /** whom each member takes for the leader */
  readonly leaders: readonly number[];
  readonly healthy?: readonly boolean[];
  readonly learners?: readonly boolean[];
}

/** What etcdView's script prints of mn01, mn02 and mn03, whose ids are 161, 162 and 163. */
function said({ leaders, healthy = [true, true, true], learners = [] }: Etcd): string {
  const url = (i: number): string => `https://10.0.0.${i + 1}:2379`;
  const members = leaders.map((_, i) => ({
    ID: 161 + i,
    name: `mn0${i + 1}`,
    clientURLs: [url(i)],
    isLearner: learners[i] ?? false,
  }));
  const health = leaders.map((_, i) => ({ endpoint: url(i), health: healthy[i] }));
  const status = leaders.map((leader, i) => ({ Status: { header: { member_id: 161 + i }, leader } }));
  return [{ members }, {}, health, status].map((each) => JSON.stringify(each)).join('\n@@\n');
}

const own = transferLeadership('mn01', sh`:`);
const heirOf = (etcd: string): string | undefined => {
  const [change] = own.diff(own.probe.parse(Buffer.from(etcd)), { changed: () => false });
  return change?.to;
};

test.each<[string, string, string | undefined]>([
  ['a leader hands over', said({ leaders: [161, 161, 161] }), 'mn02'],
  ['one that follows has nothing to do', said({ leaders: [163, 163, 163] }), undefined],
  ['not to one that is ill', said({ leaders: [161, 161, 161], healthy: [true, false, true] }), 'mn03'],
  ['not to one that does not vote', said({ leaders: [161, 161, 161], learners: [false, true, false] }), 'mn03'],
  ['a single member stays the leader', said({ leaders: [161] }), undefined],
  ['while they choose one, nobody interferes', said({ leaders: [161, 162, 162] }), undefined],
  ['an etcd that does not answer is no reason to wait', '', undefined],
])('%s', (_, etcd, heir) => expect(heirOf(etcd)).toBe(heir));

test.each(shells)('%s: really asked, of an etcdctl that stands in; then another one leads', async (shell) => {
  const leader = join(await tempDir(), 'leader');
  const answers = said({ leaders: [7, 7, 7] }).split('\n@@\n');
  const [members = '', alarms = '', health = '', status = ''] = answers;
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
  const silent = transferLeadership('mn01', sh`e() { echo 'context deadline exceeded' >&2; return 1; }`);
  expect(await probeOn(shell, silent)).toBeUndefined();
});
