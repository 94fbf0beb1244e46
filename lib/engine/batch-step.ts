// A step that acts on all hosts of a batch together, as another program does.

import type { LoadedInventory } from '../inventory/index.ts';
import type { HostView } from '../inventory/types.ts';
import type { PreparedStep } from '../play/role.ts';
import type { RunState } from './context.ts';
import type { ConnectedHost } from './host-pool.ts';
import type { Selection } from './select-plays.ts';

/** The hosts wait for each other before `action`. Afterwards `run` is called for each, as for any role. */
export interface BatchStep extends PreparedStep {
  readonly action: BatchAction<unknown>;
}

export const isBatchStep = (step: PreparedStep): step is BatchStep => 'action' in step;

export interface BatchAction<Result> {
  /** Prepares one host, and returns what completes it. An error of either fails only that host. */
  join(run: RunState, connected: ConnectedHost, role: string): Promise<{ finish(result: Result): Promise<void> }>;
  /** Called once, also with `--check`. An error fails all members. */
  run(batch: Batch): Promise<Result>;
}

/** What a program needs to know about the command line. */
export interface Invocation {
  readonly inventory: LoadedInventory;
  readonly diff: boolean;
  readonly selection: Pick<Selection, 'tags' | 'skipTags'>;
}

export interface Batch {
  readonly run: RunState;
  /** Aborted when the action must stop at once. */
  readonly signal: AbortSignal;
  readonly invocation: Invocation;
  readonly role: string;
  /** The tags of the play and the step. */
  readonly tags: readonly string[];
  /** How many hosts may run at once. */
  readonly forks: number;
  /** Each host with the step's vars for it. */
  readonly members: readonly { readonly host: HostView; readonly vars: unknown }[];
}
