import { expect, test } from 'vitest';
import { formatUsage, hasNoSpaceAlarm, needsDefrag } from '../../roles/etcd-defrag/resources.ts';

const MiB = 2 ** 20;

test.each([
  ['a new file', 0.02, 0.01, false],
  ['half of a small one', 90, 20, false],
  ['half of a large one', 2000, 900, true],
  ['less than half of a large one', 2000, 1100, false],
  ['a file of 150 MiB', 150, 20, true],
])('what is free in %s', (_, size, inUse, much) => {
  expect(needsDefrag({ size: size * MiB, inUse: inUse * MiB })).toBe(much);
});

test.each([
  [['NOSPACE on 8211f1d0f64f3269'], true],
  [['CORRUPT on 8211f1d0f64f3269'], false],
  [[], false],
])('%j', (alarms, full) => expect(hasNoSpaceAlarm({ alarms })).toBe(full));

test.each([
  [2150, 400, '2.1 GiB, of which 400 MiB are data'],
  [64, 0.1, '64 MiB, of which 1 MiB are data'],
])('%d MiB', (size, inUse, words) => expect(formatUsage({ size: size * MiB, inUse: inUse * MiB })).toBe(words));
