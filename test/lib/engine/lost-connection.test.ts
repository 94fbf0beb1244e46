import { expect, test } from 'vitest';
import * as resources from '../../support/all-resources.ts';
import { cases } from './lost-connection-cases.ts';

/** Probes, and a shell function. They have no apply. */
const others = 'disks fileContent find groupInfo mounts packageVersion removal secretFileContent stat userInfo';

/** Their only change is that of `timer`. */
const timers = ['mysqlDump', 'postgresDump'];

test('test/faults/lost-connection has a case for every resource', () => {
  const uncovered = Object.keys(resources).filter((name) => !(name in cases) && !timers.includes(name));
  expect(uncovered.toSorted().join(' ')).toBe(others);
});
