import { expect, test } from 'vitest';
import { decideDrift } from '../../../kube/drift/decision.ts';
import { describeDrift } from '../../../kube/kubeadm/drift.ts';

test.each([
  ['missing', ['/etc/x is missing']],
  [[], []],
  [['a', 'b'], ['/etc/x differs from the project in a, b']],
  ['a b c d e f g'.split(' '), ['/etc/x differs from the project in a, b, c, d, e and 2 more']],
] as const)('the problems for %j name the subject', (differences, problems) => {
  expect(describeDrift('/etc/x', differences)).toEqual(problems);
});

test.each([
  [{}, 'repair refuse keep'],
  [{ wasClean: true }, 'repair repair repair'],
  [{ acceptsEdits: true, wasClean: true }, 'repair keep keep'],
  [{ repairDrift: true, acceptsEdits: true }, 'repair repair repair'],
  [{ repairDrift: false, wasClean: true }, 'refuse keep keep'],
])('with %j, damage, an edit and a remnant get: %s', (given, expected) => {
  const policy = { repairDrift: undefined, acceptsEdits: false, wasClean: false, ...given };
  const decisions = (['damage', 'edit', 'remnant'] as const).map((kind) => decideDrift(kind, policy));
  expect(decisions.join(' ')).toBe(expected);
});
