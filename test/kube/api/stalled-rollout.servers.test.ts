import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { accessThrough, finishRollouts, rolledPastDownNodes } from '../../../kube/api/stalled-rollout.ts';
import { helmRelease } from '../../../kube/helm/helm-release.ts';
import { networkReadyVars, waitForPlugin } from '../../../kube/network/rollout.ts';
import { addonHost } from '../../support/addon-host.ts';
import { ensureHere, failureOf } from '../../support/helm.ts';
import { addressOf, withKubectl } from '../../support/node-api.ts';
import { localWriter, noPriorChanges, runOn, tempDir } from '../../support/resource-harness.ts';
import { startWorkloadCluster, workload } from '../../support/workload-cluster.ts';

let cluster: Awaited<ReturnType<typeof startWorkloadCluster>>;
beforeAll(async () => {
  cluster = await startWorkloadCluster();
}, 300_000);
beforeEach(() => cluster.setNode('dead', true));
afterAll(() => cluster.stop());

const timeout = 300_000;
const pathOf = (kind: string) => `/apis/apps/v1/namespaces/kube-system/${kind.toLowerCase()}s`;
const create = (kind: string, name: string, spec?: object) =>
  cluster.server.call('POST', pathOf(kind), workload(kind, name, 'old', spec));
const update = (kind: string, name: string) =>
  cluster.server.call('PATCH', `${pathOf(kind)}/${name}`, workload(kind, name, 'new'));
const expectPods = (app: string, ...expected: readonly string[]) =>
  expect.poll(() => cluster.describePods(app), { timeout: 90_000, interval: 200 }).toEqual(expected);
const everywhere = (image: string) => ['dead', 'up1', 'up2'].map((node) => `${node} ${image} Running`);
const counts = '{.status.updatedNumberScheduled} updated, {.status.numberAvailable} available';
const pastDeadNode = ['dead old Terminating', 'up1 new Running', 'up2 new Running'];

async function ensurePlugin(workloads: readonly string[]): Promise<void> {
  const [api, environment] = [addressOf(cluster.server), await withKubectl(cluster.server)];
  for (const resource of waitForPlugin(networkReadyVars.parse({ workloads, timeout: 60 }), api, new Set())) {
    const state = resource.probe.parse((await runOn('dash', resource.probe.script, environment)).stdout);
    if (resource.diff(state).length > 0) await resource.apply(localWriter('dash', environment), state, noPriorChanges);
  }
}

test('the last outdated pod is replaced if the pod of a dead Node counts as updated', { timeout }, async () => {
  // As calico-node: without a grace period, a dead Node gets its new pod at once.
  const object = (image: string) => {
    const daemonSet = workload('DaemonSet', 'router', image);
    Object.assign(daemonSet.spec.template.spec, { terminationGracePeriodSeconds: 0 });
    return daemonSet;
  };
  await cluster.server.call('POST', pathOf('DaemonSet'), object('old'));
  await expectPods('router', ...everywhere('old'));
  await cluster.setNode('dead', false);
  await cluster.server.call('PATCH', `${pathOf('DaemonSet')}/router`, object('new'));
  await expectPods('router', 'dead new Pending', 'up1 old Running', 'up2 old Running');
  // An interrupted run has replaced one pod.
  await cluster.server.kubectl(
    '-n kube-system delete pods -l app=router --field-selector spec.nodeName=up1'.split(' '),
  );
  const readCounts = () =>
    cluster.server.kubectl(['-n', 'kube-system', 'get', 'ds/router', '-o', `jsonpath=${counts}`]);
  await expect.poll(readCounts, { timeout: 90_000, interval: 200 }).toBe('2 updated, 2 available');

  await ensurePlugin(['daemonset/router']);
  expect(await cluster.describePods('router')).toEqual(['dead new Pending', 'up1 new Running', 'up2 new Running']);
});

test('a network plugin rolls out past a dead Node, which catches up when it returns', { timeout }, async () => {
  const deployments = ['controllers', 'operator', 'typha'];
  const rollingUpdate = { maxSurge: '100%', maxUnavailable: 1 };
  await create('DaemonSet', 'agent');
  await create('Deployment', 'controllers', { strategy: { type: 'Recreate' } });
  await create('Deployment', 'operator');
  await create('Deployment', 'typha', { replicas: 3, strategy: { rollingUpdate } });
  for (const app of ['agent', 'typha']) await expectPods(app, ...everywhere('old'));
  for (const app of ['controllers', 'operator']) await expectPods(app, 'dead old Running');

  await cluster.setNode('dead', false);
  await update('DaemonSet', 'agent');
  for (const name of ['controllers', 'typha']) await update('Deployment', name);
  await expectPods('agent', 'dead old Terminating', 'up1 old Running', 'up2 old Running');
  await expectPods('controllers', 'dead old Terminating');

  const [api, environment] = [addressOf(cluster.server), await withKubectl(cluster.server)];
  const { probe } = rolledPastDownNodes({ namespace: 'kube-system', names: ['agent'], seconds: 60 }, api);
  const listStalled = async () =>
    probe.parse((await runOn('dash', probe.script, environment)).stdout).map(({ node }) => node);
  expect((await listStalled()).toSorted()).toEqual(['up1', 'up2']);

  // Somebody else's Deployment with the strategy Recreate may rely on having at most one pod.
  const access = accessThrough(localWriter('dash', cluster.server.environment()), cluster.server.kubeconfig);
  const stateful = { namespace: 'kube-system', workloads: [{ kind: 'Deployment', name: 'controllers' }], seconds: 0 };
  await expect(finishRollouts(access, stateful)).rejects.toThrow(/strategy Recreate.* on dead, which is down/);

  const workloads = ['daemonset/agent', ...deployments.map((name) => `deployment/${name}`)];
  await ensurePlugin(workloads);
  expect(await Promise.all(['agent', ...deployments].map(cluster.describePods))).toEqual([
    pastDeadNode,
    ['dead old Terminating', 'up1 new Running'],
    ['dead old Terminating', 'up1 old Running'],
    ['dead old Terminating', 'none new Pending', 'up1 new Running', 'up2 new Running'],
  ]);
  expect([cluster.mostTerminating.get('agent'), cluster.mostTerminating.get('typha')]).toEqual([1, 1]);
  expect(await listStalled()).toEqual([]);

  await cluster.setNode('dead', true);
  for (const app of ['agent', 'typha']) await expectPods(app, ...everywhere('new'));
});

test('add-ons roll out past a dead Node, and do not wait for its pods', { timeout }, async () => {
  const host = await addonHost(cluster.server);
  const stranded = [workload('Deployment', 'single', 'old'), workload('StatefulSet', 'store', 'old')];
  const project = (image: string) => ({
    addons: {
      waiting: { timeout: 60, objects: [workload('DaemonSet', 'cache', image), ...stranded] },
      other: { timeout: 60, wait: false, objects: [workload('DaemonSet', 'speaker', image)] },
    },
  });
  await host.run(project('old'), 'site');
  await expectPods('speaker', ...everywhere('old'));
  await cluster.setNode('dead', false);
  const { lines } = await host.run(project('new'), 'site');
  expect(lines.flatMap((line) => /^delete the pod (\w+)-/.exec(line)?.[1] ?? [])).toEqual(
    expect.arrayContaining(['cache', 'speaker']),
  );
  expect(await Promise.all(['cache', 'speaker', 'single', 'store'].map(cluster.describePods))).toEqual([
    pastDeadNode,
    pastDeadNode,
    ['dead old Running'],
    ['dead old Running'],
  ]);
});

test('a Helm release rolls out past a dead Node, and is rolled back if its pods fail', { timeout }, async () => {
  const path = await tempDir();
  mkdirSync(join(path, 'templates'));
  writeFileSync(join(path, 'Chart.yaml'), 'apiVersion: v2\nname: node\nversion: 1.0.0\n');
  writeFileSync(join(path, 'templates/a.yaml'), JSON.stringify(workload('DaemonSet', 'node', '{{ .Values.image }}')));
  const { kubeconfig } = cluster.server;
  function deploy(image: string, options: object) {
    const release = helmRelease('node', {
      kubeconfig,
      namespace: 'node',
      chart: { path },
      values: { image },
      ...options,
    });
    return ensureHere({ ...release, explain: () => Promise.resolve([]) }, cluster.server.environment());
  }
  await deploy('old', { wait: false });
  await expectPods('node', ...everywhere('old'));
  await cluster.setNode('dead', false);
  await deploy('new', { timeout: 60 });
  expect(await cluster.describePods('node')).toEqual(pastDeadNode);

  const { message } = await failureOf(deploy('broken', { timeout: 2 }));
  expect(message).toMatch(/rolled back to revision 2: .*the new pod of DaemonSet\/node on up\d is not Ready/);
  await expectPods('node', ...pastDeadNode);
});
