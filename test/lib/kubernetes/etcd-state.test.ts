import { describe, expect, test } from 'vitest';
import {
  defineStackedEtcdctl,
  type EtcdState,
  etcdStateProbe,
  findEtcdProblems,
  findLeader,
  raftLag,
} from '../../../lib/kubernetes/internal.ts';
import { controlPlanes } from '../../support/cluster-settings.ts';
import { runOn, shells } from '../../support/resource-harness.ts';
import { stubCommands } from '../../support/stub-commands.ts';

// Ids beyond 2^53, as etcd has them.
const ids = ['17237436991929493444', '9372538179322589801', '10501334649042878790'];
const members = controlPlanes.map(({ name, address }, i) => ({
  name,
  address,
  json: `{"ID":${ids[i]},"name":"${name}","peerURLs":["https://${address}:2380"],"clientURLs":["https://${address}:2379"]}`,
}));
const list = (rows: readonly string[]): string => `{"header":{"cluster_id":1},"members":[${rows.join(',')}]}`;
const healthOf = (down: readonly string[] = []): string =>
  JSON.stringify(
    members.map(({ name, address }) => ({ endpoint: `https://${address}:2379`, health: !down.includes(name) })),
  );
const statusOf = (leaders: readonly string[]): string =>
  `[${leaders.map((leader) => `{"Endpoint":"x","Status":{"header":{"member_id":2},"leader":${leader}}}`).join(',')}]`;

interface Said {
  readonly rows?: readonly string[];
  readonly alarms?: string;
  readonly health?: string;
  readonly status?: string;
}
const wholeStatus = statusOf([ids[1] ?? '', ids[1] ?? '', ids[1] ?? '']);
const text = ({
  rows = members.map((each) => each.json),
  alarms = '{"header":{}}',
  health = healthOf(),
  status = wholeStatus,
}: Said = {}): string => [list(rows), alarms, health, status].join('\n@@\n');
const probe = etcdStateProbe(defineStackedEtcdctl({ name: 'mn01', address: '10.0.0.11', port: 6443 }));
const view = (said?: Said): EtcdState => probe.parse(Buffer.from(text(said)));

test('a whole etcd', () => {
  expect(findEtcdProblems(view(), controlPlanes)).toEqual([]);
  expect(findLeader(view())).toBe('mn02');
});

test('what each member says of itself', () => {
  const own = (i: number, raftIndex: number): string =>
    `{"Endpoint":"x","Status":{"header":{"member_id":${ids[i]},"revision":7},"version":"3.4.23","dbSize":20480,"leader":${ids[1]},"raftIndex":${raftIndex},"dbSizeInUse":16384}}`;
  const seen = view({ status: `[${own(0, 90)},${own(1, 100)}]` });
  expect(seen.statuses[0]).toEqual({
    id: 'ef37ad9dc622a7c4',
    version: '3.4.23',
    size: 20480,
    inUse: 16384,
    raftIndex: 90,
    revision: 7,
    leader: '8211f1d0f64f3269',
  });
  expect(seen.statuses.map((each) => raftLag(seen, each))).toEqual([10, 0]);
});

const rows = members.map((each) => each.json);
test.each<[string, Said, readonly RegExp[]]>([
  ['a control plane is no member', { rows: rows.slice(0, 2) }, [/mn03 .* is not a member/]],
  [
    'a stranger',
    { rows: [...rows, '{"ID":5,"name":"old","peerURLs":["https://10.0.0.99:2380"]}'] },
    [/old is a member, but/, /old is not healthy/],
  ],
  [
    'announced, never started',
    { rows: [...rows.slice(0, 2), '{"ID":5,"peerURLs":["https://10.0.0.33:2380"]}'] },
    [/at https:\/\/10\.0\.0\.33:2380 has never started/],
  ],
  [
    'a learner',
    { rows: [...rows.slice(0, 2), rows[2]?.replace('}', ',"isLearner":true}') ?? ''] },
    [/mn03 does not vote/],
  ],
  [
    'one is down',
    { health: healthOf(['mn02']), status: statusOf([ids[0] ?? '', ids[0] ?? '']) },
    [/mn02 is not healthy/],
  ],
  ['no agreement', { status: statusOf([ids[0] ?? '', ids[1] ?? '']) }, [/do not agree on a leader/]],
  ['no leader', { status: statusOf(['0', '0']) }, [/do not agree on a leader/]],
  ['nobody answers', { status: '' }, [/do not agree on a leader/]],
  ['an alarm', { alarms: `{"alarms":[{"memberID":${ids[1]},"alarm":1}]}` }, [/alarm NOSPACE on 8211f1d0f64f3269/]],
  ['an alarm without a name', { alarms: `{"alarms":[{"memberID":1,"alarm":9}]}` }, [/alarm 9 on 1/]],
])('%s', (_, said, wished) => {
  const findings = findEtcdProblems(view(said), controlPlanes);
  expect(findings).toHaveLength(wished.length);
  for (const [i, pattern] of wished.entries()) expect(findings[i]).toMatch(pattern);
});

describe.each(shells)('%s', (shell) => {
  test('the script', async () => {
    const kubectl = `case "$*" in
      *"member list"*) echo '${list(rows)}' ;; *"alarm list"*) echo '{}' ;;
      *"endpoint health"*) echo '${healthOf(['mn03'])}'; echo unhealthy >&2; exit 1 ;; *"endpoint status"*) echo '${wholeStatus}' ;; esac`;
    const { code, stdout } = await runOn(shell, probe.script, { path: [await stubCommands({ kubectl })] });
    expect(code).toBe(0);
    expect(findEtcdProblems(probe.parse(stdout), controlPlanes)).toEqual(['etcd: mn03 is not healthy']);
    expect((await runOn(shell, probe.script, { path: [await stubCommands({ kubectl: 'exit 1' })] })).code).toBe(1);
  });
});
