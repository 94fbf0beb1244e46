import { expect, test } from 'vitest';
import { formatUsage, hasNoSpaceAlarm, needsDefrag } from '../../../roles/etcd-defrag/resources.ts';

const MiB = 2 ** 20;

test.each([
  ['a new database', 0.02, 0.01, false],
  ['a small database that is mostly free', 90, 20, false],
  ['a large database that is more than half free', 2000, 900, true],
  ['a large database that is less than half free', 2000, 1100, false],
  ['a database with 130 of 150 MiB free', 150, 20, true],
])('needsDefrag for %s', (_, size, inUse, expected) => {
  expect(needsDefrag({ size: size * MiB, inUse: inUse * MiB })).toBe(expected);
});

test.each([
  [['NOSPACE on 8211f1d0f64f3269'], true],
  [['CORRUPT on 8211f1d0f64f3269'], false],
  [[], false],
])('hasNoSpaceAlarm(%j) is %s', (alarms, full) => expect(hasNoSpaceAlarm({ alarms })).toBe(full));

test.each([
  [2150, 400, '2.1 GiB (400 MiB in use)'],
  [64, 0.1, '64 MiB (1 MiB in use)'],
])('formats a database of %d MiB', (size, inUse, text) =>
  expect(formatUsage({ size: size * MiB, inUse: inUse * MiB })).toBe(text),
);
