// Lets a host go first that has an unconfirmed change from an earlier run. That change may have broken it, and it may
// need no further one, so the trials of turns.ts alone would try the change on a healthy host.

import { resolveWithin, yieldToEventLoop } from '../../core/async.ts';
import type { PendingRollback } from '../../resources/rollback/pending.ts';
import { listStateNames } from '../../resources/rollback/with-rollback.ts';

/** What the scheduler reports about one host in one play. */
export interface HostProgress {
  /** Reports the state that the host had when the run connected to it. */
  setConnected(pending: readonly PendingRollback[]): void;
  /** Whether it holds a slot of `--forks`. Nobody can wait for a host without one. */
  setRunning(isRunning: boolean): void;
  finishRole(): void;
  fail(): void;
}

interface Progress {
  readonly play: string;
  readonly roles: readonly string[];
  finishedRoles: number;
  isRunning: boolean;
  hasFailed: boolean;
  /** The hosts that it waits for. */
  awaited: readonly string[];
}

/** How far the unconfirmed change of a host has got. A higher rank goes first. */
const ranks = { none: 0, written: 1, inEffect: 2, failed: 3 } as const;

/** A host that takes longer to connect does not delay the trial. */
const connectionWaitMs = 5000;

function rankOf({ entries }: PendingRollback): number {
  const services = entries.filter(({ service }) => service !== undefined);
  if (!entries.some(({ isApplied }) => isApplied)) return ranks.none;
  return services.length === 0 || services.some(({ isApplied }) => isApplied) ? ranks.inEffect : ranks.written;
}

interface Unconfirmed {
  rank: number;
  /** The roles whose files it has changed. */
  readonly roles: readonly string[];
}

function toUnconfirmed(state: PendingRollback): Unconfirmed {
  const files = state.entries.filter(({ isApplied, service }) => isApplied && service === undefined);
  return { rank: rankOf(state), roles: files.flatMap(({ owner }) => owner?.role ?? []) };
}

export class HostOrder {
  readonly #progress = new Map<string, Progress>();
  readonly #connectedHosts = new Set<string>();
  /** The connections that a trial waits for. */
  readonly #connections = new Set<Promise<unknown>>();
  /** For each host that has saved state, its change by the name of that state. */
  readonly #pending = new Map<string, Map<string, Unconfirmed>>();
  #change = Promise.withResolvers<void>();

  /** Call it for all hosts of a batch before the first one starts. */
  follow(host: string, play: string, roles: readonly string[]): HostProgress {
    const own: Progress = { play, roles, finishedRoles: 0, isRunning: false, hasFailed: false, awaited: [] };
    this.#progress.set(host, own);
    const endConnectionWait = this.#expectConnection(host);

    const update = (changes: Partial<Progress>): void => {
      Object.assign(own, changes);
      if (this.#pending.has(host)) this.notify();
    };

    return {
      setConnected: (states) => {
        if (!this.#connectedHosts.has(host) && states.length > 0)
          this.#pending.set(host, new Map(states.map((state) => [state.name, toUnconfirmed(state)])));
        this.#connectedHosts.add(host);
        endConnectionWait();
      },
      setRunning(isRunning) {
        // A host that connects late, or not at all, is not waited for.
        endConnectionWait();
        update({ isRunning });
      },
      finishRole: () => {
        // The role has caught the failure of its group.
        for (const change of this.#pending.get(host)?.values() ?? [])
          change.rank = Math.min(change.rank, ranks.inEffect);
        update({ finishedRoles: own.finishedRoles + 1 });
      },
      fail: () => update({ hasFailed: true }),
    };
  }

  /** Identifies the host's current step. It does not depend on the steps of other roles, which `--tags` may leave out. */
  positionOf(host: string): string {
    const { play = '', roles = [], finishedRoles = 0 } = this.#progress.get(host) ?? {};
    const earlierUses = roles.slice(0, finishedRoles).filter((role) => role === roles[finishedRoles]);
    return `${play} ${earlierUses.length}`;
  }

  /**
   * Waits for the hosts that go before `target`. Returns one that has failed with its change in effect.
   *
   * While the change `needsTrial`, hosts of the same rank have an order too: those that the waiter's role has changed
   * go first, and then by name. So if a run is killed during the trial, the next one tries the change on the same host.
   */
  async waitForUnconfirmed(
    waiter: { readonly host: string; readonly role: string },
    target: { readonly host: string; readonly group: string },
    needsTrial: () => boolean,
  ): Promise<string | undefined> {
    if (this.#connections.size > 0) await Promise.all(this.#connections).then(yieldToEventLoop);

    const own = this.#progress.get(waiter.host);
    const names = listStateNames(target.group);
    const changesOf = (host: string): readonly Unconfirmed[] =>
      names.flatMap((name) => this.#pending.get(host)?.get(name) ?? []);
    const rank = (host: string): number => Math.max(ranks.none, ...changesOf(host).map((change) => change.rank));
    const isOfRole = (host: string): boolean => changesOf(host).some(({ roles }) => roles.includes(waiter.role));

    function winsTie(host: string): boolean {
      if (rank(host) !== rank(target.host) || rank(host) === ranks.none || !needsTrial()) return false;
      return isOfRole(host) === isOfRole(target.host) ? host < target.host : isOfRole(host);
    }
    const goesFirst = (host: string): boolean =>
      (rank(host) > rank(target.host) || winsTie(host)) && this.#hasRoleAhead(host, waiter.role);
    // A failure in an unrelated role says nothing about the change.
    const isBroken = (host: string): boolean => {
      const role = this.#failedRoleOf(host);
      if (rank(host) === ranks.failed) return role !== undefined;
      return rank(host) === ranks.inEffect && rank(target.host) < ranks.inEffect && role === waiter.role;
    };
    // With two groups, each of two hosts can go before the other.
    const canWaitFor = (host: string): boolean =>
      this.#progress.get(host)?.isRunning === true && !this.#isWaitingFor(host, waiter.host);

    for (;;) {
      const earlier = [...this.#pending.keys()].filter(goesFirst);
      const broken = earlier.find(isBroken);
      const awaited = broken === undefined ? earlier.filter(canWaitFor) : [];
      if (own !== undefined) own.awaited = awaited;
      if (awaited.length === 0) return broken;

      await this.#change.promise;
    }
  }

  /** Reports that the host has no unconfirmed change of the group any more. */
  confirm(host: string, stateNames: readonly string[]): void {
    const states = this.#pending.get(host);
    if (states === undefined) return;
    for (const name of stateNames) states.delete(name);
    this.notify();
  }

  /** Reports that a group has failed on the host. An unconfirmed change that is in effect may be the cause. */
  reject(host: string, stateNames: readonly string[]): void {
    for (const name of stateNames) {
      const change = this.#pending.get(host)?.get(name);
      if (change?.rank === ranks.inEffect) change.rank = ranks.failed;
    }
  }

  /** Lists the hosts that may still have saved state from an earlier run. */
  listUnconfirmed(): readonly string[] {
    return [...this.#pending].flatMap(([host, states]) => (states.size === 0 ? [] : [host]));
  }

  /** Lets the hosts that wait look again. Call it when the result of a `needsTrial` may have changed. */
  notify(): void {
    this.#change.resolve();
    this.#change = Promise.withResolvers<void>();
  }

  /** Returns the function that ends the wait for the host's connection. */
  #expectConnection(host: string): () => void {
    const connection = Promise.withResolvers<void>();
    if (!this.#connectedHosts.has(host)) {
      const limited = resolveWithin(connection.promise, connectionWaitMs);
      this.#connections.add(limited);
      void limited.then(() => this.#connections.delete(limited));
    }
    return connection.resolve;
  }

  /** Returns the role in which the host has failed, if it has. */
  #failedRoleOf(host: string): string | undefined {
    const progress = this.#progress.get(host);
    return progress?.hasFailed === true ? progress.roles[progress.finishedRoles] : undefined;
  }

  #hasRoleAhead(host: string, role: string): boolean {
    const { roles = [], finishedRoles = 0 } = this.#progress.get(host) ?? {};
    return roles.includes(role, finishedRoles);
  }

  #isWaitingFor(host: string, other: string, visited = new Set<string>()): boolean {
    if (host === other) return true;
    if (visited.has(host)) return false;
    visited.add(host);
    return this.#progress.get(host)?.awaited.some((next) => this.#isWaitingFor(next, other, visited)) === true;
  }
}
