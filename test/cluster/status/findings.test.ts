import { expect, test } from 'vitest';
import { unreachable } from '../../../lib/core/errors.ts';
import { at, controlPlanes, inDays, type SnapshotOverrides, statusWith } from './snapshot.ts';

// Whatever status.ts can find, with the exit code that follows. Each answer is held against the documented shape.

const down = { hosts: { mn02: unreachable('mn02: no route to host') } };
const noApi = { api: { ready: false, version: undefined }, endpointMs: undefined };

test.each<[string, SnapshotOverrides, number, readonly RegExp[]]>([
  ['a control plane is off', down, 4, [/^mn02: it does not answer: .*no route/]],
  [
    'no API anywhere',
    { hosts: { mn01: noApi, mn02: noApi, mn03: noApi }, cluster: undefined, etcd: undefined },
    2,
    [
      /mn01: the API does not answer at/,
      /mn01: its API server is not ready/,
      /no API server is ready/,
      /etcd could not be asked/,
    ],
  ],
  ['a kubelet is dead', { hosts: { wn01: { kubelet: 'inactive' } } }, 2, [/wn01: the kubelet does not run/]],
  ['a Node is not Ready', { nodes: { wn01: { ready: false } } }, 2, [/^Node wn01 is not Ready/]],
  ['a Node is missing', { nodes: { wn01: undefined } }, 2, [/^wn01 has no Node/]],
  [
    'a machine that had left is on again',
    { known: new Set([...controlPlanes, 'wn01']) },
    5,
    [/^Node wn02 is Ready, and no host that the cluster is to have/],
  ],
  ['the VIP twice', { hosts: { mn03: { holdsVip: true } } }, 2, [/is on mn01 and mn03 at once/]],
  ['the VIP nowhere', { hosts: { mn01: { holdsVip: false } } }, 2, [/no control plane that answers holds/]],
  ['a clock is off', { hosts: { wn01: { clockMs: 2000 } } }, 2, [/wn01: its clock is 2\.0 s off/]],
  ['a clock is a little off', { hosts: { wn01: { clockMs: 300 } } }, 5, [/wn01: its clock is 300 ms off/]],
  ['a clock of its own', { hosts: { wn01: { synchronised: false } } }, 5, [/wn01: its clock follows no time server/]],
  ['nobody keeps a clock', { hosts: { wn01: { clockMs: undefined } } }, 5, [/wn01: chrony does not answer/]],
  [
    'a certificate soon',
    { hosts: { mn01: { certificates: [{ path: 'admin.conf', until: inDays(5) }] } } },
    2,
    [/admin\.conf expires in 5 days/],
  ],
  [
    'a certificate',
    { hosts: { mn01: { certificates: [{ path: 'admin.conf', until: inDays(20) }] } } },
    5,
    [/expires in 20 days/],
  ],
  ['a restore half done', { hosts: { mn01: { unfinished: ['restore'] } } }, 5, [/mn01: restore was begun/]],
  ['no backup', { backup: undefined }, 5, [/there is no backup/]],
  ['an old backup', { backup: { file: 'x', at: inDays(-3), bytes: 1 } }, 5, [/71 hours old/]],
  [
    'a host’s own backups',
    {
      schedule: '01:30',
      hosts: {
        mn01: { backup: inDays(-1) },
        mn02: { backup: inDays(-3) },
        mn03: { backup: inDays(-1), backupFailed: true },
      },
    },
    5,
    [/mn02: its own last backup is 71 hours old/, /mn03: its own last backup failed/],
  ],
  [
    'no backup of a host’s own',
    { schedule: '01:30', hosts: { mn01: { backup: inDays(-1) }, mn02: { backup: inDays(-1) } } },
    5,
    [/mn03: it has made no backup itself/],
  ],
  ['drift', { drift: { changes: 2, hosts: ['wn01'], failed: [] } }, 5, [/would change 2 things on wn01/]],
  [
    'drift that could not be looked at',
    { drift: { changes: 0, hosts: [], failed: ['wn01'] } },
    2,
    [/--check did not come to its end: wn01/],
  ],
  [
    'an upgrade half done',
    {
      hosts: { mn01: { api: { ready: true, version: '1.30.1' } } },
      nodes: { mn01: { version: '1.30.1' }, wn01: { lease: 'upgrade: kubelet 1.29.6 → 1.30.1; root@admin' } },
      cluster: { cordoned: new Set(['wn01']) },
    },
    5,
    [
      /mn01: its API server serves 1\.30\.1/,
      /mn01: its kubelet 1\.30\.1, wished 1\.29\.6/,
      /wn01 takes no new pods: .*upgrade/,
    ],
  ],
  [
    'another version',
    { hosts: { mn01: { api: { ready: true, version: '1.30.1' } } } },
    5,
    [/mn01: its API server serves 1\.30\.1, wished 1\.29\.6/],
  ],
  [
    'another image',
    {
      cluster: {
        images: new Map([['mn02', { 'kube-scheduler': 'r/kube-scheduler:v1.30.1', etcd: 'r/etcd:3.5.1-0' }]]),
      },
    },
    5,
    [/mn02: kube-scheduler 1\.30\.1/],
  ],
  ['cordoned by hand', { cluster: { cordoned: new Set(['wn01']) } }, 5, [/wn01 takes no new pods: cordoned by hand/]],
  [
    'cordoned by a run',
    { cluster: { cordoned: new Set(['wn01']) }, nodes: { wn01: { lease: 'upgrade; root@admin' } } },
    5,
    [/by a run that will end it \(upgrade; root@admin\)/],
  ],
  ['a member is dead', { members: { 3: { healthy: false } } }, 2, [/^etcd: mn03 is not healthy/]],
  ['a member lags behind', { members: { 3: { raftIndex: -2000 } } }, 5, [/^etcd: mn03 lacks 2100 entries/]],
  [
    'a member without a leader',
    { hosts: { mn03: { etcd: { hasLeader: false, bytes: 1, quota: 100 } } } },
    2,
    [/mn03: its member of etcd has no leader/],
  ],
  ['etcd is full', { alarms: ['NOSPACE on a1'] }, 2, [/^etcd: alarm NOSPACE/]],
  [
    'etcd nearly full',
    { hosts: { mn01: { etcd: { hasLeader: true, bytes: 80, quota: 100 } } } },
    5,
    [/fill 80 % of the quota/],
  ],
  [
    'haproxy has lost one',
    { hosts: { mn01: { balancer: new Map([['mn02', 'DOWN']]) } } },
    5,
    [/mn01: haproxy sends nobody to the API server of mn02/],
  ],
])('%s', async (_, otherwise, exitCode, messages) => {
  const status = await statusWith(otherwise);
  const said = status.findings.map(({ message }) => message);
  for (const message of messages) expect(said).toContainEqual(expect.stringMatching(message));
  expect(status.exitCode).toBe(exitCode);
});

test('all of CoreDNS on one host, a pod that restarts, a request that nobody answers', async () => {
  const pod = { node: 'mn01', phase: 'Running', ready: true, restarts: 0, image: 'coredns:1.11.1' };
  const pods = [
    { ...pod, name: 'coredns-a' },
    { ...pod, name: 'coredns-b' },
    { ...pod, name: 'x', restarts: 3, since: at },
  ];
  const pending = [{ name: 'csr-1', signer: 'kubernetes.io/kubelet-serving', since: inDays(-1) }];
  const { findings } = await statusWith({ cluster: { pods, pending } });
  expect(findings.map(({ severity, message }) => `${severity}: ${message}`)).toEqual([
    'warning: all pods of CoreDNS are on mn01: when it goes, so does DNS',
    'warning: nobody has answered the request csr-1 for a certificate (kubernetes.io/kubelet-serving)',
    'note: pod x on mn01 has restarted lately, 3 times in all',
  ]);
});
