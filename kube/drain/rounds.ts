// Repeats one stage of a drain until its rules say to continue or to stop.

import { type PollReport, pollUntil, secondsOn } from '../../lib/internal.ts';
import { type Decision, type DrainRules, decideDrain, type Observation, type Timers } from './rules.ts';

export type Decide = (observed: Omit<Observation, 'now'>) => Decision;

interface RoundOptions {
  readonly host: string;
  readonly every: number;
  readonly report?: PollReport;
}

/** Each `round` observes the cluster, calls `decide` and acts. The `timeoutMultiplier` of `host` scales all time limits. */
export function repeatRounds(
  { host, every, report }: RoundOptions,
  rules: DrainRules,
  round: (decide: Decide) => Promise<Decision>,
): Promise<Decision> {
  let timers: Timers | undefined;
  const decide: Decide = (observed) => {
    const decision = decideDrain({ ...observed, now: performance.now() / secondsOn(host, 1000) }, rules, timers);
    timers = decision.timers;
    return decision;
  };

  const isDone = ({ action }: Decision): boolean => action !== 'wait';
  const describe = ({ shortfalls }: Decision): string | undefined => report && shortfalls[0]?.message;
  return pollUntil(() => round(decide), { host, every, isDone, describe, report, seconds: Number.POSITIVE_INFINITY });
}
