import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { matchesSelector } from '../../../lib/kubernetes/drain/budgets.ts';
import { drainedNode, uncordonedNode } from '../../../lib/kubernetes/internal.ts';
import { converge, noPriorChanges, probeOn, shells, tempDir } from '../../support/resource-harness.ts';
import { stubCommands } from '../../support/stub-commands.ts';

const via = { address: '10.0.0.11', port: 6443 };
const options = { why: 'removal', seconds: 60, deleteUnmanagedPods: false };

interface World {
  /** what kubectl prints of the Node: unschedulable, annotation */
  readonly node?: string;
  /** namespace, name, phase, owners, tolerations, labels */
  readonly pods?: readonly (readonly string[])[];
  readonly budgets?: readonly (readonly string[])[];
  /** whether evictions come through */
  readonly evicts?: boolean;
}

/** A kubectl that knows one Node, whose pods leave it when they are told to. */
async function cluster({ node = '\t', pods = [], budgets = [], evicts = true }: World) {
  const folder = await tempDir();
  const at = (name: string): string => join(folder, name);
  const table = (rows: readonly (readonly string[])[]): string => rows.map((row) => `${row.join('\t')}\n`).join('');
  await writeFile(at('node'), node);
  await writeFile(at('pods'), table(pods));
  await writeFile(at('budgets'), table(budgets));
  await writeFile(at('calls'), '');
  const drain = evicts ? `grep DaemonSet ${at('pods')} >${at('left')}; mv ${at('left')} ${at('pods')}` : 'exit 1';
  const kubectl = `case "$*" in
  *'get node '*) cat ${at('node')} ;;
  *'get pods '*) cat ${at('pods')} ;;
  *'get poddisruptionbudgets '*) cat ${at('budgets')} ;;
  *'"unschedulable":true'*) echo cordon >>${at('calls')}; printf 'true\\tremoval; me' >${at('node')} ;;
  *'"unschedulable":null'*) echo uncordon >>${at('calls')}; printf '\\t' >${at('node')} ;;
  *' drain '*) echo drain >>${at('calls')}; ${drain} ;;
  *) exit 9 ;;
esac`;
  const surroundings = { path: [await stubCommands({ kubectl })] };
  return { surroundings, calls: async () => (await readFile(at('calls'), 'utf8')).split('\n').slice(0, -1) };
}

const web = ['default', 'web-1', 'Running', 'ReplicaSet', '', '{"app":"web"}'];
const staying = [
  ['kube-system', 'kube-proxy-x', 'Running', 'DaemonSet', '[{"operator":"Exists"}]', '{}'],
  ['kube-system', 'etcd-mn01', 'Running', 'Node', '[{"effect":"NoExecute","operator":"Exists"}]', '{}'],
  ['kube-system', 'typha-1', 'Running', 'ReplicaSet', '[{"effect":"NoSchedule","operator":"Exists"}]', '{}'],
  ['default', 'job-1', 'Succeeded', 'Job', '', '{}'],
];
const budget = ['default', 'web', '0', '{"matchLabels":{"app":"web"}}'];

test.each(shells)(
  '%s: a Node is cordoned by a lease and its pods go; the lease ends by being given back',
  async (shell) => {
    const { surroundings, calls } = await cluster({ pods: [web, ...staying] });
    const changes = await converge(shell, drainedNode('wn01', via, options), surroundings);
    expect(changes).toEqual([
      { path: 'cordon', to: 'removal' },
      { path: 'pod', from: 'default/web-1', to: 'evicted' },
    ]);
    expect(await converge(shell, drainedNode('wn01', via, options), surroundings)).toEqual([]);
    expect(await converge(shell, uncordonedNode('wn01', via), surroundings)).toHaveLength(1);
    expect(await converge(shell, uncordonedNode('wn01', via), surroundings)).toEqual([]);
    expect(await calls()).toEqual(['cordon', 'drain', 'uncordon']);
  },
);

test('pods that do not go in time are named with the budget that held them, and the cordon is given back', async () => {
  const { surroundings, calls } = await cluster({ pods: [web], budgets: [budget], evicts: false });
  await expect(converge('dash', drainedNode('wn01', via, options), surroundings)).rejects.toThrow(
    'wn01 could not be drained: default/web-1 (held by PodDisruptionBudget default/web) did not go',
  );
  expect(await calls()).toEqual(['cordon', 'drain', 'uncordon']);
});

test('a Node that somebody else has cordoned stays so, whether or not it can be drained', async () => {
  const { surroundings, calls } = await cluster({ node: 'true\t', pods: [web], evicts: false });
  await expect(converge('dash', drainedNode('wn01', via, options), surroundings)).rejects.toThrow(
    'could not be drained',
  );
  expect(await converge('dash', uncordonedNode('wn01', via), surroundings)).toEqual([]);
  expect(await calls()).toEqual(['drain']);
});

test('the cordon of a run that died is taken over, and given back when the drain fails', async () => {
  const { surroundings, calls } = await cluster({ node: 'true\tupgrade; me', pods: [web], evicts: false });
  await expect(converge('dash', drainedNode('wn01', via, options), surroundings)).rejects.toThrow(
    'could not be drained',
  );
  expect(await calls()).toEqual(['drain', 'uncordon']);
});

test('a pod that nothing makes anew is a reason to refuse before anything is done', async () => {
  const { surroundings, calls } = await cluster({ pods: [['default', 'debug', 'Running', '', '', '']] });
  await expect(converge('dash', drainedNode('wn01', via, options), surroundings)).rejects.toThrow('default/debug');
  expect(await calls()).toEqual([]);
  await converge('dash', drainedNode('wn01', via, { ...options, deleteUnmanagedPods: true }), surroundings);
  expect(await calls()).toEqual(['cordon', 'drain']);
});

test('what only waits for pods that are back already counts as drained', async () => {
  const { surroundings } = await cluster({ pods: staying, evicts: false });
  expect(await converge('dash', drainedNode('wn01', via, options), surroundings)).toHaveLength(1);
});

test('a dry run names the budget that holds a pod; a Node that is gone needs no drain', async () => {
  const { surroundings } = await cluster({ pods: [web], budgets: [budget, ['other', 'web', '0', '{}']] });
  const resource = drainedNode('wn01', via, options);
  const load = await probeOn('dash', resource, surroundings);
  expect(resource.diff(load, noPriorChanges).at(-1)?.to).toBe('evicted once default/web allows it');
  const gone = await cluster({ node: '' });
  expect(await converge('dash', resource, gone.surroundings)).toEqual([]);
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
])('selector %j', (selector, matches) => {
  expect(matchesSelector({ matchLabels: {}, matchExpressions: [], ...selector }, { app: 'web' })).toBe(matches);
});
