import { fromAnsible, groupVars } from 'konverge';
import { motdVars } from './roles/motd/index.ts';

export const inventory = fromAnsible('inventory', {
  repository: import.meta.dirname,
  groups: { db: 'db', web: 'web' },
  // Only the vars of ported roles need a schema.
  vars: groupVars('group_vars', { all: motdVars }),
});
