/* evidence
needs: no lab
covers: [kube/drain]
proves:
  Drains, compared with kubectl drain: API server
*/

import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { drainedNode } from '../../kube/drain/drain.ts';
import { inNewRun } from '../../lib/core/run.ts';
import { type ApiServer, startApiServer } from '../support/api-server.ts';
import { withAdminConf } from '../support/drain-cluster.ts';
import { createDrainNode, type PodState, type PodTraits, podTraits } from '../support/drain-node.ts';
import { addressOf } from '../support/node-api.ts';
import { converge } from '../support/resource-harness.ts';

// Each case builds the same Node twice, and drains one with the real kubectl and one with konverge.

vi.setConfig({ testTimeout: 600_000, hookTimeout: 600_000, maxConcurrency: 6 });

const seconds = 20;

let server: ApiServer;
beforeAll(async () => {
  server = await startApiServer({ labEtcd: true });
});
afterAll(() => server.stop());

interface Difference {
  /** The start of its row in the manual. */
  readonly title: string;
  /** konverge alone stops, kubectl alone stops, or both succeed and leave the pod in different states. */
  readonly effects: readonly ('stops' | 'continues' | 'leaves')[];
  /** `state` is that after konverge's drain. */
  readonly applies: (pod: PodTraits, state: PodState | undefined) => boolean;
}

const hasLeft = (state: PodState | undefined) => state === 'released' || state === 'gone';

const differences: readonly Difference[] = [
  {
    title: 'A workload has not recovered',
    effects: ['stops'],
    applies: ({ owner, history }, state) =>
      ['ReplicaSet', 'StatefulSet', 'Typha'].includes(owner) && history !== 'none' && state === 'running',
  },
  {
    title: 'A running job',
    effects: ['leaves', 'continues'],
    applies: ({ owner }, state) => owner.includes('short') && hasLeft(state),
  },
  {
    title: 'A finished pod',
    effects: ['leaves'],
    applies: ({ phase }, state) => ['Succeeded', 'Failed'].includes(phase) && state === 'released',
  },
  {
    title: 'Only a finalizer',
    effects: ['continues'],
    applies: ({ finalizer }, state) => finalizer !== 'none' && state === 'released',
  },
  {
    title: 'A terminating pod without a controller',
    effects: ['continues'],
    applies: ({ owner, phase }, state) => owner === 'none' && phase === 'terminating' && hasLeft(state),
  },
  {
    title: 'An eviction fails',
    effects: ['continues'],
    applies: ({ budget }, state) => budget === 'two' && hasLeft(state),
  },
  {
    title: "The eviction of Calico's Typha",
    effects: ['continues', 'leaves'],
    applies: ({ owner, budget }, state) =>
      owner === 'Typha' && !['none', 'open'].includes(budget) && state === 'running',
  },
  {
    title: 'The pod of a deleted DaemonSet',
    effects: ['continues', 'leaves'],
    applies: ({ owner }) => owner === 'deleted DaemonSet',
  },
];

const ordinary = {
  owner: 'ReplicaSet',
  phase: 'Ready',
  budget: 'none',
  volume: 'none',
  finalizer: 'none',
  history: 'none',
};
const history = 'lost a replica in an earlier drain';
const volume = 'claim that stays mounted';

const listed: readonly (readonly Partial<PodTraits>[])[] = [
  ...Object.entries(podTraits).flatMap(([trait, values]) => values.slice(1).map((value) => [{ [trait]: value }])),
  [{ owner: 'Job' }, { owner: 'operator', budget: 'opens after the Jobs' }],
  [{ phase: 'unmounting', volume }],
  [{ owner: 'short Job', volume }],
  [{ owner: 'short Job', volume: 'claim', budget: 'two' }],
  [{ owner: 'operator', history }],
  [{ owner: 'claim', history }],
  [{ owner: 'none', phase: 'terminating' }],
  [{ owner: 'Typha', budget: 'closed' }],
];

/** With equal weights, almost every drain would fail. */
const mostlyFirst = (values: readonly string[], weight: number) =>
  fc.oneof(
    { arbitrary: fc.constantFrom(...values.slice(0, 1)), weight },
    { arbitrary: fc.constantFrom(...values), weight: 1 },
  );
const randomPod = fc.record({
  owner: fc.constantFrom(...podTraits.owner),
  phase: mostlyFirst(podTraits.phase, 1),
  budget: mostlyFirst(podTraits.budget, 1),
  volume: mostlyFirst(podTraits.volume, 1),
  finalizer: mostlyFirst(podTraits.finalizer, 3),
  history: mostlyFirst(podTraits.history, 3),
});
const randomNode = fc.record({ pods: fc.array(randomPod, { minLength: 2, maxLength: 4 }), force: fc.boolean() });

const describePod = (pod: PodTraits) =>
  Object.entries(pod)
    .filter(([trait, value]) => trait === 'owner' || !['none', 'Ready'].includes(value))
    .map((entry) => entry.join('='))
    .join(' ');

const cases = [
  ...listed.map((pods) => ({ pods: pods.map((pod) => ({ ...ordinary, ...pod })), force: false })),
  ...(await fc.sample(randomNode, { seed: 1, numRuns: 40, unbiased: true })),
].map(
  ({ pods, force }, i) =>
    [i, `${pods.map(describePod).join('; ')}${force ? '; forced' : ''}`, [ordinary, ...pods], force] as const,
);

const drainWithKonverge = (node: string, deleteUnmanagedPods = false) =>
  inNewRun(() => {
    const options = { why: 'test', seconds, workloadSeconds: 1, deleteUnmanagedPods };
    return converge('dash', drainedNode(node, addressOf(server), options), withAdminConf(server));
  });

/** Returns the drain's error, and the states of the pods at its end. */
async function observeDrain(name: string, pods: readonly PodTraits[], drain: (node: string) => Promise<unknown>) {
  const node = await createDrainNode(server, name, pods);
  const result = drain(name).then(() => '', String);
  while ((await Promise.race([result, sleep(500)])) === undefined) await node.step();
  return { error: await result, states: await node.readStates() };
}

const mayBlockKubectl = (pod: PodTraits) =>
  /^(?:none|deleted)/.test(pod.owner) ||
  ['closed', 'two'].includes(pod.budget) ||
  (pod.owner === 'Job' && pod.budget === 'opens after the Jobs') ||
  pod.volume === volume ||
  pod.finalizer !== 'none';

const seen = new Set<string>();

test.concurrent.each(cases)('node %i: %s', async (i, _, pods, force) => {
  // Without an obstacle, kubectl has no time limit: a timeout on a busy machine would excuse a failure of konverge.
  const timeout = pods.some(mayBlockKubectl) ? seconds : 0;
  const flags = ['--ignore-daemonsets', '--delete-emptydir-data', `--force=${force}`, `--timeout=${timeout}s`];
  const [kubectl, konverge] = await Promise.all([
    observeDrain(`kubectl-${i}`, pods, (node) => server.kubectl(['drain', node, ...flags])),
    observeDrain(`konverge-${i}`, pods, (node) => drainWithKonverge(node, force)),
  ]);
  // kubectl's warnings name pods too.
  const kubectlError = /^error: unable to drain .*/m.exec(kubectl.error)?.[0] ?? kubectl.error;
  for (const error of [kubectlError, konverge.error]) expect(error).toMatch(/^$|pod-\d/);

  function findEffect(n: number) {
    const [ours, theirs] = [konverge.states[n], kubectl.states[n]];
    if (kubectlError.includes(`pod-${n}`))
      return konverge.error === '' || (theirs === 'running' && hasLeft(ours)) ? 'continues' : undefined;
    if (kubectlError !== '') return undefined;
    if (konverge.error !== '') return konverge.error.includes(`pod-${n}`) ? 'stops' : undefined;
    // Neither drain waits for these, so their state depends on the moment.
    if (/^(?:static|DaemonSet)/.test(pods[n]?.owner ?? '') && /terminating|unmounting/.test(pods[n]?.phase ?? ''))
      return undefined;
    return ours === theirs ? undefined : 'leaves';
  }
  const unlisted = pods.flatMap((pod, n) => {
    const effect = findEffect(n);
    if (effect === undefined) return [];
    const known = differences.filter(
      ({ effects, applies }) => effects.includes(effect) && applies(pod, konverge.states[n]),
    );
    for (const { title } of known) seen.add(title);
    return known.length > 0 ? [] : [`konverge ${effect}: pod-${n} is ${konverge.states[n]}`];
  });
  const results = JSON.stringify({ kubectl: { ...kubectl, error: kubectlError }, konverge });
  expect(unlisted.map((difference) => `${difference}, in ${results}`)).toEqual([]);
});

test('each listed difference has occurred, and is in the manual', () => {
  const manual = readFileSync(new URL('../../docs/operations/draining.md', import.meta.url), 'utf8');
  const titles = differences.map(({ title }) => title);
  expect(seen).toEqual(new Set(titles));
  expect(titles.filter((title) => !manual.includes(`\n| ${title}`))).toEqual([]);
});

// The harness limits the output of a command to 16 MiB, and these lists have 20 MB.
test.each([
  ['the replicas of many small workloads', 'many', 'ReplicaSet', 10, 'Pending'],
  ['the namespace of a custom controller', 'custom', 'operator', 1, 'Pending'],
  ['the finished pods of the Node', 'finished', 'ReplicaSet', 1, 'Failed'],
])('a drain succeeds if one command cannot print %s', async (_, name, owner, workloads, phase) => {
  const collection = `/api/v1/namespaces/${name}/pods`;
  async function addPod(i: number) {
    const metadata = {
      name: `other-${i}`,
      labels: { app: `pod-${i % workloads}` },
      annotations: { a: 'a'.repeat(200_000) },
    };
    const spec = { nodeName: phase === 'Failed' ? name : 'other', containers: [{ name: 'a', image: 'a' }] };
    await server.call('POST', collection, { metadata, spec });
    if (phase === 'Failed') await server.call('PATCH', `${collection}/other-${i}/status`, { status: { phase } });
  }
  const pods = Array.from({ length: workloads }, () => ({ ...ordinary, owner }));
  const result = await observeDrain(name, pods, async (node) => {
    for (const i of pods.keys())
      await server.call('PATCH', `/apis/apps/v1/namespaces/${name}/replicasets/pod-${i}`, {
        spec: { replicas: 1200 / workloads },
      });
    for (let i = 0; i < 100; i += 20) await Promise.all(Array.from({ length: 20 }, (_pod, n) => addPod(i + n)));
    await drainWithKonverge(node);
  });
  expect(result).toEqual({ error: '', states: pods.map(() => 'gone') });
});
