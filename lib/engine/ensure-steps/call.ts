// The data that the steps of one `ensure` call share.

import type { Session } from '../../connection/session.ts';
import type { KonvergeError } from '../../core/errors.ts';
import { memoizeWeakly } from '../../core/memoize.ts';
import type { ResourceStatus, RollbackStatus } from '../../report/events.ts';
import { describeWait } from '../../report/titles.ts';
import type {
  AnyResource,
  Change,
  CommandResult,
  DeclaredPackage,
  Outcome,
  PriorChanges,
  Reader,
  RunProgress,
} from '../../resources/contract.ts';
import type { Script } from '../../script/sh.ts';
import type { ApplyQueue } from '../apply-queue.ts';
import type { ConflictTracker } from '../conflicts.ts';
import type { PreviewSkipped } from '../host-declarations.ts';
import type { LogIn } from '../rollback/new-login.ts';
import type { RoleTurns } from '../rollback/turns.ts';
import type { Watches } from '../watches.ts';
import type { UnprivilegedUser } from '../without-root.ts';
import type { WriterSession } from '../writer.ts';

/** Connects `ensure` to one host and to the run. */
export interface EnsureContext {
  readonly session: Session;
  readonly check: boolean;
  readonly unprivileged?: UnprivilegedUser | undefined;
  /** Runs read-only scripts and returns one result for each. @throws like `Session.run` */
  probe(scripts: readonly Script[]): Promise<readonly CommandResult[]>;
  /** Resolves when the apply may start, and invalidates the host's cached probe results. */
  beforeApply(): Promise<void>;
  /** Adds what these resources keep present to the playbook's record on the host. */
  recordSubjects?(items: readonly Item[]): Promise<void> | undefined;
  /** Returns the script that tells that record of the start of the resource's apply, if it needs one. */
  markStart?(resource: AnyResource): Script | undefined;
  /** Lets the record learn which applies have started, if their results are lost. */
  readStarts?(): Promise<void> | undefined;
  afterApply(): void;
  /** Shared with the roles of other hosts that act on this one. */
  readonly applyQueue?: ApplyQueue;
  /** The resources that have changed in this run, or would have with `--check`. */
  readonly changed: WeakSet<AnyResource>;
  /** The watches of handlers in the role's other `ensure` calls. */
  readonly watches?: Watches | undefined;
  /** Lists the watches of all roles that the run has for this host. */
  readonly listWatchesOfRoles?: (() => readonly Watches[]) | undefined;
  /** The keys of the stamps that the run has written on this host, by the `identify` of each resource with a free id. */
  readonly stamped?: Map<string, readonly string[]>;
  readonly role?: string;
  readonly conflicts?: ConflictTracker;
  note?(text: string, id?: string): void;
  declaredPackages?(): Promise<readonly DeclaredPackage[]>;
  readonly previewSkipped?: PreviewSkipped | undefined;
  refreshFacts?(): Promise<void> | undefined;
  /** Called between resources, never during an apply. */
  throwIfInterrupted(): void;
  /** Throws if the run applies a plan that does not include the resource, unless the change is a rollback. */
  assertPlanned(resource: AnyResource, isRollback?: boolean): void;
  /** Set with `--plan`. */
  readonly listPlanned?: RunProgress['listPlanned'];
  /** Set with `--plan`. */
  readonly changeHistory?: ChangeHistory | undefined;
  /** Names what the host is doing, until the returned function is called. */
  startActivity?(what: string, isCondition?: boolean): (() => void) | undefined;
  report(resource: AnyResource, status: ResourceStatus, changes: readonly Change[], ms: number): void;
  reportOutput(command: string, line: string): void;
  reportRollback?(id: string, status: RollbackStatus, resources: readonly string[]): void;
  readonly turns?: RoleTurns | undefined;
  /** Fake hosts lack it. */
  readonly logIn?: LogIn | undefined;
}

/** A resource that is about to be applied. */
export interface PendingApply {
  readonly resource: AnyResource;
  readonly state: unknown;
  readonly prior: PriorChanges;
  readonly session: Session;
}

/** What the run has changed on one host. */
export interface ChangeHistory {
  /** Whether the apply belongs to a rollback: it restores a resource, or reacts to one that was restored. */
  isRollback(pending: PendingApply): boolean;
  /** Call it before each apply. It reads the paths that the run has not changed yet, in one round trip. */
  record(pending: PendingApply, isRollback: boolean): Promise<void>;
}

export interface EnsureCall {
  readonly context: EnsureContext;
  readonly prior: RunProgress;
  /** One item for each resource of the call, in order. */
  readonly items: readonly Item[];
  /** How many tasks of the apply queue the states reflect. If more have ended, another host's role has made a change. */
  knownApplies: number;
}

export interface Item {
  readonly resource: AnyResource;
  /** The result of the resource's latest probe. */
  state: unknown;
  /** Set if a resource has been applied since that probe. */
  isOutdated?: boolean;
  /** What its `apply` has passed to `reportChange`. */
  unforeseen?: Change[];
  /** The notes of its `explain` and `apply`, which may find the same. */
  notes?: Set<string>;
  /** Set if its write has run in a batch. */
  sent?: SentWrite;
  /** Set if the probes after its finished apply have failed. The change is reported first. */
  probeError?: KonvergeError | undefined;
  /** Set within `withRollback`. */
  rollback?: Rollback;
}

interface SentWrite {
  /** Answers the command with the stored result. */
  readonly replay: WriterSession;
  readonly hasSucceeded: boolean;
  /** Whether no later write of the batch has run. */
  readonly isLast: boolean;
}

export interface BatchedSave {
  readonly script: Script;
  /** Call it once the write after the script has run. */
  onSaved(): void;
}

/** Follows the items of one `withRollback`. */
export interface Rollback {
  /** Calls `converge` when it is the host's turn. If that fails, it restores the previous state of all its items. */
  protect(item: Item, converge: () => Promise<Outcome<unknown>>): Promise<Outcome<unknown>>;
  /** Saves the state that the apply replaces. */
  beforeApply(item: Item): Promise<void>;
  /** Replaces `beforeApply` for a later write in the batch of an item for which that has been called. */
  saveInBatch(item: Item): BatchedSave;
  /** Extends the prelude of a command, which then fails if the host has rolled back by itself. */
  guard(prelude: Script | undefined): Script;
}

const positionsIn = memoizeWeakly((items: readonly Item[]) => new Map(items.map((item, i) => [item, i])));

export const positionOf = ({ items }: EnsureCall, item: Item): number => positionsIn(items).get(item) ?? items.length;

/** Yields the item and those that follow it. A call may have thousands, and most callers need only the next few. */
export function* itemsFrom(call: EnsureCall, first: Item): Generator<Item> {
  for (let i = positionOf(call, first); i < call.items.length; i++) {
    const item = call.items[i];
    if (item !== undefined) yield item;
  }
}

export const resourcesOf = (items: readonly Item[]): readonly AnyResource[] => items.map(({ resource }) => resource);

/** Returns the functions with which the item's `explain` and `apply` reach the run. */
export const runAccess = (context: EnsureContext, item: Item): Required<Omit<Reader, 'host' | 'run'>> => ({
  note(text, id) {
    if (!item.resource.acceptedNotes?.includes(id) && !item.notes?.has(text)) context.note?.(text, id);
    (item.notes ??= new Set()).add(text);
  },
  declaredPackages: () => context.declaredPackages?.() ?? Promise.resolve([]),
});

export const unchanged = { status: 'ok', out: undefined } as const;

/** Returns the prior changes as they are once the item has been applied. */
export const priorAfter = ({ prior }: EnsureCall, { resource }: Item): RunProgress => ({
  ...(prior.declared && { declared: prior.declared }),
  unprivilegedUid: prior.unprivilegedUid,
  role: prior.role,
  changed: (other) => other === resource || prior.changed(other),
});

/** Starts the activity of a wait, and returns the function that ends it. */
export function startWait(context: EnsureContext, { id }: AnyResource): (() => void) | undefined {
  const { what, isCondition } = describeWait(id);
  return context.startActivity?.(what, isCondition);
}
