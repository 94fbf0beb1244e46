import { expect, test } from 'vitest';
import { unreachable } from '../../../lib/core/errors.ts';
import { at, controlPlanes, inDays, type SnapshotOverrides, statusWith } from './snapshot.ts';

// Covers every kind of finding with its exit code. statusWith also validates each document against the schema.

const down = { hosts: { mn02: unreachable('mn02: no route to host') } };
const noApi = { api: { ready: false, version: undefined }, endpointMs: undefined };

test.each<[string, SnapshotOverrides, number, readonly RegExp[]]>([
  ['a control-plane node is down', down, 4, [/^mn02: unreachable: .*no route/]],
  [
    'no API server is ready',
    { hosts: { mn01: noApi, mn02: noApi, mn03: noApi }, cluster: undefined, etcd: undefined },
    2,
    [
      /mn01: the API is unreachable at 192\.168\.10\.240:8443/,
      /mn01: the API server is not ready/,
      /^no API server is ready/,
      /cannot query etcd/,
    ],
  ],
  ['a kubelet is inactive', { hosts: { wn01: { kubelet: 'inactive' } } }, 2, [/wn01: the kubelet is inactive/]],
  ['a Node is not Ready', { nodes: { wn01: { ready: false } } }, 2, [/^Node wn01 is not Ready/]],
  ['a Node is missing', { nodes: { wn01: undefined } }, 2, [/^wn01 is not registered/]],
  [
    'a removed host has registered again',
    { known: new Set([...controlPlanes, 'wn01']) },
    5,
    [/^Node wn02 is Ready but is not in the inventory/],
  ],
  ['two nodes hold the VIP', { hosts: { mn03: { holdsVip: true } } }, 2, [/VIP .*: mn01, mn03$/]],
  ['no node holds the VIP', { hosts: { mn01: { holdsVip: false } } }, 2, [/^no .* holds the VIP 192\.168\.10\.240/]],
  ['a clock is far off', { hosts: { wn01: { clockMs: 2000 } } }, 2, [/wn01: the clock .* 2\.0 s/]],
  ['a clock is slightly off', { hosts: { wn01: { clockMs: 300 } } }, 5, [/wn01: the clock .* 300 ms/]],
  [
    'a clock is not synchronized',
    { hosts: { wn01: { synchronized: false } } },
    5,
    [/wn01: the clock is not synchronized/],
  ],
  [
    'chrony is not running',
    { hosts: { wn01: { clockMs: undefined, synchronized: false } } },
    5,
    [/wn01: chrony is not running/],
  ],
  [
    'a certificate expires within a week',
    { hosts: { mn01: { certificates: [{ path: 'admin.conf', until: inDays(5) }] } } },
    2,
    [/admin\.conf expires in 5 days/],
  ],
  [
    'a certificate expires within a month',
    { hosts: { mn01: { certificates: [{ path: 'admin.conf', until: inDays(20) }] } } },
    5,
    [/expires in 20 days/],
  ],
  ['a restore is unfinished', { hosts: { mn01: { unfinished: ['restore'] } } }, 5, [/mn01: restore was started/]],
  ['no backup', { backup: undefined }, 5, [/there is no backup/]],
  ['an old backup', { backup: { file: 'x', at: inDays(-3), bytes: 1 } }, 5, [/71 hours old/]],
  [
    'scheduled backups are old or failed',
    {
      hosts: {
        mn01: { backup: inDays(-1) },
        mn02: { backup: inDays(-3) },
        mn03: { backup: inDays(-1), backupFailed: true },
      },
    },
    5,
    [/mn02: the last scheduled backup is 71 hours old/, /mn03: the last scheduled backup failed/],
  ],
  [
    'a node has no scheduled backup, and no new timer',
    { hosts: { mn02: { backup: undefined, backupTimerSince: inDays(-1) }, mn03: { backup: undefined } } },
    5,
    [/mn03: there is no scheduled backup/],
  ],
  ['a host has drifted', { drift: { changes: 2, hosts: ['wn01'], failed: [] } }, 5, [/2 changes on wn01/]],
  ['the drift check failed', { drift: { changes: 0, hosts: [], failed: ['wn01'] } }, 2, [/--check failed: wn01/]],
  [
    'an upgrade is unfinished',
    {
      hosts: { mn01: { api: { ready: true, version: '1.30.1' } } },
      nodes: { mn01: { version: '1.30.1' }, wn01: { lease: 'upgrade: kubelet 1.29.6 → 1.30.1; root@admin' } },
      cluster: { cordoned: new Set(['wn01']) },
    },
    5,
    [
      /mn01: the API server runs 1\.30\.1/,
      /mn01: the kubelet runs 1\.30\.1, expected 1\.29\.6/,
      /wn01 was cordoned .*upgrade/,
    ],
  ],
  [
    'an API server runs another version',
    { hosts: { mn01: { api: { ready: true, version: '1.30.1' } } } },
    5,
    [/mn01: the API server runs 1\.30\.1, expected 1\.29\.6/],
  ],
  [
    'a static pod runs another version',
    {
      cluster: {
        images: new Map([['mn02', { 'kube-scheduler': 'r/kube-scheduler:v1.30.1', etcd: 'r/etcd:3.5.1-0' }]]),
      },
    },
    5,
    [/mn02: kube-scheduler runs 1\.30\.1/],
  ],
  ['a Node was cordoned manually', { cluster: { cordoned: new Set(['wn01']) } }, 5, [/wn01 was cordoned manually/]],
  [
    'a Node was cordoned by a run',
    { cluster: { cordoned: new Set(['wn01']) }, nodes: { wn01: { lease: 'upgrade; root@admin' } } },
    5,
    [/by a konverge run \(upgrade; root@admin\)/],
  ],
  ['an etcd member is unhealthy', { members: { 3: { healthy: false } } }, 2, [/^etcd.* mn03 is (not |un)healthy/]],
  ['an etcd member lags', { members: { 3: { raftIndex: -2000 } } }, 5, [/mn03 is 2100 raft entries behind/]],
  [
    'an etcd member has no leader',
    { hosts: { mn03: { etcd: { hasLeader: false, bytes: 1, quota: 100 } } } },
    2,
    [/mn03: the etcd member has no leader/],
  ],
  ['etcd is full', { alarms: ['NOSPACE on a1'] }, 2, [/^etcd.*alarm.* NOSPACE/]],
  [
    'etcd is nearly full',
    { hosts: { mn01: { etcd: { hasLeader: true, bytes: 80, quota: 100 } } } },
    5,
    [/mn01: .*80% of its quota/],
  ],
  [
    'haproxy reports a backend as down',
    { hosts: { mn01: { balancer: new Map([['mn02', 'DOWN']]) } } },
    5,
    [/mn01: haproxy .* mn02 as DOWN/],
  ],
  [
    '/etc/sysctl.conf contradicts a required sysctl',
    { hosts: { wn01: { sysctlConf: new Map([['net.ipv4.ip_forward', '0']]) } } },
    5,
    [/wn01: \/etc\/sysctl.conf sets net.ipv4.ip_forward to 0/],
  ],
  [
    'the key of the repository has expired',
    { hosts: { wn01: { repositoryKey: [{ fingerprint: 'A', canSign: true, expires: 86_400, subkeys: [] }] } } },
    0,
    [/wn01: the key of the Kubernetes repository expired/],
  ],
])('%s', async (_, overrides, exitCode, messages) => {
  const status = await statusWith(overrides);
  const reported = status.findings.map(({ message }) => message);
  for (const message of messages) expect(reported).toContainEqual(expect.stringMatching(message));
  expect(status.exitCode).toBe(exitCode);
});

test('reports CoreDNS on one node, a restarted pod and a pending CSR', async () => {
  const pod = { node: 'mn01', phase: 'Running', ready: true, restarts: 0, image: 'coredns:1.11.1' };
  const pods = [
    { ...pod, name: 'coredns-a' },
    { ...pod, name: 'coredns-b' },
    { ...pod, name: 'x', restarts: 3, since: at },
  ];
  const pending = [{ name: 'csr-1', signer: 'kubernetes.io/kubelet-serving', since: inDays(-1) }];
  const { findings } = await statusWith({ cluster: { pods, pending } });
  expect(findings.map(({ severity, message }) => `${severity}: ${message}`)).toEqual([
    expect.stringMatching(/^warning: all 2 CoreDNS pods run on mn01/),
    expect.stringMatching(/^warning: .* csr-1 \(kubernetes\.io\/kubelet-serving\) is still pending/),
    expect.stringMatching(/^note: pod x on mn01 restarted .*3 restarts/),
  ]);
});
