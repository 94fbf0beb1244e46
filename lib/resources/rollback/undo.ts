// What a rollback does for one resource.

import { type Script, sh } from '../../script/sh.ts';
import { type AnyResource, effectOf } from '../contract.ts';
import { restorablePaths } from '../handlers/rollback.ts';

/**
 * How to undo an `apply`, beyond restoring the resource's `restorablePaths`. The scripts are stored on the host, which
 * can run them without the controller. Each must be safe to repeat. `$saved` is the directory of the resource's copies.
 */
export interface Undo {
  /** Replaces `restorablePaths`, for a resource that changes only some of them. */
  readonly ownPaths?: readonly string[];
  /** Further paths to save and restore. */
  readonly paths?: readonly string[];
  /** Prints the current state into `$saved/state`. */
  readonly snapshot?: Script;
  /** Runs before the paths are restored, for the last change first. */
  readonly revert?: Script;
  /** Runs once the paths of all resources have been restored, in the order of the resources. */
  readonly load?: Script;
  /** konverge's own files about the resource. They are restored last, so that an interrupted rollback leaves its work pending. */
  readonly records?: readonly string[];
  /** Set for a service. Other resources affect it, so it is saved before the first of them changes. */
  readonly isRunning?: boolean;
}

/** A copy such as `{ ...service(…) }` keeps this key, and no field of a custom resource has it. */
const undoKey = Symbol('undo');

export interface Undoable<State = unknown> {
  [undoKey]?(state: State): Undo;
}

/** Returns the field that makes a resource restorable. `describe` gets the state from before the `apply`. */
export const undoneBy = <State>(describe: (state: State) => Undo): Undoable<State> => ({ [undoKey]: describe });

/** The field of a resource that changes nothing, or nothing that a rollback should restore. */
export const nothingToUndo: Undoable = undoneBy(() => ({}));

export const undoOf = (resource: AnyResource & Undoable, state: unknown): Undo => resource[undoKey]?.(state) ?? {};

export const isRestorable = (resource: AnyResource & Undoable): boolean =>
  effectOf(resource) !== 'change' || resource[undoKey] !== undefined || restorablePaths(resource).length > 0;

/** Precedes the commands of a change within `withRollback`, and those that undo it. */
export const markProtected: Script = sh`konverge_protected=1`;

/** Exits 0 after `markProtected`. A step that can leave a service worse off than its failure would needs this. */
export const isProtected: Script = sh`[ "\${konverge_protected-}" ]`;
