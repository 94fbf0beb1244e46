import { expect, test } from 'vitest';
import { readPrograms } from '../../scripts/name-tables/release.ts';
import { installClusterPrograms } from '../support/api-server.ts';

const listChanges = async (minor: number) =>
  Object.values(readPrograms((await installClusterPrograms()).kubernetes, minor)).flatMap((names) => [...names.keys()]);

test('the flags and admission plugins of 1.34 are those of its programs', async () => {
  expect(await listChanges(34)).toEqual([]);
});

test('those programs differ from the tables for 1.33', async () => {
  expect(await listChanges(33)).toEqual(
    expect.arrayContaining(['coordinated-leadership-lease-duration', 'register-schedulable']),
  );
});
