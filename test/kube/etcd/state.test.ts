import { describe, expect, test } from 'vitest';
import { defineStackedEtcdctl } from '../../../kube/etcd/etcdctl.ts';
import { type EtcdState, etcdStateProbe, findEtcdProblems, findLeader, raftLag } from '../../../kube/etcd/state.ts';
import { formatSections } from '../../../lib/script/sections.ts';
import { controlPlanes } from '../../support/cluster-settings.ts';
import { runOn, shells } from '../../support/resource-harness.ts';
import { stubCommands } from '../../support/stub-commands.ts';

// Real member IDs exceed 2^53.
const ids = ['17237436991929493444', '9372538179322589801', '10501334649042878790'];
const members = controlPlanes.map(({ name, address }, i) => ({
  name,
  address,
  json: `{"ID":${ids[i]},"name":"${name}","peerURLs":["https://${address}:2380"],"clientURLs":["https://${address}:2379"]}`,
}));
const list = (rows: readonly string[]): string => `{"header":{"cluster_id":1},"members":[${rows.join(',')}]}`;
const healthJson = (down: readonly string[] = []): string =>
  JSON.stringify(
    members.map(({ name, address }) => ({ endpoint: `https://${address}:2379`, health: !down.includes(name) })),
  );
const statusJson = (leaders: readonly string[]): string =>
  `[${leaders.map((leader) => `{"Endpoint":"x","Status":{"header":{"member_id":2},"leader":${leader}}}`).join(',')}]`;

interface EtcdOutput {
  readonly rows?: readonly string[];
  readonly alarms?: string;
  readonly health?: string;
  readonly status?: string;
}
const healthyStatus = statusJson([ids[1] ?? '', ids[1] ?? '', ids[1] ?? '']);
const text = ({
  rows = members.map((item) => item.json),
  alarms = '{"header":{}}',
  health = healthJson(),
  status = healthyStatus,
}: EtcdOutput = {}): string => formatSections({ members: list(rows), alarms, health, status });
const probe = etcdStateProbe(defineStackedEtcdctl({ name: 'mn01', address: '10.0.0.11', port: 6443 }));
const parseState = (output?: EtcdOutput): EtcdState => probe.parse(Buffer.from(text(output)));

test('a healthy etcd has a leader and no problems', () => {
  expect(findEtcdProblems(parseState(), controlPlanes)).toEqual([]);
  expect(findLeader(parseState())).toBe('mn02');
});

test('etcdStateProbe parses the status of each member', () => {
  const memberStatus = (i: number, raftIndex: number): string =>
    `{"Endpoint":"x","Status":{"header":{"member_id":${ids[i]},"revision":7},"version":"3.4.23","dbSize":20480,"leader":${ids[1]},"raftIndex":${raftIndex},"dbSizeInUse":16384}}`;
  const state = parseState({ status: `[${memberStatus(0, 90)},${memberStatus(1, 100)}]` });
  expect(state.statuses[0]).toEqual({
    id: 'ef37ad9dc622a7c4',
    version: '3.4.23',
    size: 20480,
    inUse: 16384,
    raftIndex: 90,
    revision: 7,
    leader: '8211f1d0f64f3269',
  });
  expect(state.statuses.map((item) => raftLag(state, item))).toEqual([10, 0]);
});

const rows = members.map((item) => item.json);
test.each<[string, EtcdOutput, readonly RegExp[]]>([
  ['a missing member', { rows: rows.slice(0, 2) }, [/mn03 .* is not a member/]],
  [
    'a member outside the inventory',
    { rows: [...rows, '{"ID":5,"name":"old","peerURLs":["https://10.0.0.99:2380"]}'] },
    [/old is a member, but/, /old is not healthy/],
  ],
  [
    'a member that never started',
    { rows: [...rows.slice(0, 2), '{"ID":5,"peerURLs":["https://10.0.0.33:2380"]}'] },
    [/at https:\/\/10\.0\.0\.33:2380 has never started/],
  ],
  [
    'a learner',
    { rows: [...rows.slice(0, 2), rows[2]?.replace('}', ',"isLearner":true}') ?? ''] },
    [/mn03 is still a learner/],
  ],
  [
    'an unhealthy member',
    { health: healthJson(['mn02']), status: statusJson([ids[0] ?? '', ids[0] ?? '']) },
    [/mn02 is not healthy/],
  ],
  ['different leaders', { status: statusJson([ids[0] ?? '', ids[1] ?? '']) }, [/do not agree on a leader/]],
  ['no leader', { status: statusJson(['0', '0']) }, [/do not agree on a leader/]],
  ['no status responses', { status: '' }, [/do not agree on a leader/]],
  ['an alarm', { alarms: `{"alarms":[{"memberID":${ids[1]},"alarm":1}]}` }, [/alarm NOSPACE on 8211f1d0f64f3269/]],
  ['an alarm without a name', { alarms: `{"alarms":[{"memberID":1,"alarm":9}]}` }, [/alarm 9 on 1/]],
])('findEtcdProblems reports %s', (_, output, expected) => {
  const problems = findEtcdProblems(parseState(output), controlPlanes);
  expect(problems).toHaveLength(expected.length);
  for (const [i, pattern] of expected.entries()) expect(problems[i]).toMatch(pattern);
});

describe.each(shells)('%s', (shell) => {
  test('etcdStateProbe tolerates an unhealthy member and fails without a member list', async () => {
    const kubectl = `case "$*" in
      *"member list"*) echo '${list(rows)}' ;; *"alarm list"*) echo '{}' ;;
      *"endpoint health"*) echo '${healthJson(['mn03'])}'; echo unhealthy >&2; exit 1 ;; *"endpoint status"*) echo '${healthyStatus}' ;; esac`;
    const { code, stdout } = await runOn(shell, probe.script, { path: [await stubCommands({ kubectl })] });
    expect(code).toBe(0);
    expect(findEtcdProblems(probe.parse(stdout), controlPlanes)).toEqual(['etcd: mn03 is not healthy']);
    expect((await runOn(shell, probe.script, { path: [await stubCommands({ kubectl: 'exit 1' })] })).code).toBe(1);
  });
});
