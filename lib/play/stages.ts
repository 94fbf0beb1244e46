import type { HostView } from '../inventory/types.ts';
import type { Probe } from '../resources/contract.ts';

/** A run of a playbook with other vars, which must succeed before the run that was asked for. */
export interface Stage {
  /** Identifies the stage across runs. */
  readonly name: string;
  /** These take precedence over all other vars, including `-e`. */
  readonly vars: Readonly<Record<string, unknown>>;
  /** What the operator must confirm before the first stage starts, by typing `name` or with `--yes NAME`. */
  readonly consent?: { readonly name: string; readonly what: string };
}

export interface StageContext<V> {
  readonly hosts: readonly HostView<V>[];
  /** The names of the hosts that `--limit` leaves out. */
  readonly skippedHosts?: readonly string[];
  /** The name of the stage that the last run from this project did not complete. */
  readonly interrupted: string | undefined;
  /** Runs a probe without locking the host. @throws KonvergeError if it fails or the host is unreachable */
  read<State>(host: string, probe: Probe<State>): Promise<State>;
}

/** Lets a playbook reach its vars in several runs, such as one for each minor version. */
export interface Stages<V> {
  /** Returns the stages that the hosts still need, in order. */
  find(context: StageContext<V>): Promise<readonly Stage[]>;
  /** Whether the stages can do without this host. There are no stages if `--limit` leaves out any other host. */
  canSkip?(host: HostView<V>): boolean;
  /** Returns the stages that the vars name, whose downloads `lock` pins. */
  declared(hosts: readonly HostView<V>[]): readonly Stage[];
  /** Says in one line what a run with the vars of these hosts installs. */
  describe(hosts: readonly HostView<V>[]): string;
}
