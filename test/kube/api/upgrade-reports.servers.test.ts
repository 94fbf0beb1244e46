import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { z } from 'zod';
import { checkSystemRestarts } from '../../../commands/rotate-ca/clients.ts';
import { withAdmissionCheck } from '../../../kube/api/admission.ts';
import { dnsOnePerNode } from '../../../kube/api/dns-resources.ts';
import { waitForStackedEtcd } from '../../../kube/api/waits.ts';
import { drainedNode } from '../../../kube/drain/drain.ts';
import { checkDrainAdmission, clusterDns, findDrainObstacles } from '../../../kube/drain/obstacles.ts';
import { etcdctlPath } from '../../../kube/etcd/etcdctl.ts';
import { manifest } from '../../../kube/manifests/manifest.ts';
import { resetProcessRun } from '../../../lib/core/run.ts';
import { type AnyResource, type Diagnostic, type Probe } from '../../../lib/index.ts';
import { host } from '../../../lib/testing/hosts.ts';
import { checkKubeadmUpdates } from '../../../roles/upgrade-preflight/cluster-checks.ts';
import { checkExternalAlarms } from '../../../roles/upgrade-preflight/etcd-checks.ts';
import { type ApiServer, installClusterPrograms, startApiServer } from '../../support/api-server.ts';
import { addressOf, withKubectl } from '../../support/node-api.ts';
import { converge, localWriter, noPriorChanges, type RunEnvironment, runOn } from '../../support/resource-harness.ts';
import { createFileTree, rebaseScript } from '../../support/stub-commands.ts';

// Conditions from public reports of failed upgrades, on a real etcd and API server with the real kubectl. The tests write
// the status of each object in place of kubelets and controllers. Each test has a Node and a namespace of the same name.

let server: ApiServer;
beforeAll(async () => {
  server = await startApiServer({ labEtcd: true });
  const spec = {
    selector: { matchLabels: { app: 'dns' } },
    template: { metadata: { labels: { app: 'dns' } }, spec: { containers } },
  };
  const status = { replicas: 1, readyReplicas: 1, availableReplicas: 1 };
  await create('/apis/apps/v1/namespaces/kube-system/deployments', { metadata: { name: 'coredns' }, spec }, status);
});
afterAll(() => server.stop());

const containers = [{ name: 'a', image: 'a' }];
const soon = { timeout: 60_000 };
const messages = (problems: readonly Diagnostic[]) => problems.map(({ message }) => message);

async function create(
  collection: string,
  object: { metadata: { name: string } & Record<string, unknown> } & Record<string, unknown>,
  status?: object,
) {
  const path = `${collection}/${object.metadata.name}`;
  await server.call('POST', collection, object);
  if (status !== undefined) await server.call('PATCH', `${path}/status`, { status });
  return path;
}

async function read<State>(probe: Probe<State>, environment?: RunEnvironment): Promise<State> {
  const script = rebaseScript(await createFileTree({ 'run/.keep': '' }), probe.script);
  const { code, stdout, stderr } = await runOn('dash', script, environment ?? (await withKubectl(server)));
  if (code !== 0) throw new Error(stderr.toString());
  return probe.parse(stdout);
}

const ready = (status: string) => ({ conditions: [{ type: 'Ready', status }] });

interface PodOptions {
  readonly kind?: string;
  readonly metadata?: object;
  readonly spec?: object;
  readonly status?: object;
}

const createPod = (namespace: string, name: string, { kind = 'ReplicaSet', metadata, spec, status }: PodOptions) =>
  create(
    `/api/v1/namespaces/${namespace}/pods`,
    {
      metadata: {
        name,
        labels: { app: 'web' },
        ownerReferences: [{ apiVersion: 'apps/v1', kind, name: 'web', uid: '1', controller: true }],
        ...metadata,
      },
      spec: { containers, nodeName: namespace, ...spec },
    },
    { phase: 'Running', ...ready('True'), ...status },
  );

/** Creates a Node with the pod `web-1`, and returns the pod's path. */
async function createNode(name: string, pod: PodOptions = {}) {
  await create('/api/v1/nodes', { metadata: { name } });
  await create('/api/v1/namespaces', { metadata: { name } });
  return createPod(name, 'web-1', pod);
}

const createBudget = (
  namespace: string,
  name: string,
  disruptionsAllowed: number,
  matchLabels: object = { app: 'web' },
) =>
  create(
    `/apis/policy/v1/namespaces/${namespace}/poddisruptionbudgets`,
    { metadata: { name }, spec: { minAvailable: 1, selector: { matchLabels } } },
    {
      observedGeneration: 1,
      expectedPods: 2,
      currentHealthy: 1 + disruptionsAllowed,
      desiredHealthy: 1,
      disruptionsAllowed,
    },
  );

/** Creates a webhook that fails closed. By default its Service does not exist. */
async function createWebhook(name: string, resources: readonly string[], settings: object = {}) {
  const webhook = {
    name: `${name}.example.com`,
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
    clientConfig: { service: { name: 'gone', namespace: 'gone' } },
    rules: [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['CREATE', 'UPDATE'], resources }],
    ...settings,
  };
  const collection = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations';
  const path = await create(collection, { metadata: { name }, webhooks: [webhook] });
  onTestFinished(async () => {
    await server.call('DELETE', path);
  });
}

async function checkDrain(node: string) {
  const api = addressOf(server);
  const found = await findDrainObstacles(read, node, api, { deleteUnmanagedPods: false });
  const notes = [...found.notes];
  const context = { read, note: (text: string) => void notes.push(text) };
  return { problems: messages(await checkDrainAdmission(context, { node, api, pods: found.pods }, {})), notes };
}

const problemsOf = (node: string) => async () => (await checkDrain(node)).problems;
const drain = (node: string, seconds: number) =>
  drainedNode(node, addressOf(server), { why: 'test', seconds, workloadSeconds: 900, deleteUnmanagedPods: false });
const run = async (resource: AnyResource, check = false) =>
  converge('dash', resource, { ...(await withKubectl(server)), check });

/** A stub for the polling of a wait times out at once with this output. What follows is real. */
async function timeOut(wait: AnyResource | undefined, output: string) {
  const writer = localWriter('dash', await withKubectl(server));
  const timeout = { code: 64, stdout: Buffer.alloc(0), stderr: Buffer.from(output), ms: 0 };
  const stub: typeof writer.run = async (script, options) =>
    options?.okCodes?.includes(timeout.code) === true ? timeout : writer.run(script, options);
  await wait?.apply({ ...writer, run: stub }, { satisfied: false }, noPriorChanges);
}

const warn = (namespace: string, pod: string, reason: string, message: string) =>
  create(`/api/v1/namespaces/${namespace}/events`, {
    metadata: { name: pod },
    involvedObject: { kind: 'Pod', name: pod, namespace },
    type: 'Warning',
    reason,
    message,
  });

// https://github.com/kubernetes/kubernetes/issues/75957
test('a pod under two budgets is refused, one under a closed budget is not, and the dry runs change nothing', async () => {
  const paths = [await createNode('budgets'), await createBudget('budgets', 'first', 1), '/api/v1/nodes/budgets'];
  const readAll = () => Promise.all(paths.map((path) => server.call('GET', path)));
  const before = await readAll();
  expect(await checkDrain('budgets')).toEqual({ problems: [], notes: [] });
  expect(await readAll()).toEqual(before);

  await createBudget('budgets', 'second', 0);
  expect((await checkDrain('budgets')).problems).toEqual([
    expect.stringMatching(/reject the eviction of budgets\/web-1: This pod has more than one PodDisruptionBudget/),
  ]);
  await server.call('DELETE', paths[1] ?? '');
  expect(await checkDrain('budgets')).toEqual({ problems: [], notes: [expect.stringContaining('budgets/second')] });
});

// https://github.com/foriequal0/pod-graceful-drain/issues/31
test('a broken webhook for evictions is refused', async () => {
  await createNode('evictions');
  await createWebhook('evictions', ['pods/eviction']);
  await expect
    .poll(problemsOf('evictions'), soon)
    .toEqual([
      expect.stringContaining('the eviction of evictions/web-1: failed calling webhook "evictions.example.com"'),
    ]);
});

// https://github.com/longhorn/longhorn/issues/12578
test('a webhook for Nodes that hangs is refused, and all hosts together wait for it once', async () => {
  await Promise.all(['one', 'two'].map((name) => createNode(name)));
  const sockets: Socket[] = [];
  const silent = createServer((socket) => sockets.push(socket.on('error', () => {}))).listen(0, '127.0.0.1');
  await once(silent, 'listening');
  const { port } = z.object({ port: z.number() }).parse(silent.address());

  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    silent.close();
    resetProcessRun();
  });

  await createWebhook('nodes', ['nodes'], { clientConfig: { url: `https://127.0.0.1:${port}` }, timeoutSeconds: 3 });
  const refusal = [expect.stringContaining('an update of Node one: failed calling webhook "nodes.example.com"')];
  await expect.poll(async () => (await checkDrain('one')).problems, soon).toEqual(refusal);
  const calls = sockets.length;
  expect((await checkDrain('two')).problems).toEqual(refusal);
  expect(sockets).toHaveLength(calls);
});

// https://github.com/open-policy-agent/gatekeeper/issues/725, https://github.com/rancher/rke2/issues/5693
test("a broken webhook for kubeadm's objects refuses an upgrade, unless the cluster has that version", async () => {
  await create('/api/v1/namespaces/kube-system/configmaps', { metadata: { name: 'kubeadm-config' } });
  const notes: string[] = [];
  const context = { host: host('cp', '127.0.0.1'), read, note: (text: string) => void notes.push(text) };
  const running = { configuration: 'kubernetesVersion: v1.33.4\n' };
  const check = async (version: string) =>
    messages(await checkKubeadmUpdates(context, running, { version, apiPort: server.port }));
  expect([await check('1.34.3'), notes]).toEqual([[], []]);
  await createWebhook('all', ['configmaps']);
  await expect
    .poll(() => check('1.34.3'), soon)
    .toEqual([
      expect.stringContaining('ConfigMap kube-system/kubeadm-config: failed calling webhook "all.example.com"'),
    ]);
  expect(await check('1.33.4')).toEqual([]);
});

// https://github.com/openshift/managed-upgrade-operator/pull/133
test('a drain names the finalizer of a pod that does not stop, and does not wait for one that has stopped', async () => {
  const pod = await createNode('finalizer', { metadata: { finalizers: ['example.com/backup'] } });
  await server.call('DELETE', `${pod}?gracePeriodSeconds=0`);
  vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 3_600_000 });
  const { notes } = await checkDrain('finalizer').finally(() => vi.useRealTimers());
  expect(notes).toEqual([expect.stringMatching(/^finalizer\/web-1 is still terminating.*example\.com\/backup/)]);
  await expect(run(drain('finalizer', 1))).rejects.toThrow(/web-1 \(terminating.*finalizers example\.com\/backup\)/);

  await server.call('PATCH', `${pod}/status`, { status: { phase: 'Failed' } });
  expect(await run(drain('finalizer', 1))).toEqual([{ path: 'cordon', to: 'test' }]);
});

// https://github.com/k0sproject/k0sctl/issues/724
test('a drain predicts a long grace period, and its timeout has the state and the newest warning of the pod', async () => {
  await createNode('grace', { spec: { terminationGracePeriodSeconds: 3600 } });
  await warn('grace', 'web-1', 'FailedPreStopHook', 'exit 1');
  expect((await run(drain('grace', 1), true)).at(-1)?.to).toBe(
    'evicted; it may take 3600 s to stop, and the drain waits 1 s',
  );
  await expect(run(drain('grace', 1))).rejects.toMatchObject({
    message: expect.stringMatching(/grace\/web-1 \(terminating, with a grace period until \d/),
    details: {
      said: expect.stringContaining('Pod web-1: Terminating on grace; newest warning: FailedPreStopHook: exit 1'),
      fix: expect.stringContaining('drain.seconds'),
    },
  });
});

test("a drain does not wait for Calico's Typha while its budget is exhausted", async () => {
  const labels = { 'k8s-app': 'calico-typha' };
  await createNode('typha', { spec: { terminationGracePeriodSeconds: 0 } });
  await createPod('typha', 'calico-typha', { metadata: { labels }, spec: { tolerations: [{ operator: 'Exists' }] } });
  await createBudget('typha', 'calico-typha', 0, labels);
  expect((await checkDrain('typha')).notes).not.toContainEqual(expect.stringContaining('calico-typha'));
  // A wait for the budget would exceed the time limit of this test.
  await run(drain('typha', 600));
  expect(await server.kubectl(['-n', 'typha', 'get', 'pods', '-o', 'name'])).toMatch(/^pod\/calico-typha\s*$/);
});

test('a timeout of etcd has the state and the newest warning of its pod', async () => {
  await createPod('kube-system', 'etcd-cp', { kind: 'Node', status: ready('False') });
  await warn('kube-system', 'etcd-cp', 'BackOff', 'restarting failed container');
  const wait = waitForStackedEtcd(host('cp', '127.0.0.1'), { name: 'cp', ...addressOf(server) });
  await expect(timeOut(wait, '')).rejects.toMatchObject({
    details: { said: expect.stringMatching(/Pod etcd-cp: Running, not Ready .*; newest warning: BackOff: restarting/) },
  });
});

test('a manifest names the field manager that it overrides', async () => {
  const configMap = (a: string) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'shared', namespace: 'default' },
    data: { a },
  });
  const apply = (a: string) =>
    converge('dash', manifest('m', { kubeconfig: server.kubeconfig, documents: [configMap(a)] }), server.environment());
  await apply('1');
  await server.call('PATCH', '/api/v1/namespaces/default/configmaps/shared?fieldManager=operator', {
    data: { a: '2' },
  });
  expect((await apply('1')).at(-1)).toEqual({ path: 'take over fields from the manager operator' });
  expect(await apply('3')).toEqual([{ path: 'ConfigMap default/shared data.a', from: '1', to: '3' }]);
});

test('a broken webhook for pods refuses a change of CoreDNS and rotate-ca, but no run without changes', async () => {
  const api = addressOf(server);
  const context = { read, note: () => {} };
  const placement = (isOnePerNode: boolean, ignoreAdmissionErrors = false) =>
    withAdmissionCheck(dnsOnePerNode(isOnePerNode, api), context, {
      api,
      findWorkloads: () => [clusterDns],
      ignoreAdmissionErrors,
    });
  await createWebhook('pods', ['pods']);
  const refusal = 'the pods of Deployment kube-system/coredns: failed calling webhook "pods.example.com"';
  await expect
    .poll(async () => messages(await checkSystemRestarts(context, api, {})), soon)
    .toEqual([expect.stringContaining(refusal)]);
  await expect(run(placement(true))).rejects.toMatchObject({
    code: 'Refused',
    message: expect.stringContaining(refusal),
  });
  expect(await run(placement(false))).toEqual([]);
  expect(await run(placement(true, true), true)).toHaveLength(1);
});

// https://github.com/siderolabs/talos/issues/4888. This test comes last, because etcd then accepts no writes.
test('the NOSPACE alarm of an external etcd is refused, although the API server is ready', async () => {
  const etcdctl = join(dirname((await installClusterPrograms()).etcd), 'etcdctl');
  const [cert, keyFile] = [join(dirname(server.kubeconfig), 'cert'), join(dirname(server.kubeconfig), 'key')];
  const etcd = { endpoints: [server.etcdUrl], caFile: cert, certFile: cert, keyFile };
  const readEtcd = <State>(probe: Probe<State>) =>
    read({ ...probe, script: { ...probe.script, text: probe.script.text.replaceAll(etcdctlPath, etcdctl) } }, {});
  expect(await checkExternalAlarms(readEtcd, etcd)).toEqual([]);
  const body = JSON.stringify({ action: 'ACTIVATE', alarm: 'NOSPACE', memberID: 1 });
  await fetch(`${server.etcdUrl}/v3/maintenance/alarm`, { method: 'POST', body });
  await expect(create('/api/v1/nodes', { metadata: { name: 'new' } })).rejects.toThrow('database space exceeded');
  expect(await server.kubectl(['get', '--raw', '/readyz'])).toBe('ok');
  expect(messages(await checkExternalAlarms(readEtcd, etcd))).toEqual(['etcd: alarm NOSPACE on 1']);
});
