import type { Script } from '../script/sh.ts';
import type { AnyResource, PriorChanges, Resource } from './contract.ts';

/** Lets the engine send the writes of several resources in one round trip. The host then decides whether to go on. */
export interface BatchedWrite<State = unknown> {
  /** Exits 0 unless the state has changed since the probe, for example through an earlier resource. */
  readonly isAsProbed: Script;
  /** Like `isAsProbed`, for whether the directories above the path hide its content. No write of a batch changes that. */
  readonly isAsPrivate?: Script | undefined;
  /** The only command of `apply`. Without it, the resource is a part of a batch only while it is up to date. */
  readonly command?: { readonly script: Script; readonly stdin?: Buffer };
  /** Exits 0 if the command has led to the desired state. It is not needed if the command's exit code shows that. */
  readonly isConverged?: Script | undefined;
  /** The state after the command, from which later resources with the same probe continue. */
  readonly after?: State;
}

export interface Batchable<State = unknown> {
  readonly path: string;
  /** Set if the write makes the path a symlink or removes it. Other paths may then lead elsewhere. */
  readonly redirects?: boolean;
  /** Returns undefined for a state with which the resource cannot be a part of a batch. */
  describe(state: State, prior: PriorChanges): BatchedWrite<State> | undefined;
}

/** Unlike a trait, this does not pass to a copy of the resource, which may have another `diff` or `apply`. */
const batchables = new WeakMap<AnyResource, Batchable>();

export function withBatchedWrite<State>(resource: Resource<State>, batchable: Batchable<State>): Resource<State> {
  batchables.set(resource, batchable);
  return resource;
}

/** Returns a copy of the resource that keeps its batched write. The overrides must not change what is written. */
export function extendBatchable<State>(
  resource: Resource<State>,
  overrides: Partial<Pick<Resource<State>, 'probe' | 'diff' | 'refuse'>>,
): Resource<State> {
  const copy = { ...resource, ...overrides };
  const batchable = batchables.get(resource);
  if (batchable !== undefined) batchables.set(copy, batchable);
  return copy;
}

export const batchableOf = (resource: AnyResource): Batchable | undefined => batchables.get(resource);
