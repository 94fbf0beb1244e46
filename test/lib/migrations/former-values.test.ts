import { expect, test } from 'vitest';
import { serializeEvent } from '../../../lib/report/json.ts';
import type { Change } from '../../../lib/resources/contract.ts';
import { matchesLegacyChanges } from '../../../lib/state/plan-wording.ts';

function inJson(kind: string, change: Change): unknown {
  const event = { type: 'resource', host: 'h', role: 'r', id: 'id', status: 'changed', ms: 0, at: 0 } as const;
  return JSON.parse(serializeEvent({ ...event, kind, changes: [change] })).changes[0];
}

// The values are those of c4248c2.
test.each([
  ['service', 'restart to load /etc/a', 'restarted'],
  ['service', 'start (currently failed)', 'active'],
  ['unit', 'reload systemd (unit is not loaded)', 'current'],
  ['pkg', 'install curl', 'installed'],
  ['packageRepo', 'create /etc/yum.repos.d/a.repo', '/etc/yum.repos.d/a.repo'],
  ['kernelModule', 'load overlay', 'loaded'],
  ['manifest', 'create Service a', 'created'],
  ['swapOff', 'mask a.swap', 'masked'],
  ['output', 'run command', 'id'],
])('%s: "%s" has the `to` %s in events, and matches a plan of 0.1.0 with it', (kind, path, to) => {
  expect(inJson(kind, { path })).toEqual({ path, to });
  const resource = (change: Change) => ({ kind, id: 'id', changes: [change] });
  expect(matchesLegacyChanges(resource({ path: 'former wording', to }), resource({ path }))).toBe(true);
  expect(matchesLegacyChanges(resource({ path: 'former wording', to: 'other' }), resource({ path }))).toBe(false);
});

test.each([
  ['absent', { path: 'path', from: 'file' }],
  ['swapOff', { path: 'turn off /swapfile' }],
  ['command', { path: 'table', from: 'present' }],
  ['mine', { path: 'drop the table' }],
])('%s: the removal %j gets no `to`', (kind, change) => {
  expect(inJson(kind, change)).toEqual(change);
});
