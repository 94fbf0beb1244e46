// Decides whether the write of a file of keys can share a round trip with those of its neighbors.

import { hash } from 'node:crypto';
import { type Script, sh } from '../../script/sh.ts';
import { allOf, type BatchedWrite } from '../batched-write.ts';
import type { AnyResource } from '../contract.ts';
import { hasState } from '../files/as-probed.ts';
import { hasOwnership } from '../files/ownership.ts';
import { parentDir } from '../files/paths.ts';
import { hasEntry } from './as-probed.ts';
import { readEntry } from './entries.ts';
import { findKeysInHome, type KeysState } from './keys-probe.ts';
import { type NewUser, predictUser } from './user-batch.ts';

export function describeKeysWrite(
  user: string,
  path: string | undefined,
  state: KeysState,
  earlier: readonly AnyResource[],
): BatchedWrite<KeysState> | undefined {
  if (path !== undefined) return { isAsProbed: hasFile(path, state) };

  const newUser = state.entry === undefined ? predictUser(user, earlier) : undefined;
  const before = newUser === undefined ? state : { ...state, newUser, hasHome: true };
  const target = findKeysInHome(user, before);
  if (target === undefined) return undefined;

  const { home, directory, file } = target;
  return {
    before,
    isAsProbed: allOf(
      newUser === undefined ? hasEntry(user, state.entry) : isAsPredicted(user, newUser),
      sh`[ -d ${home} ]`,
      hasFile(file.path, state),
    ),
    isConverged: allOf(hasOwnership(directory.path, directory.ownership), hasOwnership(file.path, file.ownership)),
  };
}

function hasFile(path: string, { directory, file }: KeysState): Script {
  const withSum = file.content === undefined ? file : { ...file, sha256: hash('sha256', file.content) };
  return allOf(hasState(parentDir(path), directory), hasState(path, withSum));
}

const isAsPredicted = (user: string, { home, group }: NewUser): Script => sh`${readEntry(user)}
entry=\${entry%:*}
[ "\${entry##*:}" = ${home} ] && [ "$(id ${/^\d+$/.test(group) ? '-g' : '-gn'} -- ${user})" = ${group} ]`;
