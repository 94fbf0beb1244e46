// The engine checks the attributes that a resource names against ignored-files.ts. The others depend on the host.

import type { KonvergeError } from '../../core/errors.ts';
import { refuseFault } from '../../core/faults.ts';
import type { Probe, Resource } from '../contract.ts';
import { notesFrom, type Remark, remarksOf } from '../note-ids.ts';
import { type DeclaredOwnership, effectiveOwnership, existing } from './effective-ownership.ts';
import { describeIgnoredFile, hasReader } from './ignored-files.ts';
import type { PathState } from './path-probe.ts';

/** A file of a resource, with its state on the host. */
export interface ManagedFile<State> {
  readonly path: string;
  readonly declared: DeclaredOwnership;
  readonly select: (state: State) => PathState | undefined;
}

/** Returns the fields of a resource that report a file which is ignored for a mode or owner that it keeps, or gets by default. */
export function checkUnnamedAttributes<State>(
  probe: Probe<State>,
  files: readonly ManagedFile<State>[],
): Pick<Resource<State>, 'probe' | 'refuse'> {
  const read = files.filter(({ path }) => hasReader(path));
  if (read.length === 0) return { probe };

  const describe = (state: State): readonly Remark[] =>
    read.flatMap(({ path, declared, select }) => describeUnnamed(path, declared, select(state)));
  const listNotes = (state: State): readonly Remark[] => describe(state).filter((remark) => 'text' in remark);

  return {
    probe: { ...probe, ...notesFrom((state: State) => [...remarksOf(probe, state), ...listNotes(state)]) },
    refuse: (state) => refuseFirst(describe(state)),
  };
}

function describeUnnamed(path: string, declared: DeclaredOwnership, state: PathState | undefined): readonly Remark[] {
  const { mode, owner, group } = effectiveOwnership(declared, {}, existing(state, 'file'));
  const unnamed = {
    mode: declared.mode === undefined ? mode : undefined,
    owner: declared.owner === undefined ? owner : undefined,
  };
  return describeIgnoredFile({ path, type: 'file', ...unnamed, group }, undefined, false);
}

/** Returns the error for the first fault that is not lifted. */
export function refuseFirst(remarks: readonly Remark[]): KonvergeError | undefined {
  for (const remark of remarks) {
    const refusal = 'message' in remark ? refuseFault(remark) : undefined;
    if (refusal !== undefined) return refusal;
  }
  return undefined;
}
