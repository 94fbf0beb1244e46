import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { z } from 'zod';
import { cordonNode, uncordonedNode } from '../../../kube/drain/cordon.ts';
import { drainedNode } from '../../../kube/drain/drain.ts';
import { passGate } from '../../../kube/drain/gate.ts';
import { findDrainObstacles } from '../../../kube/drain/obstacles.ts';
import type { DrainOptions } from '../../../kube/drain/options.ts';
import { verifyRecovery } from '../../../kube/drain/recovery.ts';
import { readReplicas } from '../../../kube/drain/replicas.ts';
import { inNewRun } from '../../../lib/core/run.ts';
import { createEnsure } from '../../../lib/engine/context.ts';
import type { AnyResource, Context, Probe } from '../../../lib/index.ts';
import { host } from '../../../lib/testing/hosts.ts';
import { createDrainApp, eventually, labels, onePerNode, preferablyApart, selector } from '../../support/drain-app.ts';
import { startDrainCluster } from '../../support/drain-cluster.ts';
import { addressOf } from '../../support/node-api.ts';
import { converge, localWriter, runOn } from '../../support/resource-harness.ts';
import { stubContext } from '../../support/stub-context.ts';

// Each test has its own namespace and two Nodes. The tests act as the operators, and the role's context is a stub.

vi.setConfig({ testTimeout: 400_000, hookTimeout: 300_000, maxConcurrency: 8 });

let cluster: Awaited<ReturnType<typeof startDrainCluster>>;
beforeAll(async () => {
  cluster = await startDrainCluster();
  const schema = { openAPIV3Schema: { type: 'object' } };
  await call('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
    metadata: { name: 'proxies.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Namespaced',
      names: { kind: 'Proxy', plural: 'proxies' },
      versions: [{ name: 'v1', served: true, storage: true, schema }],
    },
  });
});
afterAll(() => cluster.stop());

const call = (method: string, path: string, body?: object) => cluster.server.call(method, path, body);
const api = () => addressOf(cluster.server);
const run = (resource: AnyResource) => converge('dash', resource, cluster.environment);
const read = async <State>(probe: Probe<State>) =>
  probe.parse((await runOn('dash', probe.script, cluster.environment)).stdout);
const drainInRun = (node: string, options: Partial<DrainOptions> = {}) =>
  run(
    drainedNode(node, api(), { why: 'test', seconds: 60, workloadSeconds: 1, deleteUnmanagedPods: false, ...options }),
  );
/** Nothing is left in memory from earlier drains, as after a kill. */
const drain: typeof drainInRun = (...args) => inNewRun(() => drainInRun(...args));
const uncordon = (node: string) => run(uncordonedNode(node, api()));
const isCordoned = async (node: string) =>
  JSON.stringify(await call('GET', `/api/v1/nodes/${node}`)).includes('"unschedulable":true');
const obstaclesOf = (node: string) => findDrainObstacles(read, node, api(), { deleteUnmanagedPods: false });

const setUp = (name: string) => createDrainApp(cluster, name);

function createContext() {
  const ensure = createEnsure(async (resources) => {
    for (const resource of resources) await run(resource);
    return [];
  });
  return stubContext({ host: host('cp', '127.0.0.1'), read, ensure, note: vi.fn<Context['note']>() });
}

// This check reads the records of the whole cluster, so it runs alone.
test('the closing check covers the drains of a killed run, and deletes their records once they have recovered', async () => {
  const [app, custom, daemon] = await Promise.all([setUp('closing'), setUp('closing-custom'), setUp('closing-daemon')]);
  await Promise.all([app.deploy('statefulsets'), custom.deployCustom(), daemon.deploy('daemonsets', {})]);
  const daemonsReady = (numberReady: number) =>
    eventually(async () =>
      expect(await call('GET', daemon.path('apis/apps', 'daemonsets/app'))).toMatchObject({ status: { numberReady } }),
    );
  await daemonsReady(2);
  await Promise.all([drain(app.a), drain(custom.a), drain(daemon.a)]);
  daemon.stall();
  await call('DELETE', daemon.path('api', `pods?fieldSelector=spec.nodeName=${daemon.a}`));
  await daemonsReady(1);
  const context = createContext();
  const verify = (seconds: number) => inNewRun(() => verifyRecovery(context, context, api(), { seconds }));
  await expect(verify(0)).rejects.toThrow(
    /StatefulSet closing\/app has 1 Ready pod, but had 2 .*DaemonSet closing-daemon\/app/s,
  );
  expect(context.note).toHaveBeenCalledWith(expect.stringContaining('Proxy closing-custom/app'), expect.anything());

  daemon.resume();
  await call('DELETE', custom.path('apis/example.com', 'proxies/app'));
  await call('PATCH', app.path('apis/apps', 'statefulsets/app'), { spec: { replicas: 0 } });
  await verify(60);
  expect(context.note).toHaveBeenCalledOnce();
  expect(await call('GET', '/api/v1/configmaps?labelSelector=konverge/drain')).toMatchObject({ items: [] });
});

describe.concurrent('a drain', () => {
  test('waits for the count from before an earlier drain, although a third replica has never run', async () => {
    const app = await setUp('slow');
    await app.deploy('statefulsets', onePerNode, 3);
    app.stall();
    await drain(app.a);
    await uncordon(app.a);
    await expect(drain(app.b)).rejects.toThrow(
      'StatefulSet slow/app has 1 Ready pod, but had 2 before the drain of slow-a: Pod app-',
    );
    expect([await app.running(), await isCordoned(app.b)]).toEqual([[app.b], false]);
    app.resume();
    await drain(app.b, { workloadSeconds: 900 });
    expect(await app.running()).toEqual([app.a]);
  });

  test('counts the pods of a controller whose API is unavailable', async () => {
    const app = await setUp('unavailable');
    const workload = { apiVersion: 'gone.example.com/v1', kind: 'Store', namespace: 'unavailable', name: 'app' };
    const priority = { groupPriorityMinimum: 1, versionPriority: 1 };
    await call('POST', '/apis/apiregistration.k8s.io/v1/apiservices', {
      metadata: { name: 'v1.gone.example.com' },
      spec: { group: 'gone.example.com', version: 'v1', service: { namespace: 'gone', name: 'gone' }, ...priority },
    });
    await app.addPod('store', { nodeName: app.a }, { ownerReferences: [{ ...workload, uid: '1', controller: true }] });
    await app.awaitRunning(app.a);
    await eventually(() => expect(call('GET', '/apis/gone.example.com/v1')).rejects.toThrow('unavailable'));
    expect(await readReplicas({ read, api: api() }, [workload])).toMatchObject([{ ready: 1 }]);
  });

  test('repeats an eviction that a webhook denies, and keeps the cordon meanwhile', async ({ onTestFinished }) => {
    const app = await setUp('webhook');
    await app.deploy('statefulsets');
    const [cert, key] = ['cert', 'key'].map((name) => readFileSync(join(dirname(cluster.server.kubeconfig), name)));
    const cordons: boolean[] = [];
    async function respond(incoming: IncomingMessage, outgoing: ServerResponse) {
      const { request, ...review } = JSON.parse(await text(incoming));
      if (!request.dryRun) cordons.push(await isCordoned(app.a));
      const response = {
        uid: request.uid,
        allowed: cordons.length > 1,
        status: { code: 500, message: 'rolled later' },
      };
      outgoing.setHeader('content-type', 'application/json').end(JSON.stringify({ ...review, response }));
    }
    const webhook = createServer({ cert, key }, (...args) => void respond(...args)).listen(0, '127.0.0.1');
    onTestFinished(() => void webhook.close());
    await once(webhook, 'listening');
    const { port } = z.object({ port: z.number() }).parse(webhook.address());
    await call('POST', '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations', {
      metadata: { name: 'cleaner' },
      webhooks: [
        {
          name: 'cleaner.example.com',
          sideEffects: 'NoneOnDryRun',
          admissionReviewVersions: ['v1'],
          clientConfig: { url: `https://127.0.0.1:${port}`, caBundle: cert?.toString('base64') },
          namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'webhook' } },
          rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods/eviction'] }],
        },
      ],
    });
    const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: 'app-0' } };
    await eventually(() =>
      expect(call('POST', app.path('api', 'pods/app-0/eviction?dryRun=All'), eviction)).rejects.toThrow('rolled later'),
    );
    await drain(app.a);
    expect([cordons, await app.running()]).toEqual([[true, true], [app.b]]);
  });

  test('keeps the last replica after an earlier drain has moved all of them to its Node', async () => {
    const app = await setUp('gathered');
    await app.deploy('deployments', preferablyApart);
    await drain(app.a);
    await app.awaitRunning(app.b, app.b);
    await uncordon(app.a);
    app.stall();
    await expect(drain(app.b)).rejects.toThrow('Deployment gathered/app has its last Ready pod on gathered-b');
    expect([await app.running(), await isCordoned(app.b)]).toEqual([[app.b], false]);
    app.resume();
    await drain(app.b, { workloadSeconds: 90 });
    expect(await app.running()).toContain(app.a);
  });

  test('takes turns with another of its batch that has the same workload', async () => {
    const app = await setUp('batch');
    await app.deploy('statefulsets');
    async function maintain(node: string) {
      await drainInRun(node, { workloadSeconds: 90 });
      const others = await app.running();
      await uncordon(node);
      return others;
    }
    expect(await inNewRun(() => Promise.all([app.a, app.b].map(maintain)))).toEqual([[app.b], [app.a]]);
  });

  test("waits for an operator's budget, which one note explains", async () => {
    const app = await setUp('storage');
    await app.deployCustom();
    const budget = await app.addBudget(2);
    const found = await inNewRun(() => Promise.all([app.a, app.b].map(obstaclesOf)));
    expect(found.flatMap(({ notes }) => notes)).toEqual([
      'PodDisruptionBudgets protect the Proxy pods in storage: each drain waits until their operator allows the eviction',
    ]);
    const operator = eventually(async () => expect(await isCordoned(app.a)).toBe(true)).then(() =>
      call('DELETE', budget),
    );
    await Promise.all([drain(app.a, { seconds: 600 }), operator]);
    expect(await app.running()).toEqual([app.b]);
  });

  test('waits for the pod of a custom controller, unless workloadSeconds is 0', async () => {
    const app = await setUp('custom');
    await app.deployCustom();
    await drain(app.a);
    await expect(drain(app.b)).rejects.toThrow('Proxy custom/app has 1 Ready pod');
    await expect(drain(app.b, { workloadSeconds: 900, failedHosts: new Set([app.a]) })).rejects.toThrow('not drained');
    expect(await app.running()).toEqual([app.b]);
    await drain(app.b, { workloadSeconds: 0 });
    expect(await app.running()).toEqual([]);
  });

  test('never passes the budget of a pod that tolerates the cordon, but leaves its replacement', async () => {
    const app = await setUp('tolerant');
    await app.deploy('statefulsets', { ...onePerNode, tolerations: [{ operator: 'Exists', effect: 'NoSchedule' }] });
    const budget = await app.addBudget(2);
    const before = await cluster.listRunning('tolerant');
    await cordonNode(localWriter('dash', cluster.environment), app.a, 'killed run', api());
    for (const _ of ['cordoned', 'schedulable']) {
      await expect(drain(app.a, { seconds: 1 })).rejects.toThrow('blocked by PodDisruptionBudget tolerant/app');
      expect([await cluster.listRunning('tolerant'), await isCordoned(app.a)]).toEqual([before, false]);
    }
    await call('DELETE', budget);
    await drain(app.a);
    await app.awaitRunning(app.a, app.b);
    expect(await cluster.listRunning('tolerant')).not.toEqual(before);
  });

  test('cordons first, and lets a pod without a controller and a Job end', async () => {
    const app = await setUp('jobs');
    const spec = { nodeName: app.a, restartPolicy: 'Never' };
    await app.deploy('statefulsets');
    await app.addPod('build', spec);
    const job = { metadata: { name: 'once' }, spec: { backoffLimit: 0, template: { spec: { ...app.base, ...spec } } } };
    await call('POST', app.path('apis/batch', 'jobs'), job);
    await app.awaitRunning(app.a, app.a, app.a, app.b);
    expect((await obstaclesOf(app.a)).problems).toEqual([]);
    const drained = drain(app.a);
    await app.awaitRunning(app.a, app.a, app.b);
    expect(await isCordoned(app.a)).toBe(true);
    for (const { metadata } of (await cluster.listRunning('jobs')).filter((pod) => pod.spec.nodeName === app.a))
      await call('PATCH', app.path('api', `pods/${metadata.name}/status`), { status: { phase: 'Succeeded' } });
    await drained;
    await eventually(async () =>
      expect(await call('GET', app.path('apis/batch', 'jobs/once'))).toMatchObject({ status: { succeeded: 1 } }),
    );
  });

  test('fails and keeps a pod without a controller that does not end', async () => {
    const app = await setUp('endless');
    await app.addPod('build', { nodeName: app.a, restartPolicy: 'Never' });
    await app.awaitRunning(app.a);
    await expect(drain(app.a, { seconds: 1 })).rejects.toThrow('endless/build (still running, without a controller)');
    expect(await app.running()).toEqual([app.a]);
  });

  test('does not wait within a batch of drain.batchLabel', async () => {
    const app = await setUp('zone');
    await app.deploy('statefulsets');
    const batchNodes = [app.a, app.b];
    await inNewRun(() => Promise.all(batchNodes.map((node) => drainInRun(node, { batchNodes }))));
    expect(await app.running()).toEqual([]);
  });

  test('stops at the gate, also in a repeated run, until a single replica that had just become Ready is back', async () => {
    const app = await setUp('pinned');
    const template = { metadata: { labels }, spec: { ...app.base, nodeSelector: { 'kubernetes.io/hostname': app.a } } };
    await call('POST', app.path('apis/apps', 'statefulsets'), {
      metadata: { name: 'app' },
      spec: { selector, template },
    });
    await app.awaitRunning(app.a);
    const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime: new Date().toISOString() }];
    await call('PATCH', app.path('api', 'pods/app-0/status'), { status: { conditions } });
    app.stall();
    const pass = (workloadSeconds: number) => passGate(createContext(), api(), app.a, { workloadSeconds });
    const message = 'StatefulSet pinned/app has 0 Ready pods, but had 1';
    await inNewRun(async () => {
      await drainInRun(app.a, { gate: true });
      await uncordon(app.a);
      await expect(pass(1)).rejects.toThrow(message);
    });
    await expect(inNewRun(() => pass(1))).rejects.toThrow(message);
    app.resume();
    await inNewRun(() => pass(90));
  });

  test('leaves a workload to the gate of the Node that has taken its next replica', async () => {
    const app = await setUp('turns');
    await app.deploy('statefulsets');
    const pass = (node: string) => passGate(createContext(), api(), node, { workloadSeconds: 1 });
    await inNewRun(async () => {
      await drainInRun(app.a, { gate: true });
      await uncordon(app.a);
      await drainInRun(app.b, { gate: true, workloadSeconds: 90 });
      await pass(app.a);
      await expect(pass(app.b)).rejects.toThrow('StatefulSet turns/app has 1 Ready pod');
    });
  });

  test('runs beside another within maxUnavailable and the budget, and the last gate waits for all replicas', async () => {
    const app = await setUp('beside');
    await app.deploy('deployments', onePerNode, 4);
    const budget = await app.addBudget(3);
    const strategy = { rollingUpdate: { maxUnavailable: '50%' } };
    await call('PATCH', app.path('apis/apps', 'deployments/app'), { spec: { strategy } });
    for (const node of ['beside-c', 'beside-d']) await cluster.addNode(node, { test: 'beside' });
    await app.awaitRunning(app.a, app.b, 'beside-c', 'beside-d');
    app.stall();
    const options = { gate: true, useMaxUnavailable: true };
    const pass = (node: string, workloadSeconds = 1) =>
      passGate(createContext(), api(), node, { ...options, workloadSeconds });
    const message = 'Deployment beside/app has 2 Ready pods, but had 4';
    await inNewRun(async () => {
      await drainInRun(app.a, options);
      await expect(drainInRun(app.b, options)).rejects.toThrow('beside-b was not drained');
      await call('DELETE', budget);
      await drainInRun(app.b, options);
      await expect(drainInRun('beside-c', options)).rejects.toThrow(message);
      for (const node of [app.a, app.b]) await uncordon(node);
      await pass(app.a);
      await expect(pass(app.b)).rejects.toThrow(message);
    });
    await expect(inNewRun(() => pass(app.b))).rejects.toThrow(message);
    app.resume();
    await inNewRun(() => pass(app.b, 90));
  });

  test('no longer excuses a replica once a removed Node has been replaced', async () => {
    const app = await setUp('replaced');
    await app.deploy('statefulsets');
    await drain(app.a, { staysCordoned: true });
    await cluster.addNode('replaced-c', { test: 'replaced' });
    await app.awaitRunning(app.b, 'replaced-c');
    await drain(app.b);
    await expect(drain('replaced-c')).rejects.toThrow('StatefulSet replaced/app has 1 Ready pod, but had 2');
  });

  test('continues with one note after an operator has scaled down', async () => {
    const app = await setUp('scaled');
    await app.deployCustom();
    const note = vi.fn<Context['note']>();
    await inNewRun(async () => {
      await drainInRun(app.a, { gate: true });
      await uncordon(app.a);
      await passGate(createContext(), api(), app.a, { workloadSeconds: 1, note });
      await drainInRun(app.b, { note });
    });
    expect(note.mock.calls).toEqual([[expect.stringContaining('scaled down'), { id: 'workload-not-recovered' }]]);
    expect(await app.running()).toEqual([]);
  });

  test('pauses after the workloads in the mark of 0.15 have recovered, except on a Node that is down', async () => {
    const app = await setUp('gate');
    await app.deploy('statefulsets');
    const node = `/api/v1/nodes/${app.a}`;
    await call('PATCH', node, { metadata: { annotations: { 'konverge/evicted': '- gate/StatefulSet/app' } } });
    const [pod] = await cluster.listRunning('gate');
    const notReady = { status: { conditions: [{ type: 'Ready', status: 'Unknown' }] } };
    await call('PATCH', app.path('api', `pods/${pod?.metadata.name}/status`), notReady);
    const pass = () => passGate(createContext(), api(), app.a, { workloadSeconds: 1 });
    await expect(pass()).rejects.toThrow('StatefulSet gate/app has 1 Ready pod');
    await call('PATCH', `/api/v1/nodes/${pod?.spec.nodeName}/status`, notReady);
    await pass();
    expect(JSON.stringify(await call('GET', node))).not.toContain('konverge/evicted');
  });
});
