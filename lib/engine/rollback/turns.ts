// Lets the first host that needs a change make it alone. The others wait, and are refused if it fails. `serial` cannot do
// this, because its first host may need no change.

import { refused } from '../../core/errors.ts';
import { getOrAdd } from '../../core/objects.ts';

/** Resolves to the host on which this trial, or an earlier one of its group, has failed. */
type Trial = Promise<string | undefined>;

/** For each subject. Values that differ on every host would otherwise change one host at a time. */
const maxTrials = 3;

export interface Turn {
  readonly host: string;
  /** The id of the `withRollback`. */
  readonly group: string;
  /** The same text on all hosts that make the same change. Undefined for a first installation, which needs no trial. */
  readonly change: string | undefined;
  /** What the change sets, without the values. */
  readonly subject?: string;
}

export type EndTurn = (hasSucceeded: boolean) => void;

/** The turns of one execution of a role. */
export interface RoleTurns {
  /** Waits until the host may make the change. Always call the result. @throws Refused if a trial has failed */
  take(turn: Turn): Promise<EndTurn>;
  /** Ends the trials that have failed. If the role has caught the failure, the other hosts go on, and can catch it too. */
  finish(hasSucceeded: boolean): void;
}

export interface Turns {
  startRole(): RoleTurns;
}

export function createTurns(): Turns {
  const waitForTrial = createTrials();
  const waitForCopies = createCopyLocks();
  return {
    startRole() {
      const failedTrials: EndTurn[] = [];
      return {
        async take(turn) {
          // Others may be waiting for this role, so its fallback must not wait for them.
          const endTrial = failedTrials.length > 0 ? undefined : await waitForTrial(turn);
          const releaseCopies = await waitForCopies(turn);
          return (hasSucceeded) => {
            releaseCopies();
            if (hasSucceeded) endTrial?.(true);
            else if (endTrial !== undefined) failedTrials.push(endTrial);
          };
        },
        finish: (hasSucceeded) => failedTrials.forEach((endTrial) => endTrial(hasSucceeded)),
      };
    },
  };
}

function createTrials(): (turn: Turn) => Promise<EndTurn | undefined> {
  /** By group and change. The trials of a group run in the order of its map. */
  const trials = new Map<string, Map<string, Trial>>();
  /** By group and subject. */
  const counts = new Map<string, number>();

  return async ({ host, group, change, subject = '' }) => {
    if (change === undefined) return undefined;
    const ofGroup = getOrAdd(trials, group, () => new Map<string, Trial>());
    const earlier = ofGroup.get(change) ?? [...ofGroup.values()].at(-1);
    const own = createSignal<string | undefined>();

    const countKey = `${group} ${subject}`;
    const count = counts.get(countKey) ?? 0;
    if (!ofGroup.has(change) && count < maxTrials) {
      ofGroup.set(change, own.promise);
      counts.set(countKey, count + 1);
    }

    const failedHost = await earlier;
    if (failedHost === undefined) return (hasSucceeded) => own.resolve(hasSucceeded ? undefined : host);

    own.resolve(failedHost);
    throw refused(`not changed, because a change failed on ${failedHost}`, {
      fix: `correct the error of ${failedHost}, and run again; if only that host has the fault, leave it out with --limit`,
    });
  };
}

/** The roles of several hosts may ensure one group on the same host, where it has only one set of copies. */
function createCopyLocks(): (turn: Turn) => Promise<() => void> {
  const lastUses = new Map<string, Promise<unknown>>();
  return async ({ host, group }) => {
    const key = `${host} ${group}`;
    const previousUse = lastUses.get(key);
    const use = createSignal<void>();
    lastUses.set(key, use.promise);

    await previousUse;
    return () => use.resolve();
  };
}

/** `Promise.withResolvers`, which Node 20 lacks. */
function createSignal<T>(): { readonly promise: Promise<T>; resolve(value: T): void } {
  let settle: ((value: T) => void) | undefined;
  const promise = new Promise<T>((resolve) => {
    settle = resolve;
  });
  return { promise, resolve: (value) => settle?.(value) };
}
