import { describe, expect, test } from 'vitest';
import { fakeHosts, type RunResult } from '../../../entries/testing.ts';
import { formatSections } from '../../../lib/script/sections.ts';
import { kubeadmLeave } from '../../../roles/kubeadm-leave/index.ts';
import { clusterInput } from '../../support/cluster-settings.ts';
import { debugPod, drainOutput, podObject } from '../../support/drain-outputs.ts';
import {
  answerBeforeChanges,
  inventory,
  kubeadmStateOutput,
  membershipOutput,
  stateOutputs,
} from '../../support/kubernetes-hosts.ts';
import { answerDryRuns } from '../../support/named-probes.ts';
import { kubeVipManifest, otherPodsOutput, plainManifest } from '../../support/static-pod-manifests.ts';

const mn03 = { name: 'mn03', address: '10.0.0.33', groups: ['controlPlane'] };

/** Returns the output of `etcdStateProbe` with these members healthy. */
function etcdOutput(healthy: readonly string[]): string {
  const hosts = inventory.filter(({ groups }) => groups.includes('controlPlane'));
  const members = hosts.map(({ name, address }, i) => ({
    ID: i + 161,
    name,
    peerURLs: [`https://${address}:2380`],
    clientURLs: [`https://${address}:2379`],
  }));
  const health = hosts.map(({ name, address }) => ({
    endpoint: `https://${address}:2379`,
    health: healthy.includes(name),
  }));
  return formatSections({ members: JSON.stringify({ members }), alarms: '{}', health: JSON.stringify(health) });
}

interface LeavingNode {
  /** The Node, as a line of `nodeTemplate`. */
  readonly node?: string;
  /** Whether a kubelet sends heartbeats for that Node. */
  readonly hasHeartbeat?: boolean;
  readonly volumes?: readonly object[];
  readonly abandonLocalVolumes?: boolean;
}
const ready = 'mn03|True|10.0.0.33|v1.29.6|{}|';

/** Runs the role on one control-plane node while mn03 is powered off. */
async function run(on: string, healthy: readonly string[], leavingNode: LeavingNode = {}): Promise<RunResult> {
  const {
    node = 'mn03|Unknown|10.0.0.33|v1.29.6|{}|',
    hasHeartbeat = false,
    volumes = [],
    abandonLocalVolumes = false,
  } = leavingNode;
  const cluster = fakeHosts({
    // The engine removes leaving hosts from their groups.
    hosts: inventory.map((host) => (host.name === 'mn03' ? { ...host, groups: [] } : host)),
    answer: answerBeforeChanges(
      {
        ...stateOutputs(kubeadmStateOutput.controlPlane),
        'local-claims': JSON.stringify({ items: volumes }),
        'etcd-state': etcdOutput(healthy),
        'kubelet-heartbeat': hasHeartbeat ? 'yes' : '',
        membership: membershipOutput({ node }),
      },
      ['mn03'],
    ),
  });
  return cluster.run(kubeadmLeave({ ...clusterInput(), leaving: [mn03], abandonLocalVolumes }), on);
}

test('a powered-off control-plane node has its member and then its Node removed', async () => {
  const result = await run('mn01', ['mn01', 'mn02']);
  expect(result.said()).toEqual([
    'mn01: command remove etcd member mn03 (a3)',
    'mn01: gate etcd is healthy with member mn01',
    'mn01: command delete Node mn03 and its pods',
  ]);
  expect(result.notes.join('\n')).toMatch(/3 voting members, 2 healthy without mn03[^]*keep it powered off/);
});

test('a host without heartbeats is removed although its Node is still Ready', async () => {
  const result = await run('mn01', ['mn01', 'mn02'], { node: ready });
  expect(result.said()).toContain('mn01: command remove etcd member mn03 (a3)');
});

describe('two of three control-plane nodes leave, and mn03 is powered off', () => {
  const leaving = [{ name: 'mn02', address: '10.0.0.22', groups: ['controlPlane'] }, mn03];
  const twoLeaving = (pods: readonly object[], eviction?: string) =>
    fakeHosts({
      hosts: inventory.map((host) => (leaving.some(({ name }) => name === host.name) ? { ...host, groups: [] } : host)),
      answer: answerBeforeChanges(
        {
          ...stateOutputs(kubeadmStateOutput.controlPlane),
          'local-claims': '',
          'etcd-state': etcdOutput(['mn01', 'mn02']),
          'pod-network': '',
          'static-pod-markers': '',
          'scheduled-backups': 'newest lab-2026-03-01T013000Z.tgz',
          'network-plugin': '',
          'plugin-unremovable': '',
          'drain-state': drainOutput(pods),
          'dry-runs': answerDryRuns('/eviction', eviction),
          'kubelet-heartbeat': '',
          membership: membershipOutput({ node: 'mn02|True|10.0.0.22|v1.29.6|{}|' }),
        },
        ['mn03'],
      ),
    });
  const step = kubeadmLeave({ ...clusterInput(), leaving });

  test('the failed member is removed first', async () => {
    const result = await twoLeaving([]).run(step, 'mn01', { check: true });
    expect(result.said().flatMap((line) => /remove etcd member (\w+)/.exec(line)?.[1] ?? [])).toEqual(['mn03', 'mn02']);
  });

  test('the kubeconfig is deleted while admin.conf exists, and the backups once their timer is gone', async () => {
    const said = (await twoLeaving([]).run(step, 'mn01', { check: true })).said().join('\n');
    expect(said).toMatch(/mn02: command ~root\/.kube\/config.*mn02: kubeadm-reset.*mn02: command scheduled backups/s);
  });

  test('a webhook that rejects the drain of one stops the removal of both, unless it is ignored', async () => {
    const cluster = twoLeaving([podObject('default/web', 'ReplicaSet/web')], 'failed calling webhook "a.example"');
    await expect(cluster.run(step, 'mn01')).rejects.toThrow('the eviction of default/web: failed calling webhook');
    expect(cluster.said()).toEqual([]);
    const ignoring = kubeadmLeave({ ...clusterInput(), leaving, ignoreAdmissionErrors: true });
    expect((await cluster.run(ignoring, 'mn01', { check: true })).notes.join()).toContain('a.example');
  });

  test('a pod that blocks the drain of one stops the removal of both', async () => {
    const cluster = twoLeaving([debugPod]);
    await expect(cluster.run(step, 'mn01')).rejects.toThrow('default/debug');
    expect(cluster.said().join()).not.toContain('remove etcd member');
  });
});

describe('a static pod serves the endpoint', () => {
  const vip = { 'vip.yaml': kubeVipManifest() };
  const keepalived = { 'keepalived.yaml': kubeVipManifest({ address: '' }, {}, 'keepalived') };

  function remove(pods: Record<string, Record<string, string>>, outputs = {}) {
    const cluster = fakeHosts({
      hosts: inventory.map((host) => (host.name === 'mn03' ? { ...host, groups: [] } : host)),
      answer: answerBeforeChanges({
        ...stateOutputs(kubeadmStateOutput.controlPlane),
        'local-claims': '',
        'etcd-state': etcdOutput(['mn01', 'mn02', 'mn03']),
        'pod-network': '',
        'network-plugin': '',
        'plugin-unremovable': '',
        'scheduled-backups': '',
        'node-endpoint': '',
        'drain-state': drainOutput(),
        membership: membershipOutput({ node: ready }),
        'other-static-pods': (name) => otherPodsOutput(pods[name] ?? {}),
        'endpoint-addresses': 'endpoint 10.0.0.9\n',
        'static-pod-containers': 'c0ffee\n',
        'static-pod-markers': '',
        ...outputs,
      }),
    });
    const step = kubeadmLeave({ ...clusterInput(), endpointMode: 'external', leaving: [mn03] });
    return cluster.run(step, 'mn01', { check: true });
  }

  test('it stops after the drain, and before the etcd member is removed', async () => {
    const said = (await remove({ mn02: vip, mn03: vip })).said().join('\n');
    expect(said).toMatch(/drain[^]*mn03: command stop the static pod kube-system\/kube-vip[^]*remove etcd member/);
  });

  test.each([
    ['no other node has it', { mn01: { 'agent.yaml': plainManifest() }, mn03: vip }, {}],
    ['the other instance does not run', { mn02: vip, mn03: vip }, { 'static-pod-containers': '' }],
    ['only the host shows the address', { mn03: keepalived }, { 'endpoint-addresses': 'held 10.0.0.9/32 eth0\n' }],
  ])('the removal is refused if %s', async (_, pods, outputs) => {
    await expect(remove(pods, outputs)).rejects.toThrow('no other node would run it');
  });

  test('a privileged client of the API does not count', async () => {
    const client = { 'client.yaml': kubeVipManifest({ address: 'https://10.0.0.9:6443' }) };
    expect((await remove({ mn03: client })).said().join()).not.toContain('stop the static pod');
  });
});

test('only the first healthy control plane acts', async () => {
  expect((await run('mn02', ['mn01', 'mn02'])).said()).toEqual([]);
});

test('a removal is refused if it would lose quorum or the unreachable host is running', async () => {
  await expect(run('mn01', ['mn01'])).rejects.toThrow('etcd would lose its quorum without mn03');
  await expect(run('mn01', ['mn01', 'mn02'], { node: ready, hasHeartbeat: true })).rejects.toThrow(
    'its kubelet sends heartbeats',
  );
});

test.each([
  [
    'the last worker',
    { leaving: [{ name: 'wn01', address: '10.0.0.100', groups: ['workers'] }] },
    'no worker would remain',
  ],
])('removing %s is rejected before connecting', (_name, overrides, message) => {
  const [host] = inventory;
  if (host === undefined) throw new Error('no host');
  const others = inventory.filter(({ groups }) => !groups.includes('workers'));
  expect(() => kubeadmLeave({ ...clusterInput(), ...overrides }).prepare(host, others)).toThrow(message);
});

describe('local volumes', () => {
  const all = ['mn01', 'mn02'];
  const on = (...values: readonly string[]) => [{ key: 'topology.topolvm.io/node', operator: 'In', values }];
  const volume = (nodeSelectorTerms: readonly object[], phase = 'Bound') => ({
    metadata: { name: 'pv1' },
    spec: { claimRef: { namespace: 'db', name: 'data' }, nodeAffinity: { required: { nodeSelectorTerms } } },
    status: { phase },
  });

  test.each([{ matchExpressions: on('mn03') }, { matchFields: on('mn03') }])('%j needs a flag', async (term) => {
    const volumes = [volume([term])];
    await expect(run('mn01', all, { volumes })).rejects.toThrow('only on mn03: db/data (volume pv1)');
    const { notes } = await run('mn01', all, { volumes, abandonLocalVolumes: true });
    expect(notes.join()).toContain('db/data');
  });

  test('a volume that another Node can mount, or that has no claim, needs none', async () => {
    const volumes = [
      volume([{ matchExpressions: on('mn03', 'wn01') }]),
      volume([{ matchExpressions: on('mn03') }, { matchExpressions: on('wn01') }]),
      volume([{ matchExpressions: on('mn03') }], 'Released'),
      { metadata: { name: 'nfs' }, spec: {} },
    ];
    expect((await run('mn01', all, { volumes })).said().join()).toContain('delete Node mn03');
  });
});
