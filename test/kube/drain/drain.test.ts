import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { matchesSelector, parseBudgets } from '../../../kube/drain/budgets.ts';
import { getPlannedDrains, uncordonedNode } from '../../../kube/drain/cordon.ts';
import { drainedNode } from '../../../kube/drain/drain.ts';
import { closedBudget as budget, debugPod, nodeObject, podObject, webPod as web } from '../../support/drain-outputs.ts';
import { converge, noPriorChanges, probeOn, shells, tempDir } from '../../support/resource-harness.ts';
import { stubCommands } from '../../support/stub-commands.ts';

const via = { address: '10.0.0.11', port: 6443 };
const options = { why: 'removal', seconds: 0.1, workloadSeconds: 900, deleteUnmanagedPods: false };

interface FakeNode {
  /** The Node's unschedulable field and cordon annotation, as kubectl prints them. */
  readonly node?: string;
  readonly pods?: readonly object[];
  readonly budgets?: readonly object[];
  /** Whether evictions succeed. */
  readonly evicts?: boolean;
  /** The `renewTime` of the controller manager's Lease at each read. Without them, there is no Lease. */
  readonly renewals?: readonly string[];
  /** The value of the controller manager's flag. */
  readonly leaderElect?: string;
}

/** Stubs a kubectl for one Node, whose pods are all gone after an eviction. */
async function cluster({
  node = '\t',
  pods = [],
  budgets = [],
  evicts = true,
  renewals = [],
  leaderElect = 'true',
}: FakeNode) {
  const dir = await tempDir();
  const pathTo = (name: string): string => join(dir, name);
  const table = (rows: readonly (readonly string[])[]): string => rows.map((row) => `${row.join('\t')}\n`).join('');
  await writeFile(pathTo('node'), node);
  await writeFile(pathTo('pods'), JSON.stringify({ items: pods }));
  await writeFile(pathTo('budgets'), JSON.stringify({ items: budgets }));
  await writeFile(pathTo('renewals'), table(renewals.map((time) => [time])));
  await writeFile(pathTo('calls'), '');
  const drain = evicts ? `echo '{"items":[]}' >${pathTo('pods')}` : 'exit 1';
  const nodes = [node, '\t', 'true\tremoval; me'].map(
    (cordon) => `'${cordon}') echo '${JSON.stringify(nodeObject(cordon))}' ;;`,
  );
  const kubectl = `case "$*" in
  *'get node '*) cat ${pathTo('node')} ;;
  *component=kube-controller-manager*) echo '{"items":[{"spec":{"containers":[{"command":["--leader-elect=${leaderElect}"]}]}}]}' ;;
  */nodes/wn01*) case $(cat ${pathTo('node')}) in '') echo '(NotFound)' >&2; exit 1 ;; ${nodes.join(' ')} esac ;;
  */v1/pods*) cat ${pathTo('pods')} ;;
  */poddisruptionbudgets*) cat ${pathTo('budgets')} ;;
  */leases/kube-controller-manager*)
    [ -s ${pathTo('renewals')} ] || { echo '(NotFound)' >&2; exit 1; }
    printf '{"spec":{"renewTime":"%s"}}' "$(sed -n 1p ${pathTo('renewals')} | tee -a ${pathTo('calls')})"; sed -i 1d ${pathTo('renewals')} ;;
  *'"unschedulable":true'*) echo cordon >>${pathTo('calls')}; printf 'true\\tremoval; me' >${pathTo('node')} ;;
  *'"unschedulable":null'*) echo uncordon >>${pathTo('calls')}; printf '\\t' >${pathTo('node')} ;;
  */eviction*) echo drain >>${pathTo('calls')}; ${drain} ;;
  *) exit 9 ;;
esac`;
  const env = { path: [await stubCommands({ kubectl })] };
  return { env, calls: async () => (await readFile(pathTo('calls'), 'utf8')).split('\n').slice(0, -1) };
}

const exempt = [
  podObject('kube-system/kube-proxy-x', 'DaemonSet/kube-proxy'),
  podObject('kube-system/etcd-mn01', 'Node/mn01'),
  podObject('default/job-1', 'Job/job', {}, { phase: 'Succeeded' }),
];

test.each(shells)('drainedNode cordons and evicts, and uncordonedNode reverts the cordon (%s)', async (shell) => {
  const { env, calls } = await cluster({ pods: [web, ...exempt] });
  const changes = await converge(shell, drainedNode('wn01', via, options), env);
  expect(changes).toEqual([
    { path: 'cordon', to: 'removal' },
    { path: 'pod', from: 'shop/web-1', to: 'evicted' },
  ]);
  expect(await converge(shell, drainedNode('wn01', via, options), env)).toEqual([]);
  expect(await converge(shell, uncordonedNode('wn01', via), env)).toHaveLength(1);
  expect(await converge(shell, uncordonedNode('wn01', via), env)).toEqual([]);
  expect(await calls()).toEqual(['cordon', 'drain', 'uncordon']);
});

test('a dry run lists the uncordon of a Node that it would have cordoned', () => {
  const listChanges = (node: string, unschedulable: boolean) =>
    uncordonedNode(node, via).diff({ unschedulable, lease: undefined }, { ...noPriorChanges, check: true });
  getPlannedDrains().set('wn08', []);
  expect([listChanges('wn08', false), listChanges('wn08', true), listChanges('wn09', false)]).toEqual([
    [{ path: 'uncordon' }],
    [],
    [],
  ]);
});

test('pods are evicted only after a controller manager has renewed its Lease', async () => {
  const renewals = ['12:00:00', '12:00:00', '12:00:17'];
  const { env, calls } = await cluster({ pods: [web], renewals });
  await converge('dash', drainedNode('wn01', via, options), env);
  expect(await calls()).toEqual(['cordon', ...renewals, 'drain']);
});

test.each(['false', 'False', '0'])(
  'with --leader-elect=%s, a drain does not wait for an old Lease',
  async (leaderElect) => {
    const { env, calls } = await cluster({ pods: [web], renewals: ['12:00:00', '12:00:17'], leaderElect });
    await converge('dash', drainedNode('wn01', via, options), env);
    expect(await calls()).toEqual(['cordon', '12:00:00', 'drain']);
  },
);

test('a failed drain names the pod and its budget, and uncordons the Node', async () => {
  const { env, calls } = await cluster({ pods: [web], budgets: [budget], evicts: false });
  await expect(converge('dash', drainedNode('wn01', via, options), env)).rejects.toMatchObject({
    code: 'Refused',
    message: expect.stringMatching(/^wn01 .*shop\/web-1 .*PodDisruptionBudget shop\/web\b/),
  });
  expect(await calls()).toEqual(['cordon', 'drain', 'uncordon']);
});

test('a Node cordoned outside konverge stays cordoned after a failed drain', async () => {
  const { env, calls } = await cluster({ node: 'true\t', pods: [web], evicts: false });
  await expect(converge('dash', drainedNode('wn01', via, options), env)).rejects.toThrow('could not be drained');
  expect(await converge('dash', uncordonedNode('wn01', via), env)).toEqual([]);
  expect(await calls()).toEqual(['drain']);
});

test('a failed drain also removes the cordon of an interrupted run', async () => {
  const { env, calls } = await cluster({ node: 'true\tupgrade; me', pods: [web], evicts: false });
  await expect(converge('dash', drainedNode('wn01', via, options), env)).rejects.toThrow('could not be drained');
  expect(await calls()).toEqual(['drain', 'uncordon']);
});

test('a pod without a controller is refused before the cordon, unless allowed', async () => {
  const { env, calls } = await cluster({ pods: [debugPod] });
  await expect(converge('dash', drainedNode('wn01', via, options), env)).rejects.toThrow('default/debug');
  expect(await calls()).toEqual([]);
  await converge('dash', drainedNode('wn01', via, { ...options, deleteUnmanagedPods: true }), env);
  expect(await calls()).toEqual(['cordon', 'drain']);
});

test('a Job that has not ended in time is evicted with a note', async () => {
  const { env, calls } = await cluster({ pods: [podObject('ci/once-1', 'Job/once', { restartPolicy: 'Never' })] });
  const notes: string[] = [];
  await converge('dash', drainedNode('wn01', via, { ...options, note: (text) => notes.push(text) }), env);
  expect(notes).toEqual(['these pods have not ended within 0.1 s, and are evicted: ci/once-1']);
  expect(await calls()).toEqual(['cordon', 'drain']);
});

test('a drain succeeds if only exempt pods remain', async () => {
  const { env } = await cluster({ pods: exempt, evicts: false });
  expect(await converge('dash', drainedNode('wn01', via, options), env)).toHaveLength(1);
});

test('the diff names a blocking budget, and a deleted Node needs no drain', async () => {
  const { env } = await cluster({ pods: [web] });
  const other = { ...budget, metadata: { namespace: 'other', name: 'web' } };
  const resource = drainedNode('wn01', via, options, parseBudgets({ items: [budget, other] }));
  const state = await probeOn('dash', resource, env);
  expect(resource.diff(state, noPriorChanges).at(-1)?.to).toBe('evicted once shop/web allows it');
  const deleted = await cluster({ node: '' });
  expect(await converge('dash', resource, deleted.env)).toEqual([]);
});

test.each([
  [{ matchLabels: { app: 'web' } }, true],
  [{ matchLabels: { app: 'web', tier: 'x' } }, false],
  [{ matchExpressions: [{ key: 'app', operator: 'In', values: ['db', 'web'] }] }, true],
  [{ matchExpressions: [{ key: 'app', operator: 'NotIn', values: ['web'] }] }, false],
  [{ matchExpressions: [{ key: 'tier', operator: 'NotIn', values: ['x'] }] }, true],
  [{ matchExpressions: [{ key: 'tier', operator: 'Exists', values: [] }] }, false],
  [{ matchExpressions: [{ key: 'tier', operator: 'DoesNotExist', values: [] }] }, true],
  [{}, true],
])('matchesSelector(%j) is %s', (selector, matches) => {
  expect(matchesSelector({ matchLabels: {}, matchExpressions: [], ...selector }, { app: 'web' })).toBe(matches);
});
