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

export interface Turns {
  /** Waits until the host may make the change. Always call the result. @throws Refused if a trial has failed */
  take(turn: Turn): Promise<EndTurn>;
}

export function createTurns(): Turns {
  /** By group and change. The trials of a group run in the order of its map. */
  const trials = new Map<string, Map<string, Trial>>();
  /** By group and subject. */
  const trialCounts = new Map<string, number>();
  /** The roles of several hosts may ensure one group on the same host, where it has only one set of copies. */
  const lastUses = new Map<string, Promise<unknown>>();

  async function waitForTrial({ host, group, change, subject = '' }: Turn): Promise<EndTurn | undefined> {
    if (change === undefined) return undefined;
    const ofGroup = getOrAdd(trials, group, () => new Map<string, Trial>());
    const earlier = ofGroup.get(change) ?? [...ofGroup.values()].at(-1);
    const own = createSignal<string | undefined>();

    const countKey = `${group} ${subject}`;
    const count = trialCounts.get(countKey) ?? 0;
    if (!ofGroup.has(change) && count < maxTrials) {
      ofGroup.set(change, own.promise);
      trialCounts.set(countKey, count + 1);
    }

    // The host that has failed may try again.
    const failedHost = await earlier;
    if (failedHost === undefined || failedHost === host)
      return (hasSucceeded) => own.resolve(hasSucceeded ? undefined : host);

    own.resolve(failedHost);
    throw refused(`not changed, because a change failed on ${failedHost}`, {
      fix: `correct the error of ${failedHost}, and run again; if only that host has the fault, leave it out with --limit`,
    });
  }

  return {
    async take(turn) {
      const endTrial = await waitForTrial(turn);

      const key = `${turn.host} ${turn.group}`;
      const previousUse = lastUses.get(key);
      const use = createSignal<void>();
      lastUses.set(key, use.promise);
      await previousUse;

      return (hasSucceeded) => {
        use.resolve();
        endTrial?.(hasSucceeded);
      };
    },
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
