import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { observationProbe } from '../../../cluster/features/observation.ts';
import { clusterVars } from '../../../cluster/vars.ts';
import { markedAs } from '../../../commands/adopt/convert/steps.ts';
import { findChange } from '../../../commands/change-nodes/plan.ts';
import { checkTurn, progressProbe, recordedStep } from '../../../commands/rotate-ca/progress.ts';
import type { Probe } from '../../../lib/index.ts';
import { converge, runOn } from '../../support/resource-harness.ts';
import { sandbox } from '../../support/sandbox.ts';
import { fixture } from './fixtures.ts';

/** A host on which a command of 2bd74bb0 was interrupted. The path is part of the format, so it is not imported. */
async function hostWith(path: string, marker: string) {
  const box = await sandbox();
  await box.put(path, readFileSync(fixture(`2bd74bb0/${marker}`), 'utf8'));
  const read = async <State>(probe: Probe<State>) =>
    probe.parse((await runOn('dash', probe.script, box.environment)).stdout);
  return { environment: box.environment, read, observation: await read(observationProbe('/var/lib/etcd')) };
}

test.each([
  ['pending', 1],
  ['converting', 0],
])('an adoption that 2bd74bb0 left %s continues from there', async (stage, changes) => {
  const { environment, observation } = await hostWith('/etc/kubernetes/konverge/adopt.unfinished', `adopt-${stage}`);
  expect(observation.unfinished).toEqual(['adopt']);
  expect(await converge('dash', markedAs('pending'), environment)).toEqual([]);
  expect(await converge('dash', markedAs('converting'), environment)).toHaveLength(changes);
});

test('a rotation of 2bd74bb0 continues after its last finished step', async () => {
  const { environment, read, observation } = await hostWith(
    '/etc/kubernetes/konverge/rotate-ca.unfinished',
    'rotate-ca',
  );
  expect(observation.unfinished).toEqual(['rotate-ca']);
  const nodes = new Map([['cp1', await read(progressProbe)]]);
  for (const step of ['prepare', 'trust', 'reissue', 'kubelets', 'pods', 'serve'] as const)
    expect(await converge('dash', recordedStep(step), environment)).toEqual([]);
  expect(checkTurn('drop', nodes)).toBeUndefined();
  expect(checkTurn('clean', nodes)?.message).toContain('the step drop has not finished');
});

test.each([
  { kind: 'drained' },
  { kind: 'address', from: '192.0.2.21', to: '192.0.2.31' },
  { kind: 'leave', from: 'worker' },
  { kind: 'join', from: 'control-plane' },
])('the change `$kind` of a node that 2bd74bb0 recorded is found', async (change) => {
  const { observation } = await hostWith('/var/lib/konverge/change-nodes.unfinished', `change-nodes-${change.kind}`);
  const vars = clusterVars.parse({ versions: { kubernetes: '1.34.3' } });
  expect(findChange({ name: 'worker1', address: '192.0.2.31', groups: ['workers'], vars }, observation)).toEqual(
    change,
  );
});
