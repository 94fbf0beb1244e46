import assert from 'node:assert/strict';
import { test } from 'node:test';
import { contentOf, host, planOf, titles, world } from 'konverge/testing';
import { journald } from './index.ts';

const limits = '/etc/systemd/journald.conf.d/50-limits.conf';

test('what it wishes for', async () => {
  const plan = await planOf(journald({ maxUse: '500M' }), { family: 'rhel' });
  assert.match(contentOf(plan, limits), /^MaxRetentionSec=30day$/m);
  const inContainer = await planOf(journald({ maxUse: '500M' }), { facts: { container: 'podman' } });
  assert.deepEqual(titles(inContainer), []);
});

test('what it does on a host that has nothing yet', async () => {
  const hosts = [host('web1', '10.0.0.11', 'web')];
  const done = await world({ hosts, answer: () => 'absent\n' }).run(journald({ maxUse: '500M' }), 'web1');
  assert.deepEqual(done.said(), [`web1: file ${limits}`, 'web1: service systemd-journald.service']);
});
