import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { accessThrough, finishRollouts } from '../../../kube/api/stalled-rollout.ts';
import { localWriter } from '../../support/resource-harness.ts';
import { stubCommands } from '../../support/stub-commands.ts';
import { startWorkloadCluster, workload } from '../../support/workload-cluster.ts';

// A real API server and controller manager, with stubs for the kubelets. Each DaemonSet is at work before a Node dies.

vi.setConfig({ testTimeout: 240_000, hookTimeout: 300_000 });

const live = ['up1', 'up2', 'up3'];
const path = '/apis/apps/v1/namespaces/default/daemonsets';
const soon = { timeout: 90_000, interval: 300 };
const onLiveNodes = (name: string) => {
  const { template } = workload('DaemonSet', name, 'old').spec;
  return { template: { ...template, spec: { ...template.spec, nodeSelector: { live: 'yes' } } } };
};
const strategy = (rollingUpdate: object) => ({ updateStrategy: { rollingUpdate } });
const daemonSets = {
  alone: onLiveNodes('alone'),
  elsewhere: onLiveNodes('elsewhere'),
  flaky: {},
  slow: {},
  wide: strategy({ maxUnavailable: '30%' }),
  surge: strategy({ maxSurge: 1, maxUnavailable: 0 }),
  fatal: {},
};

let cluster: Awaited<ReturnType<typeof startWorkloadCluster>>;
const count = async (name: string, image: string) =>
  (await cluster.describePods(name)).filter((pod) => pod.startsWith('up') && pod.endsWith(`${image} Running`)).length;

beforeAll(async () => {
  cluster = await startWorkloadCluster(['dead', ...live]);
  for (const node of live)
    await cluster.server.call('PATCH', `/api/v1/nodes/${node}`, { metadata: { labels: { live: 'yes' } } });
  for (const [name, spec] of Object.entries(daemonSets))
    await cluster.server.call('POST', path, workload('DaemonSet', name, 'old', spec));
  for (const [name, spec] of Object.entries(daemonSets)) {
    const available = `"numberAvailable":${'template' in spec ? 3 : 4}`;
    await vi.waitUntil(
      async () => JSON.stringify(await cluster.server.call('GET', `${path}/${name}`)).includes(available),
      soon,
    );
  }
  await cluster.setNode('dead', false);
});
afterAll(() => cluster.stop());

const update = (name: string, image: string, spec = {}) =>
  cluster.server.call('PATCH', `${path}/${name}`, workload('DaemonSet', name, image, spec));

/** Returns the error, and how many pods konverge has deleted. */
async function finish(name: string, seconds: number, environment = cluster.server.environment()) {
  const writer = localWriter('dash', environment);
  const run = vi.spyOn(writer, 'run');
  const access = accessThrough(writer, cluster.server.kubeconfig);
  const rollouts = { namespace: 'default', workloads: [{ kind: 'DaemonSet', name }], seconds };
  const error = await finishRollouts(access, rollouts).catch(String);
  const deletions = run.mock.calls.filter(([script]) => script.text.includes('delete pod')).length;
  return { error, deletions };
}

/** Runs konverge until it stops for this reason. On a busy machine, its short limit can also end it earlier. */
const expectStop = (name: string, reason: RegExp) =>
  expect
    .poll(async () => (await finish(name, 2)).error ?? 'finished', soon)
    .toMatch(new RegExp(`finished|${reason.source}`));

test('a bad DaemonSet reaches no more live nodes past a dead Node than with the controller alone', async () => {
  await update('alone', 'flaky');
  await update('flaky', 'flaky');
  await expect.poll(() => count('alone', 'flaky'), soon).toBe(2);
  // In place of a timeout, the run is interrupted at its second listing of all pods after the first one has failed.
  const writer = localWriter('dash', cluster.server.environment());
  let listings = 0;
  const run: typeof writer.run = async (script, options) => {
    if (script.text.includes('controllerrevisions') && (await count('flaky', 'flaky')) >= 2) listings += 1;
    if (listings === 2) throw new Error('interrupted');
    return writer.run(script, options);
  };
  const rollouts = { namespace: 'default', workloads: [{ kind: 'DaemonSet', name: 'flaky' }], seconds: 90 };
  await expect(finishRollouts(accessThrough({ ...writer, run }, cluster.server.kubeconfig), rollouts)).rejects.toThrow(
    'interrupted',
  );
  const again = await finish('flaky', 0);
  expect([await count('alone', 'old'), await count('flaky', 'old')]).toEqual([1, 1]);
  expect(again).toMatchObject({ error: expect.stringContaining('which is not Ready'), deletions: 0 });
});

test('a new pod counts only after minReadySeconds', async () => {
  await update('slow', 'recent', { minReadySeconds: 3600 });
  await expectStop('slow', /not yet Ready for minReadySeconds/);
  expect(await count('slow', 'old')).toBe(2);
});

test.each(['elsewhere', 'wide', 'surge'])(
  'the rollout of %s, which the dead Node does not stop, is left to the controller',
  async (name) => {
    await update(name, 'recent', { minReadySeconds: 3600 });
    await expect.poll(() => count(name, 'recent'), soon).toBeGreaterThan(0);
    expect(await finish(name, 0)).toMatchObject({ error: expect.stringContaining('timed out'), deletions: 0 });
    await update(name, 'recent', { minReadySeconds: 0 });
    expect(await finish(name, 60)).toMatchObject({ error: undefined, deletions: 0 });
    expect(await count(name, 'recent')).toBe(3);
  },
);

test('a listing that fails halfway is not a finished rollout', async () => {
  const kubectl =
    "echo 'Node|a|Unknown'; echo 'DaemonSet|a|RollingUpdate|2|2|2|1'; echo 'pods is forbidden' >&2; exit 1";
  const { error } = await finish('a', 0, { path: [await stubCommands({ kubectl })] });
  expect(error).toContain('DaemonSet default/a cannot be read: pods is forbidden');
});

// This test comes last, because it leaves a second Node down.
test('a DaemonSet that takes its Node down reaches no further Node, also in a second run', async () => {
  await update('fatal', 'fatal');
  await expectStop('fatal', /which is down, perhaps because of it/);
  expect(await count('fatal', 'old')).toBe(2);
});
