// Whether the subjects of accounts exist, by the state of their resources.

import type { Subject } from '../contract.ts';
import type { Existence } from '../subjects/existence.ts';
import { findGroup, type UserState } from './user-plan.ts';

/** Tells whether the user exists, and otherwise whether the group of its name does. */
export function findUser(state: UserState, name: string): Existence {
  if (state.entry !== undefined) return { state: 'present' };
  return findGroup(state, name) === undefined ? { state: 'absent' } : { state: 'absent', hasGroup: true };
}

/** For the subjects of `user`: the account and its memberships. */
export const findUserSubject = (state: UserState, { type, name, details = {} }: Subject): Existence | boolean =>
  type === 'user'
    ? findUser(state, name)
    : findGroup(state, details['group'] ?? '')?.members.includes(details['user'] ?? '') === true;
