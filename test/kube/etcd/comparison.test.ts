import { describe, expect, test } from 'vitest';
import { listDivergence, parseComparison, printComparison } from '../../../kube/etcd/comparison.ts';
import { clientUrl } from '../../../kube/etcd/members.ts';
import { sh } from '../../../lib/index.ts';
import { runOn, shells } from '../../support/resource-harness.ts';
import { stubCommands } from '../../support/stub-commands.ts';

// etcdctl is a stub here. test/faults/etcd-incidents.servers.test.ts uses the real one.

const machines = [1, 2, 3].map((n) => ({ name: `cp${n}`, address: `192.0.2.${n}` }));
const stub = (
  members: readonly string[],
) => `cluster=17237436991929493444 revision=6441 hash=7 compacted=5000 leader=1 learner=false
case $1 in
${members.map((settings, index) => `  *.${index + 1}:2379) ${settings} ;;`).join('\n')}
esac
latest=\${latest:-$revision}
case $4 in
  status) printf '[{"Status":{"header":{"cluster_id":%s,"revision":%s},"leader":%s,"isLearner":%s}}]' $cluster $revision $leader $learner ;;
  hashkv) [ \${5#*=} -le $latest ] && [ \${5#*=} -gt $compacted ] && printf '[{"HashKV":{"hash":%s,"compact_revision":%s}}]' $hash $compacted ;;
  *) printf '{"header":{"revision":%s}}' $latest ;;
esac`;

const [same, down, otherCluster] = [':', 'exit 1', 'cluster=17237436991929493445'];

describe.each(shells)('compare_members (%s)', (shell) => {
  test.each([
    ['equal members', [same, same, same], 'agreed good good good', []],
    ['a member that is down', [down, same, same], 'agreed good good', []],
    ['no answers', [down, down, down], 'unknown', []],
    ['a learner', [same, same, 'learner=true revision=1'], 'agreed good good', []],
    ['a member that catches up', [same, same, 'revision=6000 latest=6441'], 'agreed good good good', []],
    ['a member that is cut off', [same, same, 'revision=6000 leader=0'], 'unknown good good unverified', []],
    ['a compaction between the answers', [same, same, 'hash=8 compacted=6000'], 'unknown good good unverified', []],
    [
      'a revision that the others have compacted',
      ['revision=1228 compacted=-1', same, same],
      'diverged odd good good',
      ['cp1'],
    ],
    ['a member with additional writes', [same, 'revision=3000000000', same], 'diverged good odd good', ['cp2']],
    ['another hash', [same, same, 'hash=8'], 'diverged good good odd', ['cp3']],
    ['another cluster', [same, same, otherCluster], 'diverged good good odd', ['cp3']],
    ['one against one', [down, same, 'hash=8'], 'split unverified unverified', ['cp2']],
    [
      'two old members against a restored one',
      [same, same, `${otherCluster} revision=1000006441`],
      'split unverified unverified unverified',
      ['cp1'],
    ],
  ])('%s', async (_, members, expected, hosts) => {
    const script = printComparison(
      sh`etcdctl-stub`,
      machines.map(({ address }) => clientUrl(address)),
    );
    const { stdout, stderr } = await runOn(shell, script, {
      path: [await stubCommands({ 'etcdctl-stub': stub(members) })],
    });
    const comparison = parseComparison(stdout.toString(), machines);
    expect(stderr.toString()).toBe('');
    expect([comparison.verdict, ...comparison.members.map(({ standing }) => standing)].join(' ')).toBe(expected);
    expect(listDivergence(comparison).map(({ host }) => host)).toEqual(hosts);
  });
});

test('a member whose leader has the ID 0 has no leader', () => {
  const text = 'member https://192.0.2.1:2379 good 1 9 10 7\nmember https://192.0.2.2:2379 unverified 1 9 0';
  expect(parseComparison(text, machines).members.map(({ hasLeader }) => hasLeader)).toEqual([true, false]);
});
