import { mkdirSync, mkdtempSync, readdirSync, rmSync, utimesSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { pruneClusters } from '../lab/cluster-cache.ts';
import { podsStillStarting } from '../lab/start-cluster.ts';

test.each([
  ['the three newest stay', { a: 4, b: 1, c: 3, d: 2 }, ['b', 'c', 'd']],
  ['one that is older than a day goes', { a: 23, b: 25 }, ['a']],
  ['an interrupted copy goes, and takes no place', { 'a.part': 0, b: 1, c: 2, d: 3 }, ['b', 'c', 'd']],
])('saved clusters: %s', (_, hoursOld, kept) => {
  const folder = mkdtempSync(join(tmpdir(), 'konverge-test-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, hours] of Object.entries(hoursOld)) {
    const savedAt = new Date(Date.now() - hours * 3_600_000);
    mkdirSync(join(folder, name, 'mn01'), { recursive: true });
    utimesSync(join(folder, name), savedAt, savedAt);
  }
  pruneClusters(folder);
  expect(readdirSync(folder)).toEqual(kept);
});

test('a loaded cluster waits for the pods that are not Ready, or still have their saved status', () => {
  const [saved, booted, later] = ['2026-01-01T10:00:00Z', '2026-01-01T12:00:00Z', '2026-01-01T12:00:09Z'];
  const pod = (name: string, ready: string, ...starts: readonly (string | undefined)[]) => ({
    metadata: { name },
    spec: { nodeName: 'mn01' },
    status: {
      phase: 'Running',
      conditions: [{ type: 'Ready', status: ready }],
      containerStatuses: starts.map((startedAt) => ({ state: startedAt ? { running: { startedAt } } : {} })),
    },
  });
  const items = [
    pod('restarted', 'True', later),
    pod('saved', 'True', saved),
    pod('half', 'True', later, undefined),
    pod('not-ready', 'False', later),
    { ...pod('new', 'False'), status: { phase: 'Pending' } },
    { ...pod('finished', 'False'), status: { phase: 'Succeeded' } },
    { ...pod('unscheduled', 'False'), spec: {} },
  ];
  expect(podsStillStarting(JSON.stringify({ items }), Date.parse(booted))).toEqual([
    'saved',
    'half',
    'not-ready',
    'new',
  ]);
});
