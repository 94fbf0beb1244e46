import { lines, type Script, sh } from '../script/sh.ts';
import type { AnyResource, PriorChanges, Resource } from './contract.ts';

/**
 * Lets the engine send the commands of several resources in one round trip. It finds them by calling `apply` with a host
 * on which each command succeeds and prints nothing, and calls it again with the real results. So `apply` may have no
 * other effects than those through its Writer, and no random name that two of its commands share.
 */
export interface BatchedWrite<State = unknown> {
  /** Exits 0 unless the state has changed since the probe, for example through an earlier resource. */
  readonly isAsProbed: Script;
  /** Like `isAsProbed`, for whether the directories above the path hide its content. No write of a batch changes that. */
  readonly isAsPrivate?: Script | undefined;
  /** Set if the resource is a part of a batch only while it is up to date. */
  readonly isAlone?: boolean;
  /** Exits 0 if the commands have led to the desired state. It is not needed if their exit codes show that. */
  readonly isConverged?: Script | undefined;
  /** The state that the earlier writes will leave, if that is not the probed one. `isAsProbed` must confirm it. */
  readonly before?: State;
  /** The state after the commands, from which later resources with the same probe continue. */
  readonly after?: State;
  /** What it changes. The batch ends before a resource that has a key of an earlier write. */
  readonly keys?: readonly string[];
}

export interface Batchable<State = unknown> {
  /** Set if `apply` only writes this path. Such writes share a batch only with each other. */
  readonly path?: string;
  /** Set if the write makes the path a symlink or removes it. Other paths may then lead elsewhere. */
  readonly redirects?: boolean;
  /**
   * For resources whose state no cheap command confirms. They share a batch only within their family, and an outdated state is
   * probed again before it. So `isAsProbed` may be empty, if `describe` or `keys` rule out each effect of the earlier writes.
   */
  readonly family?: string;
  /**
   * Returns undefined if the resource cannot be a part of the batch: in this state, or after the writes of `earlier`. Those
   * are probed after the last write, so this one must not undo them. Must be pure.
   */
  describe(state: State, prior: PriorChanges, earlier: readonly AnyResource[]): BatchedWrite<State> | undefined;
}

/** Unlike a trait, this does not pass to a copy of the resource, which may have another `diff` or `apply`. */
const batchables = new WeakMap<AnyResource, Batchable>();

/**
 * Lets the resource send its commands in one round trip with those of its neighbors. See docs/extending/resources.md.
 * @example
 * ```ts
 * const marker = command('marker', { run: sh`touch /srv/marker`, unless: sh`[ -e /srv/marker ]` });
 * const batched = withBatchedWrite(
 *   { ...marker, apply: async (writer) => void (await writer.run(sh`touch /srv/marker`)) },
 *   { describe: (state) => (state.satisfied ? undefined : { isAsProbed: sh`[ ! -e /srv/marker ]` }) },
 * );
 * await ensure(batched);
 * ```
 */
export function withBatchedWrite<State, R extends Resource<State, unknown>>(
  resource: R & Resource<State, unknown>,
  batchable: Batchable<State>,
): R {
  batchables.set(resource, batchable);
  return resource;
}

/** Returns a copy of the resource that keeps its batched write. The overrides must not change what is written. */
export function extendBatchable<State>(
  resource: Resource<State>,
  overrides: Partial<Pick<Resource<State>, 'probe' | 'diff' | 'refuse' | 'apply' | 'evidence'>>,
): Resource<State> {
  const copy = { ...resource, ...overrides };
  const batchable = batchables.get(resource);
  if (batchable !== undefined) batchables.set(copy, batchable);
  return copy;
}

/** Changes what a resource describes for a batch, if it can join one. */
export function withBatchChanges<State>(
  resource: Resource<State>,
  change: (write: BatchedWrite, state: State, prior: PriorChanges) => BatchedWrite | undefined,
): Resource<State> {
  const batchable = batchables.get(resource);
  if (batchable === undefined) return resource;
  const describe = (state: State, prior: PriorChanges, earlier: readonly AnyResource[]): BatchedWrite | undefined => {
    const write = batchable.describe(state, prior, earlier);
    return write && change(write, state, prior);
  };
  batchables.set(resource, { ...batchable, describe });
  return resource;
}

/** Joins checks for `isAsProbed` or `isConverged`. */
export const allOf = (...checks: readonly (Script | undefined)[]): Script =>
  lines(
    sh`:`,
    ...checks.flatMap((check) =>
      check === undefined
        ? []
        : sh`{ ${check}
} || exit`,
    ),
  );

export const batchableOf = (resource: AnyResource): Batchable | undefined => batchables.get(resource);
