// Vars that need Ansible's facts, or a missing age identity. A host is loaded without their values, and reading one throws.
// So a role never gets the default of a schema instead, and what does not read them can be validated.

import { badInput, type Diagnostic, KonvergeError, refused } from '../core/errors.ts';
import { isObject } from '../core/objects.ts';
import { wholeRunState } from '../core/run.ts';
import { formatOrigin, type MapTree, type UnknownState, type VarTree } from './tree.ts';

/** The cause of the error from reading such a var. */
class UnknownVar extends Error {
  readonly state: UnknownState;

  constructor(state: UnknownState) {
    super(`the var is ${state}`);
    this.state = state;
  }
}

/** Returns the state of the var whose reading has thrown `error`, or undefined for another error. */
export const findUnknownState = (error: unknown): UnknownState | undefined =>
  error instanceof KonvergeError && error.cause instanceof UnknownVar ? error.cause.state : undefined;

export const stateOf = (tree: VarTree | undefined): UnknownState | undefined =>
  tree?.kind === 'leaf' ? tree.unknown : undefined;

export const listUnknownNames = ({ entries }: MapTree, state?: UnknownState): readonly string[] =>
  [...entries]
    .filter(([, tree]) => (state === undefined ? stateOf(tree) !== undefined : stateOf(tree) === state))
    .map(([name]) => name);

const getReadHosts = wholeRunState(() => new Set<string>());

/** Returns the hosts of which a pending var was read since the last call. */
export function takePendingReads(): readonly string[] {
  const hosts = [...getReadHosts()];
  getReadHosts().clear();
  return hosts;
}

/** Reads are counted, because a template or a check may catch the error and report another. */
export const getUndecrypted = wholeRunState(() => ({ isPresent: false, reads: 0 }));

/** @throws Refused */
export function refuseUndecrypted({ message, fix }: Diagnostic): never {
  getUndecrypted().reads += 1;
  throw refused(message, { fix, cause: new UnknownVar('encrypted') });
}

/** Returns the result of `work`, or undefined if it has needed a value that was not decrypted. */
export function unlessUndecrypted<T>(work: () => T): T | undefined {
  const state = getUndecrypted();
  const before = state.reads;
  try {
    const result = work();
    return state.reads === before ? result : undefined;
  } catch (error) {
    if (state.reads === before) throw error;
    return undefined;
  } finally {
    state.reads = before;
  }
}

/** @throws Refused if the var lacks facts, and BadInput if it cannot be evaluated with them */
export function assertKnown(host: string, name: string, tree: VarTree | undefined): void {
  if (tree?.kind !== 'leaf' || tree.unknown === undefined || tree.problem === undefined) return;
  const { unknown, problem, origin } = tree;
  if (unknown === 'encrypted') refuseUndecrypted(problem);
  if (unknown === 'pending') getReadHosts().add(host);
  throw (unknown === 'invalid' ? badInput : refused)(`the var ${name} of ${host} ${problem.message}`, {
    fix: problem.fix,
    place: { at: formatOrigin(origin) },
    cause: new UnknownVar(unknown),
  });
}

/** The prototype of vars with unknown values. `isSameData` compares such objects by identity. */
const incomplete = {};

/** Adds a throwing getter to the parsed `vars` for each unknown var in `tree`. They are enumerable, so a copy throws too. */
export function addUnknownVars<V>(vars: V, tree: MapTree, host: string): V {
  const names = listUnknownNames(tree);
  if (names.length === 0) return vars;
  for (const name of names)
    Object.defineProperty(vars, name, { enumerable: true, get: () => assertKnown(host, name, tree.entries.get(name)) });
  Object.setPrototypeOf(vars, incomplete);
  return vars;
}

/** Returns a host's vars without the unknown ones, and any other value as it is. */
export function omitUnknownVars(vars: unknown): unknown {
  if (!isObject(vars) || Object.getPrototypeOf(vars) !== incomplete) return vars;
  const known = Object.entries(Object.getOwnPropertyDescriptors(vars)).filter(([, property]) => 'value' in property);
  return Object.fromEntries(known.map(([name, { value }]) => [name, value]));
}
