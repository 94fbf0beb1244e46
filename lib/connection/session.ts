import type { ByteStream } from '../core/byte-stream.ts';
import type { KonvergeError } from '../core/errors.ts';
import type { CommandResult } from '../resources/contract.ts';
import type { Script } from '../script/sh.ts';

export type StreamName = 'stdout' | 'stderr';

export interface RunOptions {
  /** The stdin of the first script; the others read /dev/null. */
  readonly stdin?: Buffer | ByteStream;
  /**
   * Limits the whole call if it is `repeatable`, and otherwise the first script; the others then get the default of
   * 300,000. On timeout, the call's processes are killed and it rejects with TimedOut.
   */
  readonly timeoutMs?: number;
  /**
   * Marks the scripts as read-only. They are rerun after a reconnect, and probes of the same kind are batched into one
   * script without affecting their results.
   */
  readonly repeatable?: boolean;
  /**
   * After a lost connection, finds out on the host what has become of the first script, if the session has the lock. One
   * that had not started is sent again. For one that has ended, the result has `isOutputLost`, unless the host has kept the
   * output. Otherwise the call rejects with ConnectionLost, which has `touched` if the host did not answer or the script
   * is still running.
   */
  readonly recovers?: boolean;
  /** After a lost connection, discards the first script's output until its time limit, so that it gets no SIGPIPE. */
  readonly outlivesConnection?: boolean;
  /** With `recovers`, the host keeps a copy of the first script's output in a file. It must not be secret. */
  readonly keepsOutput?: boolean;
  /** Runs directly before the first script. It must neither read stdin nor print, and its exit code is ignored. */
  readonly prelude?: Script;
  /**
   * Receives each complete, redacted line of the first script's output as it arrives. That script may then print more
   * than the output limit, in which case its result has only the last lines.
   */
  onLine?(line: string, stream: StreamName): void;
  /** Receives the first script's stdout as it arrives, instead of `onLine` and the result. It must not throw. */
  readonly onStdout?: (chunk: Buffer) => void;
  /** Receives the first script's result as soon as it is known. The call can still fail during the probes after it. */
  readonly onFirstResult?: (result: SessionResult) => void;
}

export interface SessionResult extends CommandResult {
  /** See `RunOptions.recovers`. Only the exit code is known. */
  readonly isOutputLost?: true;
}

export interface SequenceStep {
  readonly script: Script;
  readonly stdin?: Buffer | undefined;
  /** The longest one is the limit of the sequence. */
  readonly timeoutMs?: number | undefined;
  /** The sequence ends after this step if it prints to stdout. */
  readonly endsOnOutput?: boolean;
  /** A sequence that has taken long ends before this step. */
  readonly mayBePostponed?: boolean;
  /** Runs without a subshell, which saves a process. It must not change the directory. After an `exit`, it has no result. */
  readonly isCheck?: boolean;
}

export interface SequenceResults {
  /** One for each step that has run. */
  readonly steps: readonly CommandResult[];
  readonly probes: readonly CommandResult[];
  /** Set if the call has failed after the last step. There are no `probes` then. */
  readonly probeError?: KonvergeError | undefined;
}

/** A long-lived root shell on one host. Calls are queued and run one at a time. */
export interface Session {
  readonly host: string;
  /** Round trips so far: one per `run`, regardless of the number of scripts. */
  readonly trips: number;
  /**
   * Runs the scripts in order, each in its own subshell, in one round trip. Returns one result per script, regardless
   * of exit codes. All but the first must be probes, and are batched. A process that a script leaves running neither
   * delays the call nor writes into another result.
   * @throws KonvergeError ConnectionLost, TimedOut, Interrupted
   */
  run(scripts: readonly Script[], options?: RunOptions): Promise<readonly SessionResult[]>;
  /** Runs the steps until one fails, and then the probes, in one round trip. Fake hosts lack it. @throws like `run` */
  runSequence?(steps: readonly SequenceStep[], probes: readonly Script[]): Promise<SequenceResults>;
  /** Streams a local file to `remotePath`, with mode 0600 and owner root. Not atomic, so use a temporary name. */
  upload(localPath: string, remotePath: string): Promise<void>;
  /**
   * Acquires the host lock for the lifetime of the shell. Throws Refused, naming the holder, if it is taken. If that
   * holder `hasEnded` and its shell runs no command, the shell is ended instead.
   */
  lock(holder: string, hasEnded?: (holder: string) => boolean): Promise<void>;
  /** Kills the running scripts and their children. The pending `run` rejects with Interrupted. */
  interrupt(): Promise<void>;
  close(): Promise<void>;
}
