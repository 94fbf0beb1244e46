import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { checkAdmission } from '../../../kube/api/admission.ts';
import { explanationProbe } from '../../../kube/api/explain.ts';
import { findBrokenWebhooks, readWebhookServices, unavailableApisProbe } from '../../../kube/api/extensions.ts';
import { waitForNodesReady, waitForRollout } from '../../../kube/api/waits.ts';
import { drainedNode } from '../../../kube/drain/drain.ts';
import { parseProbeResult } from '../../../lib/engine/results.ts';
import { type Probe, sh } from '../../../lib/index.ts';
import {
  defineExcuseCreateJob,
  parseIgnoredChecks,
  printIgnoredChecks,
} from '../../../roles/kubeadm-upgrade/create-job.ts';
import { clusterStateProbe } from '../../../roles/verify/cluster-state.ts';
import { type ApiServer, startApiServer } from '../../support/api-server.ts';
import { addressOf, withKubectl } from '../../support/node-api.ts';
import { localWriter, noPriorChanges, runOn } from '../../support/resource-harness.ts';
import { createFileTree, rebaseScript } from '../../support/stub-commands.ts';

// A real API server with kubeadm's authorization, and the real kubectl. No controller runs, so the tests write each status.

let server: ApiServer;
beforeAll(async () => {
  server = await startApiServer({
    flags: ['--authorization-mode=Node,RBAC', '--enable-admission-plugins=NodeRestriction'],
  });
  await create('/api/v1/nodes', { metadata: { name: 'node' } });
});
afterAll(() => server.stop());

async function read<State>(probe: Probe<State>): Promise<State> {
  const { code, stdout, stderr } = await runOn('dash', probe.script, await withKubectl(server));
  expect({ code, stderr: stderr.toString() }).toEqual({ code: 0, stderr: '' });
  return probe.parse(stdout);
}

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

const containers = [{ name: 'a', image: 'a', env: [{ name: 'PASSWORD', value: 'hunter2' }] }];
const controllerSpec = (spec: object = { containers }) => ({
  selector: { matchLabels: { app: 'web' } },
  template: { metadata: { labels: { app: 'web' } }, spec },
});

/** Creates a namespace with the ReplicaSet `web`. */
async function createWorkload(namespace: string, labels = {}) {
  await create('/api/v1/namespaces', { metadata: { name: namespace, labels } });
  await create(`/apis/apps/v1/namespaces/${namespace}/replicasets`, {
    metadata: { name: 'web' },
    spec: controllerSpec(),
  });
  return [{ kind: 'ReplicaSet', namespace, name: 'web' }];
}

async function check(workloads: Awaited<ReturnType<typeof createWorkload>>, ignoreAdmissionErrors = false) {
  const notes: string[] = [];
  const context = {
    note: (text: string) => void notes.push(text),
    read<State>(probe: Probe<State>) {
      const killed = { code: 137, stdout: Buffer.alloc(0), stderr: Buffer.alloc(0), ms: 0 };
      expect(() => parseProbeResult(probe, killed, 'read')).toThrow(
        expect.objectContaining({ details: expect.objectContaining({ ran: expect.not.stringContaining('hunter2') }) }),
      );
      return read(probe);
    },
  };
  const problems = await checkAdmission(context, { api: addressOf(server), workloads, ignoreAdmissionErrors });
  return { problems: problems.map(({ message }) => message), notes };
}

/** The API server learns of a new webhook, policy or quota with a short delay. */
const expectRejection = (workloads: Parameters<typeof check>[0], pattern: RegExp) =>
  expect
    .poll(() => check(workloads), { timeout: 60_000 })
    .toEqual({ problems: [expect.stringMatching(pattern)], notes: [] });

const admitted = { problems: [], notes: [] };
const admissionApi = '/apis/admissionregistration.k8s.io/v1';
const podRules = [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods'] }];
const inNamespace = (name: string) => ({ matchLabels: { 'kubernetes.io/metadata.name': name } });

async function createWebhook(namespace: string, failurePolicy: string) {
  const webhook = {
    name: 'inject.example.com',
    failurePolicy,
    sideEffects: 'None',
    admissionReviewVersions: ['v1'],
    clientConfig: { service: { name: 'injector', namespace } },
    namespaceSelector: inNamespace(namespace),
    rules: podRules,
  };
  const path = await create(`${admissionApi}/mutatingwebhookconfigurations`, {
    metadata: { name: namespace },
    webhooks: [webhook],
  });
  onTestFinished(async () => {
    await server.call('DELETE', path);
  });
}

test('a healthy cluster admits the pods of every kind of workload, and none is created', async () => {
  const namespace = 'healthy';
  const workloads = await createWorkload(namespace);
  const apps = `/apis/apps/v1/namespaces/${namespace}`;
  const metadata = { name: 'web' };
  await create(`${apps}/deployments`, { metadata, spec: controllerSpec() });
  await create(`${apps}/daemonsets`, { metadata, spec: controllerSpec() });
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
  await create(`${apps}/statefulsets`, {
    metadata,
    spec: {
      ...controllerSpec({
        containers: [{ name: 'a', image: 'a', volumeMounts: [{ name: 'data', mountPath: '/data' }] }],
      }),
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
    },
  });
  await create(`/apis/batch/v1/namespaces/${namespace}/jobs`, {
    metadata,
    spec: { template: { spec: { containers, restartPolicy: 'Never' } } },
  });
  const uid = await server.kubectl(['get', 'node', 'node', '-o', 'jsonpath={.metadata.uid}']);
  await create(`/api/v1/namespaces/${namespace}/pods`, {
    metadata: {
      ...metadata,
      labels: { component: 'kube-apiserver', tier: 'control-plane' },
      annotations: { 'kubernetes.io/config.mirror': 'hash' },
      ownerReferences: [{ apiVersion: 'v1', kind: 'Node', name: 'node', uid, controller: true }],
    },
    spec: { containers, nodeName: 'node', hostNetwork: true, priorityClassName: 'system-node-critical' },
  });
  const kinds = ['Deployment', 'DaemonSet', 'StatefulSet', 'Job', 'Pod', 'ReplicationController', 'CustomKind'];
  const all = [...workloads, ...kinds.map((kind) => ({ kind, namespace, name: 'web' }))];
  expect(await check(all)).toEqual(admitted);
  expect(await server.kubectl(['get', 'pods', '-n', namespace, '-o', 'name'])).toBe('pod/web\n');

  await createWebhook(namespace, 'Fail');
  await expectRejection([{ kind: 'Pod', namespace, name: 'web' }], /static pod healthy\/web: failed calling webhook/);
});

test('a webhook without a Service is named, can be overridden, and is reported as broken', async () => {
  const [closed, open] = [await createWorkload('closed'), await createWorkload('open')];
  await createWebhook('open', 'Ignore');
  await createWebhook('closed', 'Fail');
  await expectRejection(closed, /ReplicaSet closed\/web: failed calling webhook "inject\.example\.com"/);
  expect(await check(closed, true)).toEqual({ problems: [], notes: [expect.stringContaining('inject.example.com')] });
  expect(await check(open)).toEqual(admitted);

  const findBroken = async () =>
    findBrokenWebhooks(await readWebhookServices(read, addressOf(server))).map(({ message }) => message);
  const prefix =
    'webhook inject.example.com of MutatingWebhookConfiguration closed fails closed, and its Service closed/injector';
  expect(await findBroken()).toEqual([`${prefix} does not exist`]);
  await create('/api/v1/namespaces/closed/services', {
    metadata: { name: 'injector' },
    spec: { ports: [{ port: 443 }] },
  });
  expect(await findBroken()).toEqual([`${prefix} has no ready endpoint`]);
  // No request matches the webhook from here on, so the API server does not call this address.
  const endpoint = (name: string, ready: boolean) => ({
    addresses: ['192.0.2.1'],
    conditions: { ready },
    targetRef: { kind: 'Pod', namespace: 'closed', name },
  });
  await create('/apis/discovery.k8s.io/v1/namespaces/closed/endpointslices', {
    metadata: { name: 'injector', labels: { 'kubernetes.io/service-name': 'injector' } },
    addressType: 'IPv4',
    endpoints: [endpoint('up', true), endpoint('down', false)],
  });
  expect(await readWebhookServices(read, addressOf(server))).toMatchObject([
    { exists: true, endpoints: ['closed/up'] },
  ]);
});

test('a policy is named, and sees the controller as the creator', async () => {
  const workloads = await createWorkload('policy');
  const metadata = { name: 'no-replica-sets' };
  const validations = [{ expression: "!request.userInfo.username.endsWith(':replicaset-controller')" }];
  await create(`${admissionApi}/validatingadmissionpolicies`, {
    metadata,
    spec: { matchConstraints: { resourceRules: podRules, namespaceSelector: inNamespace('policy') }, validations },
  });
  await create(`${admissionApi}/validatingadmissionpolicybindings`, {
    metadata,
    spec: { policyName: metadata.name, validationActions: ['Deny'] },
  });
  await expectRejection(workloads, /policy\/web: ValidatingAdmissionPolicy 'no-replica-sets'/);
});

test('an enforced Pod Security level is a problem, and a warning is none', async () => {
  const level = (mode: string) => ({ [`pod-security.kubernetes.io/${mode}`]: 'restricted' });
  await expectRejection(await createWorkload('enforce', level('enforce')), /web: violates PodSecurity "restricted/);
  expect(await check(await createWorkload('warn', level('warn')))).toEqual(admitted);
});

test('an overdrawn quota is a problem, and one that is only full is none', async () => {
  const [full, overdrawn] = [await createWorkload('full'), await createWorkload('overdrawn')];
  for (const [namespace, pods] of Object.entries({ full: '2', overdrawn: '3' })) {
    const hard = { pods: '2' };
    await create(
      `/api/v1/namespaces/${namespace}/resourcequotas`,
      { metadata: { name: 'team' }, spec: { hard } },
      { hard, used: { pods } },
    );
  }
  await expectRejection(overdrawn, /exceeded quota: team/);
  expect(await check(full)).toEqual(admitted);
});

test('an APIService without a Service is reported', async () => {
  const api = addressOf(server);
  expect(await read(unavailableApisProbe(api))).toEqual([]);
  const service = { namespace: 'gone', name: 'metrics' };
  const path = await create('/apis/apiregistration.k8s.io/v1/apiservices', {
    metadata: { name: 'v1beta1.metrics.k8s.io' },
    spec: { group: 'metrics.k8s.io', version: 'v1beta1', groupPriorityMinimum: 100, versionPriority: 100, service },
  });
  onTestFinished(async () => {
    await server.call('DELETE', path);
  });
  await expect
    .poll(() => read(unavailableApisProbe(api)), { timeout: 60_000 })
    .toMatchObject([
      { message: expect.stringMatching(/^APIService v1beta1\.metrics\.k8s\.io is unavailable: .*metrics/) },
    ]);
});

let events = 0;
const warn = (kind: string, name: string, reason: string, message: string, hour = 10) =>
  create('/api/v1/namespaces/kube-system/events', {
    metadata: { name: `event-${++events}` },
    involvedObject: { kind, name, namespace: 'kube-system' },
    type: 'Warning',
    lastTimestamp: `2100-01-01T${hour}:00:00Z`,
    reason,
    message,
  });

test('a timeout has the state and the newest warning of each object', async () => {
  const api = addressOf(server);
  await create('/apis/apps/v1/namespaces/kube-system/daemonsets', {
    metadata: { name: 'agent' },
    spec: controllerSpec(),
  });
  const waiting = {
    name: 'a',
    image: 'a',
    imageID: '',
    ready: false,
    restartCount: 0,
    state: { waiting: { reason: 'ImagePullBackOff' } },
  };
  const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'DaemonSet', name: 'agent', uid: '1', controller: true }];
  for (const name of ['agent-x', 'other']) {
    const pod = { metadata: { name, ownerReferences }, spec: { containers, nodeName: 'node' } };
    await create('/api/v1/namespaces/kube-system/pods', pod, { containerStatuses: [waiting] });
  }
  await warn('Pod', 'agent-x', 'Failed', 'no such | image', 12);
  await warn('Pod', 'agent-x', 'FailedMount', 'older');
  await warn('DaemonSet', 'agent', 'FailedCreate', 'denied');
  const wait = waitForRollout({ namespace: 'kube-system', workloads: ['daemonset/agent'], seconds: 0, fix: '' }, api);
  const error = await wait
    .apply(localWriter('dash', await withKubectl(server)), { satisfied: false }, noPriorChanges)
    .catch((thrown) => thrown);
  expect(error).toMatchObject({ code: 'TimedOut' });
  expect(error.details.said.split('\n').slice(1)).toEqual([
    'DaemonSet agent: newest warning: FailedCreate: denied',
    'Pod agent-x: ImagePullBackOff on node; newest warning: Failed: no such | image',
  ]);
  expect((await read(clusterStateProbe(api))).pods[0]).toMatchObject({ name: 'agent-x', owner: 'DaemonSet/agent' });

  const conditions = [{ type: 'Ready', status: 'False', message: 'no network' }];
  await server.call('PATCH', '/api/v1/nodes/node/status', { status: { conditions } });
  expect(await read(explanationProbe(api, {}))).toEqual(['Node node: Ready=False, no network']);
  const notReady = await waitForNodesReady(0, api)
    .apply(localWriter('dash', await withKubectl(server)), { satisfied: false }, noPriorChanges)
    .catch((thrown) => thrown);
  expect(notReady.details.said.split('\n').slice(1)).toEqual([
    'Node node: Ready=False, no network',
    'DaemonSet agent: newest warning: FailedCreate: denied',
    'Pod agent-x: ImagePullBackOff on node; newest warning: Failed: no such | image',
    'Pod other: ImagePullBackOff on node',
  ]);
});

test("kubeadm's CreateJob is ignored with its cause, unless a webhook is down", async () => {
  const root = await createFileTree({ 'run/log': '\t[ERROR CreateJob]: Job did not complete in 15s\n' });
  const script = sh`${defineExcuseCreateJob(addressOf(server))}
excuse_create_job /run/log || exit
${printIgnoredChecks}; ${printIgnoredChecks}`;
  const run = async () => runOn('dash', rebaseScript(root, script), await withKubectl(server));
  await warn('Pod', 'upgrade-health-check-1-x', 'FailedScheduling', 'no room');
  expect(parseIgnoredChecks((await run()).stdout)).toEqual([
    expect.stringMatching(/ignored: Job did not .*FailedScheduling: no room$/),
  ]);
  await warn('Job', 'upgrade-health-check-2', 'FailedCreate', 'failed calling webhook "inject.example.com"');
  const { code, stderr } = await run();
  expect([code, stderr.toString()]).toEqual([1, expect.stringContaining('inject.example.com')]);
});

test('a drain says which emptyDir data it deletes', async () => {
  const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'web', uid: '1', controller: true }];
  for (const [name, source] of Object.entries({ cache: { emptyDir: {} }, plain: { configMap: { name: 'a' } } })) {
    const spec = {
      containers,
      nodeName: 'node',
      volumes: [
        { name: 'a', ...source },
        { name: 'b', secret: { secretName: 'b' } },
      ],
    };
    await create('/api/v1/namespaces/default/pods', { metadata: { name, ownerReferences }, spec });
  }
  const drain = drainedNode('node', addressOf(server), {
    why: 'test',
    seconds: 300,
    workloadSeconds: 900,
    deleteUnmanagedPods: false,
  });
  expect(drain.diff(await read(drain.probe), noPriorChanges).slice(1)).toEqual([
    { path: 'pod', from: 'default/cache', to: 'evicted, which deletes its emptyDir data' },
    { path: 'pod', from: 'default/plain', to: 'evicted' },
  ]);
});
