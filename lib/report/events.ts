import type { KonvergeError } from '../core/errors.ts';
import type { Change } from '../resources/contract.ts';

/** The schema version that `--json` prints. Increment it when a field is removed or changes its meaning. */
export const eventSchemaVersion = 1;

export type ResourceStatus = 'ok' | 'changed' | 'would-change' | 'failed';

/** `planned` occurs only with `--check`, and says what a failure would restore. */
export type RollbackStatus = 'planned' | 'restored' | 'failed';

/** Whether a resource has changed, or would change under `--check`. */
export const isChange = ({ status }: { readonly status: ResourceStatus }): boolean =>
  status === 'changed' || status === 'would-change';

/** An event of a run. Views receive nothing else. `at` is in milliseconds since the run started. */
export type RunEvent =
  | { type: 'run-start'; playbook: string; check: boolean; hosts: readonly string[]; at: number }
  | { type: 'play-start'; play: string; hosts: readonly string[]; at: number }
  | { type: 'host-connected'; host: string; ms: number; at: number }
  | { type: 'role-start'; host: string; play: string; role: string; at: number }
  | {
      type: 'resource';
      host: string;
      role: string;
      /** The target host, if the role delegated to another host. */
      on?: string;
      kind: string;
      id: string;
      status: ResourceStatus;
      changes: readonly Change[];
      ms: number;
      at: number;
    }
  /** A note that belongs to no host has the host `''` and the role `project`. A project can accept it by its `id`. */
  | { type: 'note'; host: string; role: string; id?: string; drift?: true; text: string; at: number }
  /** A role's result, for the end of the run. */
  | { type: 'summary'; host: string; role: string; text: string; at: number }
  /** A line of live output from a long-running command. */
  | { type: 'output'; host: string; role: string; what: string; line: string; at: number }
  /** Repeated while hosts are busy for a long time. `line` is the last output, and `ms` the time that `what` has taken. */
  | {
      type: 'waiting';
      hosts: readonly string[];
      role?: string;
      what: string;
      /** Set if `what` is a clause, such as `etcd is healthy`. */
      isCondition?: true;
      line?: string;
      ms: number;
      at: number;
    }
  /** The `resources` of a `withRollback`, each as its kind and id. Their own events have reported them as changed or failed. */
  | {
      type: 'rollback';
      host: string;
      role: string;
      on?: string;
      id: string;
      status: RollbackStatus;
      resources: readonly string[];
      at: number;
    }
  /** An `ensure` failed and the role caught the error. Emitted when the role ends. */
  | { type: 'rescued'; host: string; role: string; error: KonvergeError; at: number }
  | { type: 'role-end'; host: string; play: string; role: string; ms: number; trips: number; at: number }
  | { type: 'host-failed'; host: string; play?: string; error: KonvergeError; at: number }
  | { type: 'play-end'; play: string; ms: number; at: number }
  /** The operator interrupted the run; `text` explains what happens next. */
  | { type: 'stopping'; text: string; at: number }
  | {
      type: 'run-end';
      recap: readonly Recap[];
      stopped?: StoppedRun;
      /** Set once the plays have started. */
      undeclared?: readonly Undeclared[];
      /** Why the run could not start. There was no `run-start` then. */
      error?: KonvergeError;
      /** The hosts with which `--limit` would complete the run. Omitted if it cannot. */
      retry?: readonly string[];
      exitCode: number;
      ms: number;
      at: number;
    };

export type EventOfType<T extends RunEvent['type']> = Extract<RunEvent, { type: T }>;

/** Why a run has ended early. */
export interface Stop {
  readonly cause:
    | 'max-fail-percent'
    | 'batch-failed'
    | 'one-by-one'
    | 'any-errors-fatal'
    | 'step'
    | 'guard'
    | 'plan'
    | 'interrupt';
  /** The cause as a clause, for display. */
  readonly reason: string;
}

/** A stop, with the hosts that have roles left although they have not failed. */
export interface StoppedRun extends Stop {
  /** Omitted if no play has started. */
  readonly play?: string;
  /** The hosts on which the stopped play, or the whole run, has started no role. */
  readonly notReached: readonly string[];
  readonly unfinished: readonly string[];
}

/** Something that the playbook no longer declares, and that is still on a host. */
export interface Undeclared {
  readonly host: string;
  /** The role that declared it last. */
  readonly role: string;
  /** Such as `user` or `file`. A project accepts the item as `KIND NAME`. */
  readonly kind: string;
  readonly name: string;
  /** The code of the resource that removes it, such as `userAbsent('ada')`. */
  readonly removal?: string;
  /** How to remove an item that has no such code, such as a command. */
  readonly manualRemoval?: string;
  /** What to consider before removing it. */
  readonly caution?: string;
  /** Set unless `removal` is safe to use without a look. The summary then prints it as a comment. */
  readonly keepReason?: string;
}

export interface Recap {
  readonly host: string;
  /** Resources that were up to date. */
  readonly ok: number;
  /** Resources that changed, or would change under `--check`. */
  readonly changed: number;
  readonly failed: number;
  readonly unreachable: boolean;
  /** Roles not run because of a failure or a stop, or because the operator declined (`--step`) or they were done (`--resume`). */
  readonly skipped: number;
  /** Failures that a role caught. */
  readonly rescued: number;
  readonly ms: number;
  /** Round trips to the host. */
  readonly trips: number;
}

export interface View<Event = RunEvent> {
  show(event: Event): void;
  /** Leaves the terminal to a prompt, until the returned function is called. */
  suspend?(): () => void;
  /** Flushes all output and restores the terminal. */
  close(): Promise<void>;
}

/** A report that collects events and is written to a file at the end of the run. */
export interface ReportDocument {
  show(event: RunEvent): void;
  text(): string;
}

/** An event of `konverge exec`. `at` is in milliseconds since the command started. */
export type ExecEvent =
  | { type: 'exec-start'; hosts: readonly string[]; at: number }
  | { type: 'exec-line'; host: string; stream: 'stdout' | 'stderr'; line: string; at: number }
  /** The command exited on the host, with any exit code. */
  | { type: 'exec-exit'; host: string; code: number; ms: number; at: number }
  /** The command could not be started or did not finish. */
  | { type: 'host-failed'; host: string; error: KonvergeError; at: number }
  | { type: 'exec-end'; exitCode: number; ms: number; at: number };
