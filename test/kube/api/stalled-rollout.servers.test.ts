import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { rolledPastDownNodes } from '../../../kube/api/stalled-rollout.ts';
import { waitForRollout } from '../../../kube/api/waits.ts';
import { installClusterPrograms, startApiServer } from '../../support/api-server.ts';
import { addressOf, withKubectl } from '../../support/node-api.ts';
import { localWriter, noPriorChanges, runOn } from '../../support/resource-harness.ts';

// A real API server and DaemonSet controller. The test is a stub for the scheduler and the kubelets.

const podList = z.object({
  items: z.array(
    z.object({
      metadata: z.object({ name: z.string(), deletionTimestamp: z.string().optional() }),
      spec: z.object({
        nodeName: z.string().optional(),
        affinity: z.unknown(),
        containers: z.tuple([z.object({ image: z.string() })]),
      }),
      status: z.object({ phase: z.string() }),
    }),
  ),
});

test('a DaemonSet rolls out past a dead Node, one pod at a time', { timeout: 300_000 }, async () => {
  const server = await startApiServer();
  const program = join((await installClusterPrograms()).kubernetes, 'kube-controller-manager');
  const flags = [
    '--kubeconfig',
    server.kubeconfig,
    '--controllers=daemonset',
    '--leader-elect=false',
    '--secure-port=0',
  ];
  const manager = spawn('setpriv', ['--pdeathsig', 'KILL', program, ...flags], { stdio: 'ignore' });
  const end = new AbortController();

  const pods = '/api/v1/namespaces/kube-system/pods';
  const ready = (status: string) => ({ phase: 'Running', conditions: [{ type: 'Ready', status }] });
  const listPods = async () => podList.parse(await server.call('GET', pods)).items;
  const running = new Set(['up1', 'up2', 'dead']);
  let mostTerminating = 0;
  async function syncPods(): Promise<void> {
    const own = (await listPods()).filter(({ spec }) => spec.nodeName === undefined || running.has(spec.nodeName));
    mostTerminating = Math.max(mostTerminating, own.filter(({ metadata }) => metadata.deletionTimestamp).length);
    for (const {
      metadata: { name, deletionTimestamp },
      spec,
      status,
    } of own) {
      const target = { name: /"values":\["(\w+)"/.exec(JSON.stringify(spec.affinity))?.[1] };
      if (spec.nodeName === undefined)
        await server.call('POST', `${pods}/${name}/binding`, { metadata: { name }, target });
      else if (deletionTimestamp !== undefined) await server.call('DELETE', `${pods}/${name}?gracePeriodSeconds=0`);
      else if (status.phase === 'Pending')
        await server.call('PATCH', `${pods}/${name}/status`, { status: ready('True') });
    }
  }
  const kubelets = (async () => {
    while (!end.signal.aborted) await Promise.all([syncPods(), sleep(300)]);
  })();
  onTestFinished(async () => {
    end.abort();
    manager.kill('SIGKILL');
    await Promise.allSettled([kubelets]);
    await server.stop();
  });
  const setNode = (name: string, status: string) =>
    server.call('PATCH', `/api/v1/nodes/${name}/status`, { status: { conditions: [{ type: 'Ready', status }] } });
  const describePods = async () =>
    (await listPods())
      .map(
        ({ metadata, spec, status }) =>
          `${spec.nodeName} ${spec.containers[0].image} ${metadata.deletionTimestamp ? 'Terminating' : status.phase}`,
      )
      .toSorted();
  const expectPods = (...expected: readonly string[]) =>
    expect.poll(describePods, { timeout: 90_000, interval: 300 }).toEqual(expected);

  for (const name of running) {
    await server.call('POST', '/api/v1/nodes', { metadata: { name } });
    await setNode(name, 'True');
  }
  const daemonSets = '/apis/apps/v1/namespaces/kube-system/daemonsets';
  const template = (image: string) => ({
    metadata: { labels: { app: 'proxy' } },
    spec: { containers: [{ name: 'a', image }], tolerations: [{ operator: 'Exists' }] },
  });
  const spec = { selector: { matchLabels: { app: 'proxy' } }, template: template('old') };
  await server.call('POST', daemonSets, { metadata: { name: 'proxy' }, spec });
  await expectPods('dead old Running', 'up1 old Running', 'up2 old Running');

  running.delete('dead');
  await setNode('dead', 'Unknown');
  const stranded = (await listPods()).find((pod) => pod.spec.nodeName === 'dead');
  await server.call('PATCH', `${pods}/${stranded?.metadata.name}/status`, { status: ready('False') });
  await server.call('PATCH', `${daemonSets}/proxy`, { spec: { template: template('new') } });
  await expectPods('dead old Terminating', 'up1 old Running', 'up2 old Running');

  const [api, environment] = [addressOf(server), await withKubectl(server)];
  const { probe } = rolledPastDownNodes({ namespace: 'kube-system', names: ['proxy'], seconds: 60 }, api);
  const listStalled = async () =>
    probe.parse((await runOn('dash', probe.script, environment)).stdout).map(({ node }) => node);
  expect((await listStalled()).toSorted()).toEqual(['up1', 'up2']);
  const rollout = { namespace: 'kube-system', workloads: ['daemonset/proxy'], seconds: 60, fix: '', failedHosts: [] };
  await waitForRollout(rollout, api).apply(localWriter('dash', environment), { satisfied: false }, noPriorChanges);
  expect(await describePods()).toEqual(['dead old Terminating', 'up1 new Running', 'up2 new Running']);
  expect(mostTerminating).toBe(1);
  expect(await listStalled()).toEqual([]);

  running.add('dead');
  await setNode('dead', 'True');
  await expectPods('dead new Running', 'up1 new Running', 'up2 new Running');
});
