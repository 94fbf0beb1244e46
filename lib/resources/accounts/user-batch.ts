// Decides whether the commands of a user can share a round trip with those of its neighbors.

import { type Script, sh } from '../../script/sh.ts';
import { allOf, type BatchedWrite, withBatchedWrite } from '../batched-write.ts';
import type { AnyResource, Resource } from '../contract.ts';
import { findingsOf } from '../findings.ts';
import { hasEntry, hasGroupCount, hasGroups, hasShadow } from './as-probed.ts';
import { closedHomeOf, printClosedHome } from './former-user.ts';
import { listGroupKeys, planUser, predictHome, readsShadow, type UserOptions, type UserState } from './user-plan.ts';
import { printHome } from './user-probe.ts';

/** What is known of a user before the host has chosen the ids. */
export interface NewUser {
  readonly home: string;
  /** The name or id of the primary group. */
  readonly group: string;
}

const newUsers = new WeakMap<AnyResource, NewUser>();

/** Predicts the user that one of the writes creates. A host with other defaults for useradd(8) may decide otherwise. */
export const predictUser = (name: string, writes: readonly AnyResource[]): NewUser | undefined =>
  writes.filter(({ id }) => id === name).flatMap((write) => newUsers.get(write) ?? [])[0];

export function withBatchedUser<R extends Resource<UserState>>(resource: R, name: string, options: UserOptions): R {
  newUsers.set(resource, { home: predictHome(name, options), group: String(options.group ?? name) });
  return withBatchedWrite<UserState, R>(resource, {
    describe: (state, _prior, earlier) => describeWrite(name, options, state, earlier),
  });
}

function describeWrite(
  name: string,
  options: UserOptions,
  state: UserState,
  earlier: readonly AnyResource[],
): BatchedWrite<UserState> | undefined {
  const groups = [...new Set([name, ...listGroupKeys(name, options)])];
  // Only the host knows the id of a new group.
  if (earlier.some(({ kind, id }) => kind === 'group' && groups.includes(id))) return undefined;
  if (closedHomeOf(findingsOf(state)) !== undefined) return undefined;

  const checks: readonly Script[] = [
    hasEntry(name, state.entry),
    ...(state.entry === undefined ? [] : [sh`[ "$(${printHome})" = ${state.hasHome ? 'home' : ''} ]`]),
    ...(state.entry !== undefined && readsShadow(options) ? [hasShadow(name, state)] : []),
    hasGroups(name, groups, state),
    ...(options.exactGroups === true ? [hasGroupCount(name, state)] : []),
    sh`[ -z "$(${printClosedHome(name, options.home)})" ]`,
  ];
  return { isAsProbed: allOf(...checks), isAlone: state.login.user === name || mayUndoOthers(name, options, state) };
}

/** New ids and a new home change the files of the user, which an earlier write may have made. */
function mayUndoOthers(name: string, options: UserOptions, state: UserState): boolean {
  const { changes, leaves } = planUser(name, state, options);
  return leaves.length > 0 || changes.some(({ path }) => ['uid', 'group', 'home'].includes(path));
}
