// Lets the first host that needs a change make it alone. The others wait, and are refused if it fails. `serial` cannot do
// this, because its first host may need no change.

import { type Context, refused } from '../lib/index.ts';
import { runState } from '../lib/internal.ts';
import { auxiliaryStep } from './one-shot.ts';

/** Resolves to the host on which this trial, or an earlier one, has failed. */
type Trial = Promise<string | undefined>;

/** Trials of different changes run in the order of this map. */
const trialsOfRun = runState(() => new Map<string, Trial>());

export type EndTurn = (hasSucceeded: boolean) => void;

/**
 * Waits until the host may make the change. Call it only within `apply`, and always call the function that it returns.
 * @param change - the same text on all hosts that make the same change
 * @throws Refused if a trial has failed
 */
export async function takeTurn(host: string, change: string): Promise<EndTurn> {
  const trials = trialsOfRun();
  const earlier = trials.get(change) ?? [...trials.values()].at(-1);
  let finish: ((failedHost: string | undefined) => void) | undefined;
  if (!trials.has(change)) {
    const trial: Trial = new Promise((resolve) => {
      finish = resolve;
    });
    trials.set(change, trial);
  }
  const failedHost = await earlier;
  // The host that has failed may try again.
  if (failedHost === undefined || failedHost === host)
    return (hasSucceeded) => finish?.(hasSucceeded ? undefined : host);
  finish?.(failedHost);
  throw refused(`not changed, because a change failed on ${failedHost}`, {
    fix: `correct the error of ${failedHost}, and run again`,
  });
}

/** `takeTurn` for a part of a role. */
export async function withCanary(
  { ensure }: Pick<Context, 'ensure'>,
  change: string,
  action: () => Promise<void>,
): Promise<void> {
  let endTurn: EndTurn | undefined;
  const turn = auxiliaryStep('wait', 'no other node is trying the change', async ({ host }) => {
    endTurn ??= await takeTurn(host, change);
  });
  try {
    await ensure(turn);
    await action();
    endTurn?.(true);
  } catch (error) {
    endTurn?.(false);
    throw error;
  }
}
