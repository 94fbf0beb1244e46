import { expect, test } from 'vitest';
import { fakeHosts } from '../../../entries/testing.ts';
import { inNewRun } from '../../../lib/core/run.ts';
import { defineRole } from '../../../lib/index.ts';
import { planned } from '../../../lib/internal.ts';
import { networkReady } from '../../../roles/network-ready/index.ts';
import { answerBeforeChanges, inventory, kubeadmStateOutput, stateOutputs } from '../../support/kubernetes-hosts.ts';

interface Scenario {
  readonly check?: boolean;
  readonly host?: string;
  readonly dns?: string;
}

async function run(
  on: string,
  workloads: string[],
  { check = false, host = kubeadmStateOutput.controlPlane, dns = '' }: Scenario = {},
) {
  const cluster = fakeHosts({
    hosts: inventory,
    answer: answerBeforeChanges({ ...stateOutputs(host), 'dns-placement': dns }),
  });
  return (await cluster.run(networkReady({ workloads }), on, { check })).said();
}

test('only the first healthy control-plane node waits, and none under --check', async () => {
  const workloads = ['daemonset/calico-node', 'deployment/coredns'];
  expect(await run('mn01', workloads)).toEqual([
    'mn01: gate every Node is Ready',
    'mn01: gate daemonset/calico-node, deployment/coredns are rolled out',
  ]);
  expect(await run('mn02', workloads)).toEqual([]);
  expect(await run('mn01', workloads, { check: true })).toEqual([]);
});

test('spreads CoreDNS before it waits for the rollout', async () => {
  const dns = 'Node|mn01|True|\nNode|wn01|True|\nTried|\nPod|kube-dns|coredns-a|mn01|\nPod|kube-dns|coredns-b|mn01|\n';
  const spread = 'mn01: coredns pod placement';
  expect(await run('mn01', ['deployment/coredns'], { dns })).toEqual([
    'mn01: gate every Node is Ready',
    spread,
    'mn01: gate deployment/coredns is rolled out',
  ]);
  expect(await run('mn01', [], { dns, check: true })).toEqual([spread]);
  // A dry run predicts this change before the cluster exists.
  expect(await run('mn01', [], { host: '', check: true })).toEqual([spread]);
  expect(await run('mn02', [], { host: '', check: true })).toEqual([]);
});

test.each([
  ['node-drained', ['where its new pods start']],
  ['kubeadm-join', ['where its new pods start']],
  ['chrony', []],
])('after a change of %s, a dry run lists the spread as depending on %j', async (name, expected) => {
  const cluster = fakeHosts({
    hosts: inventory,
    answer: answerBeforeChanges({ ...stateOutputs(kubeadmStateOutput.controlPlane), 'dns-placement': '' }),
  });
  const earlier = defineRole({ name, run: ({ ensure }) => ensure(planned('stub', name, [{ path: 'a' }])) });
  const spread = await inNewRun(async () => {
    await cluster.run(earlier(), 'wn01', { check: true });
    return (await cluster.run(networkReady({ workloads: [] }), 'mn01', { check: true })).appliedChanges;
  });
  expect(spread.flatMap(({ changes }) => changes.map(({ dependsOn }) => dependsOn))).toEqual(expected);
});

test('rejects a workload without a kind', async () => {
  await expect(run('mn01', ['calico-node'])).rejects.toThrow('is not a valid KIND/NAME');
});
