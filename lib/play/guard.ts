import type { Diagnostic } from '../core/errors.ts';
import type { HostView } from '../inventory/types.ts';
import type { Probe } from '../resources/contract.ts';
import type { DecidedVars } from './decided-vars.ts';

export interface GuardContext<V> {
  /** Every inventory host, including leaving ones, regardless of `--limit`. */
  readonly hosts: readonly HostView<V>[];
  /**
   * Runs a probe, once for each host. Concurrent calls share a round trip. Returns undefined if the host is unreachable,
   * rejects the login or is locked by another run.
   */
  readonly read: <State>(host: string, probe: Probe<State>) => Promise<State | undefined>;
}

/** A reason to refuse a run, found on one host. */
export interface GuardProblem extends Diagnostic {
  readonly host: string;
}

/** Gives values to unset vars whose default depends on what the hosts have. */
export interface HostDefaults<V> {
  /** Returns the values for new hosts, with which the run is validated and listed before the first connection. */
  assume(hosts: readonly HostView<V>[]): DecidedVars<V>;
  /** Returns the values that `check` and the plays get. If they differ from the assumed ones, the plays are built again. */
  observe(context: GuardContext<V>): Promise<DecidedVars<V>>;
}

/** Reads hosts before the first play, whatever the flags select. If `check` returns a problem, no play runs. */
export interface Guard<V> {
  readonly defaults?: HostDefaults<V>;
  check(context: GuardContext<V>): Promise<readonly GuardProblem[]>;
  /** Whether the playbook can complete without this host. If the host is unreachable, its error then says how. */
  canSkip?(host: HostView<V>): boolean;
}
