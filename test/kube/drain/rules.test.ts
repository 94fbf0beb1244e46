import { expect, test } from 'vitest';
import { mergeAttempts, selectSharedRecords, toBaselines } from '../../../kube/drain/baselines.ts';
import { parseBudgets } from '../../../kube/drain/budgets.ts';
import { isDrainable, type PodSummary, parsePods } from '../../../kube/drain/pods.ts';
import type { DrainRecord } from '../../../kube/drain/records.ts';
import type { Replicas } from '../../../kube/drain/replicas.ts';
import { type DrainRules, decideDrain, type Observation, type Timers } from '../../../kube/drain/rules.ts';
import { podObject } from '../../support/drain-outputs.ts';

const db = { apiVersion: 'apps/v1', kind: 'StatefulSet', namespace: 'shop', name: 'db' };
const custom = { ...db, apiVersion: 'example.com/v1' };

function pod(name: string, fields: Partial<PodSummary> = {}): PodSummary {
  const [parsed = expect.unreachable()] = parsePods({ items: [podObject(`shop/${name}`, 'StatefulSet/db')] });
  return { ...parsed, uid: name, node: 'here', isReady: true, ...fields };
}
const [one, two, store] = [pod('one'), pod('two'), pod('store')];
const away = pod('away', { node: 'elsewhere' });
const starting = pod('starting', { node: 'a', isReady: false });
const unschedulable = pod('unschedulable', { node: '', isReady: false, isUnschedulable: true });
const job = pod('job', { canEnd: true });
const bare = pod('bare', { canEnd: true, controller: undefined });
const typha = pod('typha', { toleratesCordon: true, labels: { 'k8s-app': 'calico-typha' } });

/** The Nodes were drained in the order of their names. */
const drained = (node: string, ready = 3, isSpread = true): DrainRecord => ({
  version: 1,
  node,
  at: new Date(node.charCodeAt(0)).toISOString(),
  staysCordoned: false,
  workloads: [{ ...db, ready, evicted: 1, isSpread }],
});
const removed = (node: string, ready = 3) => ({ ...drained(node, ready), staysCordoned: true });
const after = (...records: DrainRecord[]) => ({ baselines: toBaselines(records) });

function has(pods: readonly PodSummary[], fields: Partial<Replicas> = {}) {
  const ready = pods.filter(({ isReady }) => isReady).length;
  return { replicas: [{ workload: db, pods, ready, available: ready, desired: 3, stranded: 0, ...fields }] };
}
const unknown = { workload: custom, desired: Number.POSITIVE_INFINITY };
const short = has([one, away, starting]);
const displaced = has([one, away, unschedulable]);
const gathered = { ...has([one, two]), pods: [one, two] };
const last = { ...has([one, starting]), pods: [one] };
const noWait = { workloadSeconds: 0 };

/** One replica is missing, because Node a is being drained. Another is on this Node. */
const beside = (desired: number, maxUnavailable?: number | string, fields: Partial<Replicas> = {}) => ({
  ...has([one, ...Array.from({ length: desired - 2 }, (_, i) => pod(`${i}`, { node: `n${i}` }))], {
    desired,
    maxUnavailable,
    ...fields,
  }),
  ...after(drained('a', desired)),
  node: 'here',
  draining: new Set(['a']),
  useMaxUnavailable: true,
});

/** A budget for all pods of the namespace. */
function budget(disruptionsAllowed: number, namespace = 'shop') {
  const status = { disruptionsAllowed, expectedPods: 8, desiredHealthy: 4 };
  return {
    budgets: parseBudgets({ items: [{ metadata: { namespace, name: 'all' }, spec: { selector: {} }, status }] }),
  };
}
const twoWorkloads = {
  replicas: [...beside(8, 4).replicas, ...has([two], { workload: { ...db, name: 'web' } }).replicas],
};

/** The time, the expected decision, and what has changed since the previous round. */
type Round = readonly [number, string, Partial<Observation & DrainRules>?];

// biome-ignore format: one case on each line
const table: readonly (readonly [Observation['stage'], string, ...Round[]])[] = [
  ['start', 'a recovered workload', [0, 'continue', has([one, two, away])]],
  ['start', 'no earlier drain', [0, 'continue', { ...short, ...after() }]],
  ['start', 'a missing replica', [0, 'wait: db', short], [899, 'wait: db'], [900, 'stop: db']],
  ['start', 'workloadSeconds 0', [0, 'continue', { ...short, workloadSeconds: 0 }]],
  ['start', 'a failed host', [0, 'stop: db', { ...short, failedHosts: new Set(['a']) }]],
  ['start', 'another Node goes first', [0, 'wait: db', short], [900, 'wait: db', after(drained('a'), drained('b'))], [1800, 'stop: db']],
  ['start', 'a replica on a draining Node', [0, 'wait: db', { ...has([one, two, away]), draining: new Set(['elsewhere']) }]],
  ['start', 'the batch of a label', [0, 'wait: db', { ...short, batchNodes: ['a'] }], [1, 'continue', { draining: new Set(['a']) }]],
  ['start', 'minReadySeconds', [0, 'wait: db', has([one, two, away], { available: 2 })]],
  ['start', 'a lower scale', [0, 'continue', has([one, away], { desired: 2 })]],
  ['start', 'a Node that is down', [0, 'continue', has([one, away, starting], { stranded: 1 })]],
  ['start', 'a removed Node', [0, 'wait: db', { ...short, ...after(removed('a')) }], [1, 'continue', displaced]],
  ['start', 'a removed Node that was not replaced', [0, 'continue', { ...displaced, ...after(removed('a'), drained('b', 2)) }]],
  ['start', 'a removed Node that was replaced', [0, 'wait: db', { ...displaced, ...after(drained('b'), removed('a')) }]],
  ['start', 'a removal after a drain', [0, 'continue', { ...displaced, ...after(removed('b'), drained('a')) }]],
  ['start', 'a removal, then a lower scale', [0, 'wait: db', { ...displaced, ...after(removed('a', 4), drained('b')) }]],
  ['start', 'one of two removed Nodes replaced', [0, 'wait: db', { ...has([one, unschedulable]), ...after(removed('a'), removed('b', 2), drained('c', 2)) }]],
  ['start', 'an operator with fewer pods', [0, 'wait: db', has([one, away], unknown)], [120, 'continue; note db']],
  ['start', 'an operator with an unready pod', [0, 'wait: db', has([one, away, starting], unknown)], [900, 'stop: db']],
  ['start', 'an operator that waits for the uncordon', [0, 'wait: db', { ...has([one, away], unknown), draining: new Set(['a']) }], [500, 'wait: db', { draining: new Set() }], [620, 'continue; note db']],
  ['start', 'an operator that recreates a failing pod', [0, 'wait: db', has([one], unknown)], [9, 'wait: db', has([one, starting], unknown)], [200, 'wait: db', has([one], unknown)]],

  ['start', 'maxUnavailable as a number', [0, 'wait: db', beside(8, 1)], [1, 'continue', beside(8, 2)]],
  ['start', 'maxUnavailable is rounded down', [0, 'wait: db', beside(7, '25%')], [1, 'continue', beside(8, '25%')]],
  ['start', 'maxUnavailable keeps one replica', [0, 'wait: db', beside(2, '100%')], [1, 'continue', beside(3, '100%')]],
  ['start', 'no maxUnavailable', [0, 'wait: db', beside(24)]],
  ['start', 'useMaxUnavailable unset', [0, 'wait: db', { ...beside(8, 2), useMaxUnavailable: undefined }]],
  ['start', 'maxUnavailable and a pod that is about to be evicted', [0, 'wait: db', { ...beside(8, 2), draining: new Set(['a', 'n0']) }]],
  ['start', 'maxUnavailable and minReadySeconds', [0, 'wait: db', beside(8, 2, { available: 6 })]],
  ['start', 'maxUnavailable and a replica that was never Ready', [0, 'wait: db', beside(8, 2, { desired: 9 })]],
  ['start', 'maxUnavailable and a stricter budget', [0, 'wait: db', { ...beside(8, 4), ...budget(0) }], [1, 'continue', budget(1)]],
  ['start', 'maxUnavailable and a budget that another drain is about to use', [0, 'wait: db', { ...beside(8, 4), ...budget(1), draining: new Set(['a', 'n0']) }], [1, 'continue', budget(2)]],
  ['start', 'maxUnavailable and a budget of two workloads', [0, 'wait: db', { ...beside(8, 4), ...twoWorkloads, ...budget(1) }], [1, 'continue', budget(2)]],
  ['start', 'maxUnavailable and the budget of other pods', [0, 'continue', { ...beside(8, 4), ...budget(0, 'other') }]],
  ['start', 'maxUnavailable after the other drains', [0, 'wait: db', { ...beside(8, 2), draining: new Set() }], [900, 'stop: db']],
  ['start', 'maxUnavailable and a failed host', [0, 'stop: db', { ...beside(8, 2), failedHosts: new Set(['a']) }]],
  ['start', 'maxUnavailable and a Node that stays cordoned', [0, 'wait: db', { ...beside(8, 2), ...has([one, away, starting], { maxUnavailable: 2 }), ...after(removed('a')) }]],

  ['evict', 'a pod that leaves', [0, 'wait: one; evict one', { pods: [one] }], [1, 'continue', { pods: [] }]],
  ['evict', 'a pod that stays', [0, 'wait: one; evict one', { pods: [one] }], [601, 'stop: one']],
  ['evict', 'a terminating pod', [0, 'wait: bare', { pods: [{ ...bare, isTerminating: true }] }], [601, 'stop: bare']],
  ['evict', 'a finished pod with a volume', [0, 'wait: job', { pods: [{ ...job, isFinished: true }] }], [601, 'stop: job']],
  ['evict', 'a long Job and its storage', [0, 'wait: job store; evict store', { pods: [job, store] }], [601, 'wait: job store; evict job store'], [1202, 'stop: job store']],
  ['evict', 'a Job that ends late', [0, 'wait: job store; evict store', { pods: [job, store] }], [599, 'wait: store; evict store', { pods: [store] }], [1100, 'wait: store; evict store']],
  ['evict', 'a Job that cannot start', [0, 'wait: job; evict job', { pods: [{ ...job, isFailing: true }] }]],
  ['evict', 'no controller', [0, 'wait: bare job', { pods: [bare, job] }], [601, 'stop: bare']],
  ['evict', 'deleteUnmanagedPods', [0, 'wait: bare', { pods: [bare], deleteUnmanagedPods: true }], [601, 'wait: bare; evict bare']],
  ['evict', 'Typha', [0, 'wait: typha; evict typha', { ...has([typha]), pods: [typha] }], [1, 'continue', { refused: new Set(['typha']) }]],
  ['evict', 'the last replica', [0, 'wait: two db; evict two', gathered], [50, 'wait: db', last], [949, 'wait: db'], [950, 'stop: db']],
  ['evict', 'a Ready replacement', [0, 'wait: db', last], [1, 'wait: one; evict one', has([one, away])]],
  ['evict', 'the last replica, workloadSeconds 0', [0, 'wait: one; evict one', { ...last, workloadSeconds: 0 }]],
  ['evict', 'the last replica and its storage', [0, 'wait: store db; evict store', { ...last, pods: [one, store] }], [700, 'wait: one store; evict one store', has([one, away])]],
  ['evict', 'a refused primary', [0, 'wait: one db; evict one', { ...gathered, refused: new Set(['two']) }]],
  ['evict', 'replicas that were never spread', [0, 'wait: one two; evict one two', { ...gathered, ...after(drained('a', 2, false)) }]],
  ['evict', 'a scale of one', [0, 'wait: one; evict one', { ...has([one], { desired: 1 }), pods: [one] }]],

  ['recover', 'a replica that returns', [0, 'wait: db', short], [899, 'continue', has([one, two, away])]],
  ['recover', 'a built-in kind', [0, 'wait: db', { ...short, ...noWait }], [600, 'stop: db']],
  ['recover', 'a custom kind', [0, 'wait: db', has([starting], unknown)], [899, 'wait: db'], [900, 'stop: db']],
  ['recover', 'a custom kind, workloadSeconds 0', [0, 'wait: db', { ...has([starting], unknown), ...noWait }], [600, 'continue; note db']],
  ['recover', 'a pod that has ended', [0, 'wait: db', has([], unknown)], [120, 'continue; note db']],
];

test.for(table)('%s: %s', ([stage, , ...rounds]) => {
  let input: Observation & DrainRules = {
    stage,
    now: 0,
    replicas: [],
    ...after(drained('a')),
    seconds: 600,
    workloadSeconds: 900,
  };
  let timers: Timers | undefined;
  const list = (prefix: string, items: readonly { name: string }[]) =>
    items.length === 0 ? '' : `${prefix} ${items.map(({ name }) => name).join(' ')}`;
  const decisions = rounds.map(([now, , changes]) => {
    input = { ...input, ...changes, now };
    const { action, pods, evict, ...decision } = decideDrain(input, input, timers);
    timers = decision.timers;
    const reasons = [...pods, ...decision.shortfalls.map(({ workload }) => workload)];
    const noted = decision.accepted.map(({ workload }) => workload);
    return action + list(':', reasons) + list('; evict', evict) + list('; note', noted);
  });
  expect(decisions).toEqual(rounds.map(([, expected]) => expected));
});

test.each([
  ['an interrupted drain', [drained('a')], 3],
  ['an interrupted removal', [removed('a')], 3],
  ['a drain before the removal of another Node', [drained('a'), removed('b')], 2],
])('the count that a new record keeps from %s', (_, records, ready) => {
  expect(mergeAttempts(records[0], drained('a', 1).workloads, toBaselines(records))).toMatchObject([{ ready }]);
});

test.each([
  ['Deployment', 'a', ['b'], undefined],
  ['Deployment', 'c', ['a'], undefined],
  ['Deployment', 'a', [], 8],
  ['Deployment', 'c', [], 8],
  ['StatefulSet', 'a', [], undefined],
  ['StatefulSet', 'c', ['a'], 6],
])(
  'with useMaxUnavailable and a %s, the gate of %s before those of %j waits for %s pods',
  (kind, node, others, ready) => {
    const all = [drained('a', 8), drained('b', 8), drained('c', 6)].map((record) => ({
      ...record,
      workloads: record.workloads.map((entry) => ({ ...entry, kind })),
    }));
    const [own = expect.unreachable()] = all.filter((record) => record.node === node);
    expect(toBaselines(selectSharedRecords(own, all, new Set(others))).get(`${kind} shop/db`)?.ready).toBe(ready);
  },
);

const deleted = (seconds: number) => ({
  deletionTimestamp: '2020-01-01T00:00:00Z',
  deletionGracePeriodSeconds: seconds,
});
const ownedBy = (apiVersion: string, kind: string) => ({
  ownerReferences: [{ apiVersion, kind, name: 'a', controller: true }],
});

test.each([
  ['Succeeded', {}, false],
  ['Succeeded', deleted(30), true],
  ['Failed', deleted(0), false],
  ['Running', deleted(0), true],
  ['Running', { annotations: { 'kubernetes.io/config.mirror': '' } }, false],
  ['Running', ownedBy('v1', 'Node'), true],
  ['Running', ownedBy('apps/v1', 'DaemonSet'), false],
  ['Running', ownedBy('example.com/v1', 'DaemonSet'), true],
])('a %s pod with %j must leave: %s', (phase, metadata, expected) => {
  const object = podObject('shop/a', '', {}, { phase });
  expect(parsePods({ items: [{ ...object, metadata: { ...object.metadata, ...metadata } }] }).some(isDrainable)).toBe(
    expected,
  );
});
