import type { Diagnostic } from '../core/errors.ts';
import type { HostView } from '../inventory/types.ts';
import type { Probe } from '../resources/contract.ts';

export interface GuardContext<V> {
  /** Every inventory host, including leaving ones, regardless of `--limit`. */
  readonly hosts: readonly HostView<V>[];
  /** Runs a probe. Returns undefined if the host is unreachable, rejects the login or is locked by another run. */
  readonly read: <State>(host: string, probe: Probe<State>) => Promise<State | undefined>;
}

/** A reason to refuse a run, found on one host. */
export interface GuardProblem extends Diagnostic {
  readonly host: string;
}

/** Reads hosts before the first play, whatever the flags select. If `check` returns a problem, no play runs. */
export interface Guard<V> {
  check(context: GuardContext<V>): Promise<readonly GuardProblem[]>;
  /** Whether the playbook can complete without this host. If the host is unreachable, its error then says how. */
  canSkip?(host: HostView<V>): boolean;
}
