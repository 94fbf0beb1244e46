import type { KonvergeError } from '../core/errors.ts';

/** An event of `konverge exec`. `at` is in milliseconds since the command started. */
export type ExecEvent =
  | { type: 'exec-start'; hosts: readonly string[]; at: number }
  | { type: 'exec-line'; host: string; stream: 'stdout' | 'stderr'; line: string; at: number }
  /** The command exited on the host, with any exit code. */
  | { type: 'exec-exit'; host: string; code: number; ms: number; at: number }
  /** The command could not be started or did not finish. */
  | { type: 'host-failed'; host: string; error: KonvergeError; at: number }
  | { type: 'exec-end'; exitCode: number; ms: number; at: number };

export interface ExecView {
  show(event: ExecEvent): void;
  /** Flushes all output. */
  close(): Promise<void>;
}
