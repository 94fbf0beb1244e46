import { expect, test } from 'vitest';
import { type AnyResource, service, symlink } from '../../../lib/index.ts';
import type { ServiceOptions } from '../../../lib/resources/services/service.ts';
import { createChangeHistory } from '../../../lib/state/rollback.ts';
import { sessionOn } from '../../support/resource-harness.ts';

const [next, previous] = [symlink('/nonexistent/current', 'v2'), symlink('/nonexistent/current', 'v1')];
const other = symlink('/nonexistent/other', 'x');

/** `output` stands for that of the resource's probe. */
const pending = (resource: AnyResource, output: string) => ({
  resource,
  state: resource.probe.parse(Buffer.from(output)),
  prior: { changed: ({ kind }: AnyResource) => kind === 'symlink' },
  session: sessionOn('dash'),
});
const unit = (active: string): string => `LoadState=loaded\nUnitFileState=disabled\nActiveState=${active}\n`;

test.each<[string, ServiceOptions, string, boolean]>([
  ['restarts', { restartOn: [previous] }, 'active', true],
  ['starts again after a crash', { running: true, restartOn: [previous] }, 'failed', true],
  ['is also enabled', { enabled: true, restartOn: [previous] }, 'active', false],
  ['is stopped', { running: false, restartOn: [previous] }, 'active', false],
  ['restarts for something else', { restartOn: [other] }, 'active', false],
])('a service that %s after a rollback', async (_, options, active, isAllowed) => {
  const history = createChangeHistory();
  await history.record(pending(other, 'absent\n'), false);
  await history.record(pending(next, 'symlink\nv1\n'), false);
  await history.record(pending(service('shop', { running: true, restartOn: [next] }), unit('active')), false);
  await history.record(pending(previous, 'symlink\nv2\n'), true);
  expect(history.isRollback(pending(service('shop', options), unit(active)))).toBe(isAllowed);
});

test('a service that the run has started may be stopped again', async () => {
  const history = createChangeHistory();
  await history.record(pending(service('shop', { running: true }), unit('inactive')), false);
  expect(history.isRollback(pending(service('shop', { running: false }), unit('active')))).toBe(true);
});
