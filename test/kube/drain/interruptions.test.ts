import { expect, test } from 'vitest';
import { fakeHosts } from '../../../entries/testing.ts';
import { drainNode } from '../../../kube/drain/drain.ts';
import { tasks } from '../../../lib/index.ts';
import { verifyWorkloads } from '../../../roles/verify/workloads.ts';
import { drainOutput, podObject, podPageOutput } from '../../support/drain-outputs.ts';
import { answerBeforeChanges, apiServerOn, inventory } from '../../support/kubernetes-hosts.ts';

const ready = { conditions: [{ type: 'Ready', status: 'True' }] };
const replicas = (owner: string, ...nodes: string[]) =>
  nodes.map((nodeName, i) => podObject(`shop/pod-${i}`, owner, { nodeName }, ready));

test('--check names the workloads that its drains interrupt, in one line for each reason', async () => {
  const pods = [
    ...Array.from({ length: 500 }, (_, i) => replicas(`ReplicaSet/single${i}`, 'a1')).flat(),
    ...replicas('StatefulSet/together', 'b1', 'b1'),
    ...replicas('Cluster/zonal', 'a1', 'a2'),
    ...replicas('StatefulSet/spread', 'a1', 'b1'),
    ...replicas('StatefulSet/elsewhere', 'c1'),
    ...replicas('DaemonSet/agent', 'a1'),
    podObject('ci/build', '', { nodeName: 'a1', restartPolicy: 'Never' }, ready),
    podObject('ci/once-1', 'Job/once', { nodeName: 'b1', restartPolicy: 'Never' }, ready),
  ];
  const answer = answerBeforeChanges({
    'api-state': 'api ready\nconfigured\n',
    'drain-state': drainOutput(),
    'pod-page': podPageOutput(pods),
  });
  const step = tasks('drain', async (context) => {
    for (const batchNodes of [['a1', 'a2'], ['b1']]) {
      const options = { why: 'test', seconds: 1, workloadSeconds: 900, deleteUnmanagedPods: false, batchNodes };
      for (const node of batchNodes)
        await drainNode(context, { node, via: context, api: apiServerOn('mn01') }, options);
    }
    await context.use(verifyWorkloads({ seconds: 0 }));
  });
  const { notes } = await fakeHosts({ hosts: inventory, answer }).run(step, 'mn01', { check: true });
  expect(notes).toEqual([
    expect.stringMatching(/a single Ready replica: ReplicaSet shop\/single0, .*single7 and 492 more$/),
    expect.stringMatching(/in one batch of drain.batchLabel: Cluster shop\/zonal$/),
    expect.stringMatching(/on one node: StatefulSet shop\/together$/),
    expect.stringMatching(/running jobs .*: Pod ci\/build, Job ci\/once$/),
  ]);
});
