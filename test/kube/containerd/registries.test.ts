import { expect, test } from 'vitest';
import { planRole } from '../../../entries/testing.ts';
import { checkMirrorPaths } from '../../../kube/containerd/registries.ts';
import { containerd } from '../../../roles/containerd/index.ts';
import { appendVars } from '../../cluster/checks/invalid-case.ts';
import { loadFixture } from '../../support/inventory.ts';

test.each([
  ['', [false]],
  ['/repository/hub', [false]],
  ['/v2hub', [false]],
  ['/v2', [false, true]],
  ['/hub/v2/', [false, true]],
  ['/v2/hub', [true]],
])('the mirror path "%s" suits overridePath %j', (path, expected) => {
  const suits = (overridePath: boolean): boolean =>
    checkMirrorPaths({ mirrors: [`https://m.test${path}`], overridePath, skipVerify: false }).length === 0;
  expect([false, true].filter(suits)).toEqual(expected);
});

test('a cluster and a single role get a note without the password', async () => {
  const registries = { 'docker.io': { mirrors: ['https://robot:hunter2@m.test/v2/hub'] } };
  const { notes } = await loadFixture(appendVars(`containerd: ${JSON.stringify({ registries })}\n`));
  const plan = await planRole(containerd({ registries }));
  for (const found of [notes, plan.notes])
    expect(JSON.stringify(found)).toMatch(/the mirror https:\/\/m.test\/v2\/hub already.*overridePath: true/);
});
