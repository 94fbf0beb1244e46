import type { AnyResource } from '../resources/contract.ts';
import { type ApplyQueue, createApplyQueue } from './apply-queue.ts';
import type { EnsuredResource } from './conflicts.ts';

/** What has changed so far in a run, or would have with `--check`, by host name. */
export type RunHistory = Map<string, HostHistory>;

interface HostHistory {
  /** The resources that the roles of this host have changed, on any host. */
  readonly changed: WeakSet<AnyResource>;
  /** The changes on this host, by the roles of any host, in order. */
  readonly changes: EnsuredResource[];
  /** Orders those changes. */
  readonly applyQueue: ApplyQueue;
}

/** Returns the history that a role of `host` sees when it acts on `target`. */
export function historyOf(history: RunHistory, host: string, target: string): HostHistory {
  const get = (name: string): HostHistory => {
    const entry = history.get(name) ?? { changed: new WeakSet(), changes: [], applyQueue: createApplyQueue() };
    history.set(name, entry);
    return entry;
  };
  return { ...get(target), changed: get(host).changed };
}
