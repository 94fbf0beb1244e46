import { expect, test } from 'vitest';
import { fakeHosts } from '../../../entries/testing.ts';
import { fileExistsProbe } from '../../../kube/api/record.ts';
import { staticPodManifestPath } from '../../../kube/control-plane/static-pod.ts';
import { formatSections } from '../../../lib/script/sections.ts';
import { restoreMember } from '../../../roles/restore-member/index.ts';
import { comparisonOutput, etcdMachines as members } from '../../support/etcd-comparison.ts';
import { answerBeforeChanges, inventory } from '../../support/kubernetes-hosts.ts';

function prepare({
  comparison = 'diverged odd good good',
  settings = '--data-dir=/data',
  markers = '',
  record = '',
  database = '/db',
  external = false,
  check = false,
  down = [] as string[],
}) {
  const listed = members.map(({ name, address }, index) => ({
    ID: index + 1,
    name,
    peerURLs: [`https://${address}:2380`],
  }));
  const answerOthers = answerBeforeChanges(
    {
      'member-host': formatSections({ settings, markers }),
      'etcd-comparison': comparisonOutput(comparison),
      'etcd-database': database,
      'etcd-members': JSON.stringify({ members: listed }),
      'restore-record': record,
      'etcd-state': '',
      'static-pod-manifest': 'kind: Pod\nmetadata:\n  name: kube-apiserver\n',
    },
    down,
  );
  const hasManifest = fileExistsProbe(staticPodManifestPath('kube-apiserver')).script.text;
  const answer = (host: string, script: string) =>
    script === hasManifest && !down.includes(host) ? 'yes' : answerOthers(host, script);
  const hosts = fakeHosts({ hosts: inventory, answer });
  const step = restoreMember({ id: 'one', cluster: 'lab', members, external, endpointMode: 'external' });
  return { hosts, run: () => hosts.run(step, 'mn01', { check }) };
}

test('a stacked member is stopped and removed before its data is moved, and votes before its API server starts', async () => {
  const steps = [
    'replace-member.unfinished',
    'control plane',
    'mn02: command remove etcd member mn01',
    'etcd data directory',
    'command etcd member mn01',
    'static pods etcd',
    'voting etcd member mn01',
    'static pods kube-apiserver',
  ];
  expect((await prepare({}).run()).said().join(' ')).toMatch(new RegExp(steps.join('.*')));
});

test('a dry run lists the removal, the move and the new member', async () => {
  const result = await prepare({ check: true, external: true }).run();
  expect(result.said().join('\n')).toMatch(/remove etcd member mn01.*etcd data directory.*etcd-member mn01/s);
});

test.each([
  ['a diverged member', {}, ['mn01', 'mn02', 'mn03']],
  ['a lost member', { comparison: 'agreed down good good' }, []],
  [
    'an interruption',
    { comparison: 'agreed good good good', markers: 'unfinished replace-member\ncause diverged' },
    ['mn01', 'mn02', 'mn03'],
  ],
])('with external etcd, after %s (%j) the API servers of %j restart', async (_, state, nodes) => {
  const result = await prepare({ check: true, external: true, ...state }).run();
  expect([result.said().filter((line) => line.includes('static-pod')), result.notes]).toEqual([
    nodes.map((name) => `${name}: static-pod kube-apiserver`),
    [],
  ]);
});

test('an API server restarts only after the previous one is ready, and an unreachable one is named', async () => {
  const state = { comparison: 'agreed good good good', markers: 'unfinished replace-member\ncause diverged' };
  const result = await prepare({ ...state, external: true, down: ['mn02'] }).run();
  expect(result.said().join('\n')).toMatch(/mn01: static-pod.*mn01: gate .*mn03: static-pod.*mn03: gate /s);
  expect(result.notes).toEqual([expect.stringContaining('mn02 is unreachable')]);
});

test('a working member is kept, and only an interrupted run is finished', async () => {
  const comparison = 'agreed good good good';
  expect((await prepare({ comparison }).run()).said()).toEqual([]);
  const [first] = (await prepare({ comparison, markers: 'unfinished replace-member' }).run()).said();
  expect(first).toContain('static pods kube-apiserver');
});

test.each([
  ['is unfinished on the others, which keeps the API server stopped', 'id sum members', false],
  ['has finished without it', '', true],
])('a member is replaced during a restore that %s', async (_, record, startsApi) => {
  const result = await prepare({ markers: 'unfinished restore', record }).run();
  expect(result.said().join()).toContain('voting etcd member mn01');
  expect(result.said().join().includes('static pods kube-apiserver')).toBe(startsApi);
  expect(result.notes.join().includes('restore --from')).toBe(!startsApi);
});

test.each([
  [{ comparison: 'split unverified unverified down' }, 'cannot tell which is right'],
  [{ comparison: 'unknown down down down' }, 'no reachable etcd member has a quorum'],
  [{ comparison: 'unknown down unverified down' }, 'would lose its quorum'],
  [{ database: '' }, "the cluster's data"],
  [{ markers: 'unfinished restore', comparison: 'agreed good good good' }, 'restore of a backup has not finished'],
  [{ markers: 'unfinished restore', comparison: 'unknown down down down' }, 'restore of a backup has not finished'],
  [{ settings: '' }, 'etcd is not set up'],
  [{ settings: '--wal-dir=/wal' }, 'wal-dir'],
])('%j is refused before any change', async (state, message) => {
  const { hosts, run } = prepare(state);
  await expect(run()).rejects.toThrow(message);
  expect(hosts.said()).toEqual([]);
});
