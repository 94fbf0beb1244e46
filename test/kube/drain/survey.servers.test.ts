import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { definePodReader } from '../../../kube/api/pod-pages.ts';
import { shareReads } from '../../../kube/api/shared-reads.ts';
import { checkDrain } from '../../../kube/drain/obstacles.ts';
import { drainStateProbe } from '../../../kube/drain/state.ts';
import { surveyNode } from '../../../kube/drain/survey.ts';
import type { Probe } from '../../../lib/index.ts';
import { host } from '../../../lib/testing/hosts.ts';
import { type ApiServer, startApiServer } from '../../support/api-server.ts';
import { probeName } from '../../support/named-probes.ts';
import { addressOf, withKubectl } from '../../support/node-api.ts';
import { runOn } from '../../support/resource-harness.ts';
import { createFileTree, rebaseScript } from '../../support/stub-commands.ts';
import { stubContext } from '../../support/stub-context.ts';

// A real API server, kubectl and curl. The test writes the status of pods and budgets, and the role's context is a stub.

vi.setConfig({ testTimeout: 300_000, hookTimeout: 300_000 });

let server: ApiServer;
const probes: (string | undefined)[] = [];

async function read<State>(probe: Probe<State>): Promise<State> {
  probes.push(probeName(probe.script.text));
  const root = await createFileTree({ 'etc/kubernetes/admin.conf': readFileSync(server.kubeconfig, 'utf8') });
  const { code, stdout, stderr } = await runOn('dash', rebaseScript(root, probe.script), await withKubectl(server));
  if (code !== 0) throw new Error(stderr.toString());
  return probe.parse(stdout);
}

type ApiObject = { metadata: { name: string; [field: string]: unknown }; spec?: object };

async function create(collection: string, object: ApiObject, status?: object) {
  await server.call('POST', collection, object);
  if (status !== undefined) await server.call('PATCH', `${collection}/${object.metadata.name}/status`, { status });
}

// The argument has what the shell and curl's configuration must quote.
const containers = [{ name: 'a', image: 'a', args: ['it\'s "$HOME" \\n\n\t`é` %{x}'] }];

/** Creates a running pod, and its controller if it has a `kind`. */
async function createPod(namespace: string, name: string, nodeName: string, kind?: string, spec = {}, metadata = {}) {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { containers, ...spec } };
  const controller = { metadata: { name }, spec: { selector: { matchLabels: labels }, template } };
  if (kind) await create(`/apis/apps/v1/namespaces/${namespace}/${kind.toLowerCase()}s`, controller);
  const ownerReferences = kind ? [{ apiVersion: 'apps/v1', kind, name, uid: name, controller: true }] : [];
  await create(
    `/api/v1/namespaces/${namespace}/pods`,
    { metadata: { name: `${name}-0`, labels, ownerReferences, ...metadata }, spec: { ...template.spec, nodeName } },
    { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] },
  );
}

const createBudget = (name: string, app: string, disruptionsAllowed: number) =>
  create(
    '/apis/policy/v1/namespaces/default/poddisruptionbudgets',
    { metadata: { name }, spec: { minAvailable: 1, selector: { matchLabels: { app } } } },
    { observedGeneration: 1, expectedPods: 2, currentHealthy: 1, desiredHealthy: 1, disruptionsAllowed },
  );

beforeAll(async () => {
  server = await startApiServer({ labEtcd: true });
  for (const name of ['cp', 'mixed', 'plain1', 'plain2']) await create('/api/v1/nodes', { metadata: { name } });
  await create('/api/v1/namespaces', { metadata: { name: 'locked' } });
  await createPod('default', 'web', 'plain1', 'ReplicaSet');
  await createPod('default', 'db', 'plain2', 'StatefulSet');
  const details = { volumes: [{ name: 'a', emptyDir: {} }], terminationGracePeriodSeconds: 7 };
  await createPod('default', 'closed', 'mixed', 'ReplicaSet', details, { finalizers: ['a.test/a', 'a.test/b'] });
  await createPod('default', 'twice', 'mixed', 'ReplicaSet');
  await createPod('default', 'tolerant', 'mixed', 'ReplicaSet', { tolerations: [{ operator: 'Exists' }] });
  await createPod('default', 'daemon', 'mixed', 'DaemonSet');
  await createPod('default', 'bare', 'mixed');
  await createPod('default', 'ending', 'mixed', undefined, { activeDeadlineSeconds: 9 });
  await createPod('default', 'deleted', 'mixed', 'ReplicaSet');
  await server.call('DELETE', '/api/v1/namespaces/default/pods/deleted-0');
  await createPod('locked', 'privileged', 'mixed', 'ReplicaSet', { hostNetwork: true });
  const labels = { 'pod-security.kubernetes.io/enforce': 'baseline' };
  await server.call('PATCH', '/api/v1/namespaces/locked', { metadata: { labels } });
  await createBudget('closed', 'closed', 0);
  await createBudget('tolerant', 'tolerant', 0);
  await createBudget('first', 'twice', 1);
  await createBudget('second', 'twice', 1);
});
afterAll(() => server.stop());

test('pages contain every pod once', async () => {
  expect(await definePodReader((pods) => pods.length)(read, addressOf(server), { limit: 4 })).toEqual([4, 4, 2]);
});

test('the survey sees the same pods as a drain, and admits those without an obstacle', async () => {
  const { pods, isAdmitted } = await surveyNode(read, addressOf(server), 'mixed');
  const state = await read(drainStateProbe('mixed', addressOf(server)));
  expect(pods).toEqual(state?.pods);
  expect(pods).toHaveLength(7);
  expect(pods.filter(isAdmitted).map(({ name }) => name)).toEqual(['closed-0', 'tolerant-0']);
});

test('a large cluster gets the same messages, and a further Node without an obstacle causes no request', async () => {
  const failedHosts = new Set<string>();
  async function check(node: string, size: number) {
    const notes: string[] = [];
    const inventory = Array.from({ length: size }, (_, i) => host(`n${i}`, '192.0.2.1', 'workers'));
    const note = (text: string) => notes.push(text);
    const context = stubContext({ host: host(node, '192.0.2.1'), inventory, failedHosts, note });
    const via = shareReads(context, { ...context, host: host('cp', '127.0.0.1'), read }, { purpose: 'test' });
    const vars = { controlPlaneGroup: 'controlPlane', apiPort: server.port, deleteUnmanagedPods: false };
    return { problems: (await checkDrain(context, via, vars)).map(({ message }) => message), notes };
  }
  const large = await check('mixed', 31);
  expect(large).toEqual(await check('mixed', 30));
  expect(large.problems).toEqual([
    expect.stringMatching(/without a controller: default\/bare-0$/),
    expect.stringContaining('the pods of ReplicaSet locked/privileged: violates PodSecurity'),
    expect.stringContaining('the eviction of default/twice-0'),
  ]);
  expect(large.notes).toContainEqual(expect.stringMatching(/default\/tolerant .* will wait for it$/));

  expect(await check('plain1', 31)).toEqual({ problems: [], notes: [] });
  probes.length = 0;
  expect(await check('plain2', 31)).toEqual({ problems: [], notes: [] });
  expect(probes).toEqual([]);
});
