import { expect, test, vi } from 'vitest';
import { noteDrift } from '../../../kube/kubeadm/drift.ts';

test.each([
  ['missing', 'is missing'],
  [[], 'differs from the project'],
  [['a', 'b'], 'differs from the project in a, b'],
  ['a b c d e f g'.split(' '), 'differs from the project in a, b, c, d, e and 2 more'],
] as const)('the note for %j names the subject and the var', (differences, problem) => {
  const note = vi.fn<() => void>();
  noteDrift({ note }, '/etc/x', differences);
  expect(note.mock.calls).toEqual([
    [`/etc/x ${problem}; to let site restore it, set kubeadm.repairDrift: true`, { id: 'kubeadm-drift' }],
  ]);
});
