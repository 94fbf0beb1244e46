import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { effectiveOwnership } from '../../../../lib/resources/files/effective-ownership.ts';

const node = (fields = {}) =>
  ({ type: 'file', mode: 0o600, uid: '33', gid: '4', owner: 'www-data', group: 'adm', ...fields }) as const;
const of = (fields = {}, declared = {}, prior = {}) =>
  effectiveOwnership({ defaultMode: 0o644, ...declared }, prior, node(fields));

it('never widens a mode that is not named, and leaves its own result alone', async () => {
  const modes = fc.integer({ min: 0, max: 0o7777 });
  const property = fc.property(
    modes,
    fc.constantFrom(0o600, 0o644, 0o755),
    fc.constantFrom('file', 'directory'),
    fc.constantFrom(0o755, 0o1777),
    (mode, defaultMode, type, parentMode) => {
      const fields = { type, parents: [{ mode: parentMode, uid: '0' }] };
      const result = of({ ...fields, mode }, { defaultMode }).mode;
      expect(result & ~mode).toBe(0);
      expect(of({ ...fields, mode: result }, { defaultMode }).mode).toBe(result);
    },
  );
  await fc.assert(property, { seed: 1, numRuns: 500 });
});

it.each([
  ['file', 0o755, 0o644, 0o755],
  ['file', 0o660, 0o644, 0o660],
  ['file', 0o666, 0o644, 0o644],
  ['file', 0o4755, 0o644, 0o755],
  ['file', 0o644, 0o600, 0o600],
  ['directory', 0o2775, 0o755, 0o2775],
  ['directory', 0o1777, 0o755, 0o1777],
  ['directory', 0o777, 0o755, 0o755],
])('a %s with mode %d and the default %d gets %d', (type, mode, defaultMode, expected) => {
  expect(of({ type, mode }, { defaultMode }).mode).toBe(expected);
});

it.each([
  ['a file in /tmp', '33', [[0o1777, '0']], 'root'],
  [
    "a file in another user's directory in /tmp",
    '33',
    [
      [0o755, '33'],
      [0o1777, '0'],
    ],
    'root',
  ],
  [
    "a file in root's directory in /tmp",
    '33',
    [
      [0o755, '0'],
      [0o1777, '0'],
    ],
    '33',
  ],
  ["a person's file in a group's directory", '1001', [[0o2775, '0']], 'root'],
  ["a service's file in /var/log", '33', [[0o775, '0']], '33'],
  [
    "a file in its owner's directory",
    '1001',
    [
      [0o775, '1001'],
      [0o755, '0'],
    ],
    '1001',
  ],
] as const)('the owner of %s', (_, uid, parents, owner) => {
  expect(of({ uid, parents: parents.map(([mode, id]) => ({ mode, uid: id })) }).owner).toBe(owner);
});

it('without root, keeps a group only where it decides who has access', () => {
  const groups = [0o644, 0o640].map((mode) => of({ mode }, {}, { unprivilegedUid: '33' }).group);
  expect(groups).toEqual([undefined, '4']);
});
