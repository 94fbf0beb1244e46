// What another program needs from the command that started the run.

import type { LoadedInventory } from '../inventory/index.ts';
import type { MapTree } from '../inventory/tree.ts';
import type { PlayKeywords } from '../inventory/types.ts';
import type { SharedHostPool } from './host-pool.ts';
import type { ProbeCache } from './prefetch/probe-cache.ts';
import type { Selection } from './select-plays.ts';

/** One argument of `-e`, with its vars. */
export interface VarsArgument {
  readonly text: string;
  readonly tree: MapTree;
}

/** Asks the operator, and returns the answer. @throws Interrupted */
export type AskOperator = (text: string, isHidden: boolean) => Promise<string>;

export interface Invocation {
  readonly inventory: LoadedInventory;
  readonly diff: boolean;
  readonly selection: Pick<Selection, 'tags' | 'skipTags'> & { readonly limit?: string | undefined };
  readonly vars: readonly VarsArgument[];
  readonly pool: SharedHostPool;
  /** Undefined without a terminal. */
  readonly ask: AskOperator | undefined;
}

/** Asks Ansible for facts before a run. */
export interface FactsJob {
  /** The hosts, each with the keywords of its play. */
  readonly plays: ReadonlyMap<string, PlayKeywords>;
  readonly invocation: Invocation;
  readonly forks: number;
  /** Whether `--limit` selects the host. */
  readonly isSelected: (host: string) => boolean;
}

/** The part of a run's state that another program uses. */
export interface ProgramRun {
  readonly check: boolean;
  readonly failedHosts: ReadonlySet<string>;
  readonly probeCache: ProbeCache;
  /** Absent with `konverge/testing`. */
  readonly invocation?: Invocation;
  /** Aborted when the run must stop at once. */
  readonly abandoned?: AbortSignal;
  /** @throws Interrupted once the operator has requested a stop */
  throwIfInterrupted(): void;
}
