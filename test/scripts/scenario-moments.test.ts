import { expect, test } from 'vitest';
import type { ResourceEvent } from '../e2e/site.ts';
import { atChange, drawMoment } from '../faults/scenarios/moments.ts';

const event = (host: string, role: string, status: ResourceEvent['status'], change = {}): ResourceEvent => ({
  type: 'resource',
  host,
  role,
  kind: 'file',
  id: '/a',
  status,
  changes: [{ path: 'content', ...change }],
});

const predicted = [
  event('b', 'sysctl', 'would-change'),
  event('a', 'sysctl', 'would-change'),
  event('a', 'sysctl', 'would-change'),
  event('a', 'chrony', 'would-change'),
  event('a', 'runc', 'ok'),
  event('a', 'images', 'would-change', { dependsOn: 'unit containerd' }),
];

const seeds = Array.from({ length: 8 }, (_, i) =>
  Buffer.from([0, 0, 0, i & 1, 0, 0, 0, (i >> 1) & 1, 0, 0, 0, i >> 2]),
);
const titles = (events: readonly ResourceEvent[]) => seeds.map((seed) => drawMoment(events, seed).title);

test('a seed can draw each certain change, whatever the order of the events', () => {
  expect([...new Set(titles(predicted))].toSorted()).toEqual([
    'change 1 of chrony on a',
    'change 1 of sysctl on a',
    'change 1 of sysctl on b',
    'change 2 of sysctl on a',
  ]);
  expect(titles(predicted.toReversed())).toEqual(titles(predicted));
  expect(() => titles(predicted.slice(4))).toThrow('--check lists no change');
});

test("a run is killed at the moment's change, or at the end of its role", () => {
  const moment = { host: 'a', role: 'sysctl', change: 2, title: 'now' };
  const start = [event('b', 'sysctl', 'changed'), event('a', 'sysctl', 'ok'), event('a', 'sysctl', 'changed')];
  for (const last of [event('a', 'sysctl', 'changed'), { type: 'role-end', host: 'a', role: 'sysctl' }])
    expect([...start, last].map(atChange(moment))).toEqual([undefined, undefined, undefined, 'now']);
});
