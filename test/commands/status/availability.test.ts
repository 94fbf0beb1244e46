import { expect, test } from 'vitest';
import { type SnapshotOverrides, statusWith } from './snapshot.ts';

const worker = { controlPlane: false };

test.each<[string, SnapshotOverrides, readonly string[]]>([
  ['three control-plane nodes', {}, []],
  ['one control-plane node', { nodes: { mn02: worker, mn03: worker } }, ['note api']],
])('%s', async (_, overrides, expected) => {
  const { findings, exitCode } = await statusWith(overrides);
  expect(findings.map(({ severity, area }) => `${severity} ${area}`)).toEqual(expected);
  expect(exitCode).toBe(0);
});

test.each([
  [[false], 1],
  [[false, false, true], 1],
  [[false, false, false], 0],
])('etcd members that are learners or not: %j', async (learners, notes) => {
  const members = learners.map((learner, i) => ({
    id: `${i}`,
    name: `e${i}`,
    peerUrls: [],
    clientUrls: [],
    healthy: true,
    learner,
  }));
  const { findings } = await statusWith({ etcd: { value: { members, statuses: [], alarms: [] } } });
  expect(findings.filter(({ severity, area }) => severity === 'note' && area === 'etcd')).toHaveLength(notes);
});
