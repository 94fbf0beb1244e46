import { expect, test } from 'vitest';
import * as roles from '../../entries/roles.ts';
import { camelCase, roleNames } from '../../scripts/roles.ts';

test('konverge/roles exports each role, and what a copy of a built-in playbook needs', () => {
  expect(Object.keys(roles).toSorted()).toEqual([...roleNames().map(camelCase), 'resolveBackupFile'].toSorted());
});
