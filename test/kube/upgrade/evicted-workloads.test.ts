import { expect, test } from 'vitest';
import { fakeHosts } from '../../../entries/testing.ts';
import { recordEvictions, verifyEvictedWorkloads } from '../../../kube/upgrade/evicted-workloads.ts';
import { command, sh, tasks } from '../../../lib/index.ts';
import { answerBeforeChanges, inventory } from '../../support/kubernetes-hosts.ts';

const access = { controlPlaneGroup: 'controlPlane', apiPort: 6443 };
const healthy = 'True|2026-01-01T10:00:00Z';

interface Drain {
  /** The Ready condition of the pod on the drained Node, and its last transition. */
  readonly pod?: string;
  readonly cordon?: string;
  /** The ready and desired replicas. */
  readonly before?: string;
  readonly after: string;
  /** More rows after the drain. */
  readonly more?: string;
}

function drain({ pod = healthy, cordon = '\t', before = '2|2', after, more = '' }: Drain) {
  const id = 'shop/ReplicaSet/web';
  let isDrained = false;
  const answer = answerBeforeChanges({
    'api-state': 'api ready\nconfigured\n',
    'healthy-owners': `${cordon}\nTime|2026-01-01T12:00:00Z\nPod|${id}|${pod}\n`,
    controllers: () => `ReplicaSet|${id}|${isDrained ? `${after}\n${more}` : before}`,
    explanation: 'Pod|web-abcde|False|wn02|Pending|| ImagePullBackOff',
  });
  const step = tasks('drain', async (context) => {
    await recordEvictions(context, await context.on('mn01'), access);
    await context.ensure(command('drain', { run: sh`kubectl drain`, unless: sh`false` }));
    await verifyEvictedWorkloads(context, access, 0);
  });
  function reply() {
    isDrained = true;
    return '';
  }
  return fakeHosts({ hosts: inventory, answer, reply }).run(step, 'wn01');
}

test.each<[string, Drain]>([
  ['has fewer Ready pods', { after: '1|2' }],
  ['was evicted from a Node that konverge had cordoned', { after: '1|2', cordon: 'true\tpatch; x' }],
  ['has lost its pod with the drained Node', { after: '1|2', more: 'Node|wn01|Unknown' }],
])('a workload that %s fails the run', async (_, scenario) => {
  await expect(drain(scenario)).rejects.toThrow(
    'ReplicaSet shop/web has 1 Ready pods, but had 2 before the drain of wn01: Pod web-abcde: ImagePullBackOff on wn02',
  );
});

test.each<[string, Drain]>([
  ['has recovered', { after: '2|2' }],
  ['already lacked a pod', { before: '2|3', after: '2|3' }],
  ['was scaled down', { after: '1|1' }],
  ['was not Ready', { pod: 'False|2026-01-01T10:00:00Z', after: '|2' }],
  ['was Ready only between two crashes', { pod: 'True|2026-01-01T11:59:58Z', after: '|2' }],
  ['cannot return to a Node that somebody else has cordoned', { cordon: 'true\t', after: '1|2' }],
  ['has lost a pod with another Node', { after: '1|2', more: 'Node|wn02|Unknown' }],
])('a workload that %s passes', async (_, scenario) => {
  await expect(drain(scenario)).resolves.toMatchObject({ notes: [] });
});
