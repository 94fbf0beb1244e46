import type { Script } from '../script/sh.ts';
import type { AnyResource, PriorChanges, Resource } from './contract.ts';

/** Lets the engine send the writes of several resources in one round trip. The host then decides whether to go on. */
export interface BatchedWrite {
  /** Exits 0 unless the state has changed since the probe, for example through an earlier resource. */
  readonly isAsProbed: Script;
  /** The only command of `apply`. Without it, the resource is a part of a batch only while it is up to date. */
  readonly command?: { readonly script: Script; readonly stdin: Buffer };
  /** Exits 0 if the command has led to the desired state. */
  readonly isConverged: Script;
}

interface Batchable<State> {
  describe(state: State, prior: PriorChanges): BatchedWrite | undefined;
}

/** Unlike a trait, this does not pass to a copy of the resource, which may have another `diff` or `apply`. */
const batchables = new WeakMap<AnyResource, Batchable<unknown>>();

export function withBatchedWrite<State>(
  resource: Resource<State>,
  describe: Batchable<State>['describe'],
): Resource<State> {
  batchables.set(resource, { describe });
  return resource;
}

export const batchedWriteOf = (resource: AnyResource, state: unknown, prior: PriorChanges): BatchedWrite | undefined =>
  batchables.get(resource)?.describe(state, prior);

export const isBatchable = (resource: AnyResource): boolean => batchables.has(resource);
