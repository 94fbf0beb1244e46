import type { ByteStream } from '../core/byte-stream.ts';
import { badInput, type Diagnostic, type KonvergeError } from '../core/errors.ts';
import type { Fault, HostDeclarations } from '../core/faults.ts';
import type { Secret } from '../core/secret.ts';
import type { Script } from '../script/sh.ts';
import type { Needs } from './needs.ts';

/** One difference between the current and the desired state, as shown to the operator. */
export interface Change {
  /** The property that differs (`mode`), or the action to take (`start etcd`) if there are no values to show. */
  readonly path: string;
  /** The current value. Omitted if there is none yet. */
  readonly from?: string | undefined;
  /** The desired value. A change with `from` but without `to` is a removal. */
  readonly to?: string | undefined;
  /** The texts that `--diff` shows as a unified diff. Never set for secrets. */
  readonly text?: { readonly before: string; readonly after: string };
  /**
   * For `--check`: names an earlier step that may make this change unnecessary, such as `unit containerd.service`. Only
   * a real run can find out whether it does.
   */
  readonly dependsOn?: string;
  /** Set if it only explains or accompanies another change. A plan of another release need not list it. */
  readonly isDetail?: boolean;
  /** Set if `from` and `to` are measurements that change by themselves, such as a size. A plan does not record them. */
  readonly isMeasured?: boolean;
}

/** The `path` of a command that has no description. JSON events and plans contain it; text shows the resource's id instead. */
export const unnamedAction = 'run command';

/** A read-only query of a host. It is plain data, so the engine can batch many probes into one round trip. */
export interface Probe<State> {
  /**
   * Runs in a POSIX sh subshell with empty stdin, cwd `/`, `LC_ALL=C`, the sbin directories on PATH and no `set -e`. It
   * must exit 0 for every state it can describe, including "absent"; any other exit code causes ProbeFailed.
   */
  readonly script: Script;
  parse(out: Buffer): State;
  /** The result of `read` during offline validation, which otherwise ends at a role's first `read`. */
  readonly assumed?: State;
  /** The text by which releases up to 0.22 named the stamp of the resource. Default: the script's text. */
  readonly key?: string;
  // These belong to the probe, so that a resource that copies another one and replaces its probe drops them.
  /** Returns notes for the operator, for a resource that needs no change. Must be pure. */
  notes?(state: State): readonly string[];
  /** Returns the id by which a project or a resource can accept one of these notes. Default: the resource's kind. */
  noteId?(text: string, state: State): string | undefined;
  /**
   * Returns what keeps the declared state from being in effect, once the resource needs no change. The probe then runs
   * again at the end of the run, and the host fails if a fault remains. Must be pure.
   */
  faults?(state: State): readonly Fault[];
  /** Returns false if handlers must ignore a resource's apply from this state. Must be pure. Default: true. */
  notifies?(state: State, prior: PriorChanges): boolean;
}

export interface CommandResult {
  /** The exit status, or 128+n if signal n ended the command. */
  readonly code: number;
  readonly stdout: Buffer;
  readonly stderr: Buffer;
  /** Wall time in milliseconds. */
  readonly ms: number;
  /** Set if the command printed more than 64 MiB to stdout, of which only the last lines were kept. */
  readonly truncated?: boolean;
  /** Names a process that the command left running and that still holds its output. */
  readonly leftover?: string;
}

export interface WriteOptions {
  /** Standard input. A Secret is revealed only on the wire. */
  readonly stdin?: Buffer | string | Secret<string> | ByteStream;
  /** Receives stdout as it arrives, instead of the result, until every process has closed it. It must not throw. */
  readonly onStdout?: (chunk: Buffer) => void;
  /** Timeout in seconds. Default: 300. */
  readonly timeout?: number;
  /** Exit codes that count as success. Default: [0]. */
  readonly okCodes?: readonly number[];
  /** Describes the action in live output and errors, such as `kubeadm init`. */
  readonly what?: string;
  /** Hides stdout from live output and errors. */
  readonly secret?: boolean;
  /** With false, the resource's probe does not follow this script. It runs once `apply` has ended. Default: true. */
  readonly reprobe?: boolean;
  /** Set if the script may not be safe to repeat, so that a lost connection must neither end it nor start it again. */
  readonly runsOnce?: boolean;
}

/** A connection that may change the host. Only `apply` receives one, and never under `--check`. */
export interface Writer {
  readonly host: string;
  /** Runs a script in one round trip. @throws CommandFailed if the exit code is not in `okCodes` */
  run(script: Script, options?: WriteOptions): Promise<CommandResult>;
  /** Copies `localPath` from the controller to the temporary file `remotePath`, with mode 0600 and owner root. */
  upload(localPath: string, remotePath: string): Promise<void>;
  /** Reports a change that `diff` could not predict. The resource then counts as changed, even if it is a wait. */
  reportChange?(change: Change): void;
  /** Gives a note that no later probe could give. A project or a resource can accept it by its id. */
  note?(text: string, id: string): void;
  /** Lists the packages that the run's roles declare for this host. The first call may read from the host. */
  declaredPackages?(): Promise<readonly DeclaredPackage[]>;
}

export interface DeclaredPackage {
  readonly name: string;
  readonly isAbsent: boolean;
  readonly role: string;
}

/** A connection for `explain`. Its scripts must leave the host unchanged. */
export type Reader = Pick<Writer, 'host' | 'run' | 'note' | 'declaredPackages'>;

/** What `explain` knows about the run. A resource that wraps another one may not pass it on. */
export interface ExplainContext {
  readonly check: boolean;
  /** The resources that have changed this host so far. Under `--check`, the host shows none of their changes. */
  readonly earlier: readonly AnyResource[];
}

/** The changes that earlier resources made in this run. */
export interface PriorChanges {
  /** Returns true if the resource was changed, or would be under `--check`. */
  changed(resource: AnyResource): boolean;
  /** True under `--check`, where the host shows none of these changes. */
  readonly check?: boolean;
  /** The uid of the login user, if scripts run without root. */
  readonly unprivilegedUid?: string | undefined;
  /** The role that ensures the resource. */
  readonly role?: string | undefined;
}

/** What the engine passes as `PriorChanges`, for a resource that postpones a removal until the host allows it. */
export interface RunProgress extends PriorChanges {
  /** Whether any resource has changed the host in this run, or would have. */
  readonly hasChangedHost?: (() => boolean) | undefined;
  /** With `--plan`, the `path` of each change that is planned for the host. */
  readonly listPlanned?: (() => readonly string[]) | undefined;
  /** What the run has declared for the host so far, and what the roles that it skips declare. */
  readonly declared?: HostDeclarations;
}

/** Lets a service detect that it is running with an outdated version of a resource. */
export interface RestartTrigger {
  /** The files that the resource manages. */
  readonly paths: readonly string[];
  /** The hex sha256 of the desired content. */
  readonly digest: string;
}

/** What the engine must do before it changes a resource that a handler depends on. See handlers/watch.ts. */
export interface Watch {
  readonly resource: AnyResource;
  /** Record the change on the host, so that an interrupted run cannot lose the handler. */
  readonly stamp: boolean;
  /** Save the resource's files, so that a rejected configuration can be rolled back. */
  readonly backup: boolean;
  /** Also record the change for this role alone, because another role may have a different handler with the same id. */
  readonly isPerRole?: boolean;
}

/** Something that stays on a host when its resource is removed from the project. It is recorded there, so it holds only names. */
export interface Subject {
  /** Such as `user` or `database`. */
  readonly type: string;
  /** The same for every spelling of this subject, and unique among those of its type on a host. */
  readonly name: string;
  /** A path that exists as long as the subject does, and belongs to it alone. */
  readonly path?: string;
  /** For a custom type, the line of code that removes it: `databaseAbsent('shop')`. */
  readonly removal?: string;
  /** What its type needs to find it and to remove it. */
  readonly details?: Readonly<Record<string, string>>;
}

/** What the engine must know about a resource to find conflicts, notify handlers and roll back changes. */
export interface ResourceTraits {
  /**
   * What `apply` does to `evidence.paths`: it writes whole files, edits a part of them, removes them, or synchronizes whole
   * directories. Restoring the paths undoes each of these. `manage` determines their state too, but cannot be undone so.
   */
  readonly paths?: 'write' | 'edit' | 'remove' | 'sync' | 'manage';
  /** The files on the host from which it takes its desired state. `--check` lists it if an earlier change writes one. */
  readonly inputs?: readonly string[];
  /** The files that `apply` has another program rewrite. It declares nothing about them. */
  readonly rewrites?: readonly string[];
  /** A role must not declare the same id twice with different digests. */
  readonly hasOneContent?: boolean;
  /** The id names nothing on the host, so two roles may use it for different things. */
  readonly hasFreeId?: boolean;
  /** The paths and the digest do not show every change, so the engine records each change for handlers. */
  readonly needsStamp?: boolean;
  /** The id is a path, and the probe reads it as that of `file` does. It can then restore a path that another kind has changed. */
  readonly probesPath?: boolean;
  /** `apply` may create configuration files that it does not declare. */
  readonly installsPackages?: boolean;
  /** It mostly acts after changes of other resources. */
  readonly isHandler?: boolean;
  /** A role may need its state only while it makes other changes, as with a stopped service. */
  readonly alternates?: boolean;
  /** A later step may allow a change that it has postponed, so it is ensured again at the end while it has a fault. */
  readonly finishesLater?: boolean;
  /** What it keeps present. Default with `paths: 'write'`: those files. */
  readonly subjects?: readonly Subject[];
  /** What it keeps absent. Default with `paths: 'remove'`: those files. */
  readonly absentSubjects?: readonly Subject[];
  /** Whether `apply` also removes this subject, as a list of keys with `exclusive` does. It is not asked about its own. */
  readonly excludes?: (subject: Subject) => boolean;
  /** Its outcome has a value that no later run may get again. */
  readonly returnsOutput?: boolean;
  /** Explains why the resource may still differ after `apply`. */
  readonly notConverged?: (id: string) => Diagnostic;
}

/** A piece of desired state on a host. See docs/extending/resources.md. */
export interface Resource<State, Out = void> {
  /** The resource type, such as `file` or `service`. */
  readonly kind: string;
  /** Identifies the resource, such as `/etc/chrony.conf`. Kind and id are unique within a role on a host. */
  readonly id: string;
  readonly probe: Probe<State>;
  /** Returns the pending changes, or [] if the resource is up to date. Must be pure. */
  diff(state: State, prior: PriorChanges): readonly Change[];
  /**
   * Lists the changes in more detail than a probe can afford. It is called with the result of `diff` if that is not
   * empty, also under `--check`. Its own result is reported instead, unless that is empty.
   */
  explain?(host: Reader, changes: readonly Change[], run?: ExplainContext): Promise<readonly Change[]>;
  /**
   * Returns an error from `refused()` if the run must not continue on this host. Must be pure. It is called for every
   * probed state, also under `--check`: before any resource of the `ensure` call is applied, and again after earlier
   * resources have been applied.
   */
  refuse?(state: State): KonvergeError | undefined;
  /**
   * Returns a read-only script that prints why the changes need root, or nothing if the login user can make them. It runs
   * only without root, for a resource that differs, before any resource of the `ensure` call is applied. It exits 64
   * if the user cannot read the state either. Under `--check`, either answer is only a note.
   */
  needsRoot?(changes: readonly Change[]): Script;
  /**
   * Converges from any state. It must decide from `state`, because the text of a change is only for display. The return
   * value becomes the outcome's `out`.
   */
  apply(host: Writer, state: State, prior: PriorChanges): Promise<Out>;
  /** Lets handlers see from the host alone that this resource has changed. Without it, the engine records each change. */
  readonly evidence?: RestartTrigger;
  /** The resources whose changes this one reacts to. */
  readonly watches?: readonly Watch[];
  /**
   * The settings that this resource determines, such as `{ 'package nginx': 'installed' }`. Two resources that give one
   * setting different values undo each other.
   */
  readonly manages?: Readonly<Record<string, string>>;
  /** The digests, by path, of files that no other step of the playbook may own with another content. */
  readonly owns?: Readonly<Record<string, string>>;
  /** Set if the host's facts must be gathered again after `apply`, as after a reboot. */
  readonly invalidatesFacts?: boolean;
  /**
   * Set if `apply` makes no lasting change. Such a resource is reported as `ok`, and is skipped under `--check`.
   * - `wait`: it only waits for a condition, so other changes on the host can go on meanwhile.
   * - `temporary`: the run reverts its change, or it only fills a cache.
   */
  readonly effect?: 'wait' | 'temporary';
  /** In a copy of a built-in resource, they are added to those of the original. */
  readonly traits?: ResourceTraits;
  /** The faults in its declaration. `ensure` reports them, so that `acceptNotes` can lift them first. */
  readonly faults?: readonly Fault[];
  /** The ids of the notes and faults that are accepted for this resource. `acceptNotes` sets it. */
  readonly acceptedNotes?: readonly string[];
  /** Set if `apply` changes nothing on the host itself, so that changes which other hosts make there need not wait. */
  readonly concurrent?: boolean;
  /** The artifacts that `apply` may download. */
  readonly needs?: Needs;
}

// Methods are bivariant, so every Resource<S, O> is assignable to this type. The engine only passes a resource the
// result of its own probe.
export type AnyResource = Resource<unknown, unknown>;

/** What the resource's `apply` does. @throws BadInput for an unknown `effect`, which would hide a change */
export function effectOf({ kind, id, effect }: AnyResource): 'change' | 'wait' | 'temporary' {
  if (effect === undefined) return 'change';
  if (['wait', 'temporary'].includes(effect)) return effect;
  throw badInput(`${kind} ${id}: unknown effect '${effect}'`, {
    fix: "use 'wait' or 'temporary', or leave it out for a lasting change",
  });
}

export type Outcome<Out> =
  | { readonly status: 'changed'; readonly out: Out }
  | { readonly status: 'ok' | 'would-change'; readonly out: undefined };

/** The outcome of a resource whose program has a result also if nothing changes. `out` is undefined if it has not run. */
export interface ProgramOutcome<Out> {
  readonly status: 'changed' | 'ok' | 'would-change';
  readonly out: Out | undefined;
}

/** A resource, a list of them, or the falsy result of `condition && resource`. */
export type Ensurable = AnyResource | Skipped | readonly Ensurable[];
type Skipped = false | null | undefined | 0 | '';

/** The outcomes of an `ensure` call, in the shape of its arguments. A skipped resource has none. */
export type Outcomes<Rs extends readonly Ensurable[]> = { readonly [I in keyof Rs]: OutcomeOf<Rs[I]> };

type OutcomeOf<R> = R extends { convergeWithProgram(call: never): Promise<infer Result> }
  ? Result
  : R extends { apply(...args: never): Promise<infer Out> }
    ? Outcome<Out>
    : R extends readonly Ensurable[]
      ? readonly Ensurable[] extends R
        ? readonly unknown[]
        : Outcomes<R>
      : undefined;
