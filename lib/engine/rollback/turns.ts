// Lets the first host that needs a change make it alone. The others wait, and are refused if it fails. `serial` cannot do
// this, because its first host may need no change.

import { type KonvergeError, refused } from '../../core/errors.ts';
import type { HostOrder } from './host-order.ts';

/** For each subject. Values that differ on every host would otherwise change one host at a time. */
const maxTrials = 3;

export interface Turn {
  readonly host: string;
  /** The name of the `withRollback`. */
  readonly group: string;
  /** The same text on all hosts that make the same change. Undefined for a first installation, which needs no trial. */
  readonly change: string | undefined;
  /** What the change sets, without the values. */
  readonly subject?: string;
}

/** `untried`: the host has failed for a reason of its own, so the next one tries the change. */
export type TurnResult = 'passed' | 'failed' | 'untried';

export type EndTurn = (result: TurnResult) => void;

/** The turns of one execution of a role. */
export interface RoleTurns {
  readonly role: string;
  /** Returns the position of the role's next group in the playbook. */
  nextPosition(): string;
  /** Waits until the host may make the change. Always call the result. @throws Refused if a trial has failed */
  take(turn: Turn): Promise<EndTurn>;
  /** Reports that a host has no unconfirmed change of the group any more. */
  confirm(host: string, stateNames: readonly string[]): void;
  /** Reports that the group has failed on a host, also without a turn. */
  reject(host: string, stateNames: readonly string[]): void;
  /** Ends the trials that have failed. If the role has caught the failure, the other hosts go on, and can catch it too. */
  finish(hasSucceeded: boolean): void;
}

export interface Turns {
  readonly order: HostOrder;
  startRole(host: string, role: string): RoleTurns;
}

export function createTurns(order: HostOrder): Turns {
  const { needsTrial, waitForTrial } = createTrials(() => order.notify());
  const waitForCopies = createCopyLocks();

  function startRole(host: string, role: string): RoleTurns {
    const failedTrials: EndTurn[] = [];
    let groups = 0;

    async function waitForOthers(turn: Turn): Promise<EndTurn | undefined> {
      // Others may be waiting for this role, so its fallback must not wait for them.
      if (turn.change === undefined || failedTrials.length > 0) return undefined;

      const trial = { ...turn, change: turn.change };
      const failedHost = await order.waitForUnconfirmed({ host, role }, turn, () => needsTrial(trial));
      if (failedHost !== undefined) throw refusal(failedHost);
      return waitForTrial(trial);
    }

    return {
      role,
      nextPosition: () => `${order.positionOf(host)} ${role} ${groups++}`,
      async take(turn) {
        const endTrial = await waitForOthers(turn);
        const releaseCopies = await waitForCopies(turn);
        return (result) => {
          releaseCopies();
          if (result !== 'failed') endTrial?.(result);
          else if (endTrial !== undefined) failedTrials.push(endTrial);
        };
      },
      confirm: (target, names) => order.confirm(target, names),
      reject: (target, names) => order.reject(target, names),
      finish: (hasSucceeded) => failedTrials.forEach((endTrial) => endTrial(hasSucceeded ? 'passed' : 'failed')),
    };
  }

  return { order, startRole };
}

const refusal = (failedHost: string): KonvergeError =>
  refused(`not changed, because a change failed on ${failedHost}`, {
    fix: `correct the error of ${failedHost}, and run again; if only that host has the fault, go on without it: --limit '!${failedHost}'`,
  });

/** The trials of one group, which run one at a time. */
interface Trials {
  readonly passed: Set<string>;
  /** The number of passed trials, by subject. */
  readonly counts: Map<string, number>;
  running?: Promise<void> | undefined;
  failedHost?: string;
}

type Trial = Turn & { readonly change: string };

interface TrialQueue {
  readonly needsTrial: (trial: Trial) => boolean;
  /** Returns undefined if the change needs no further trial. */
  readonly waitForTrial: (trial: Trial) => Promise<EndTurn | undefined>;
}

function createTrials(onPassed: () => void): TrialQueue {
  const byGroup = new Map<string, Trials>();
  const trialsOf = (group: string): Trials =>
    byGroup.getOrInsertComputed(group, (): Trials => ({ passed: new Set(), counts: new Map() }));

  function needsTrial({ group, change, subject = '' }: Trial): boolean {
    const { passed, counts } = trialsOf(group);
    return !passed.has(change) && counts.get(subject) !== maxTrials;
  }

  async function waitForTrial(trial: Trial): Promise<EndTurn | undefined> {
    const { host, group, change, subject = '' } = trial;
    const trials = trialsOf(group);
    while (trials.running !== undefined && !trials.passed.has(change)) await trials.running;

    if (trials.passed.has(change)) return undefined;
    if (trials.failedHost !== undefined) throw refusal(trials.failedHost);
    if (!needsTrial(trial)) return undefined;

    const end = Promise.withResolvers<void>();
    trials.running = end.promise;
    return (result) => {
      if (result === 'failed') trials.failedHost = host;
      if (result === 'passed') {
        trials.passed.add(change);
        trials.counts.set(subject, (trials.counts.get(subject) ?? 0) + 1);
        onPassed();
      }
      trials.running = undefined;
      end.resolve();
    };
  }

  return { needsTrial, waitForTrial };
}

/** The roles of several hosts may ensure one group on the same host, where it has only one set of copies. */
function createCopyLocks(): (turn: Turn) => Promise<() => void> {
  const lastUses = new Map<string, Promise<void>>();
  return async ({ host, group }) => {
    const key = `${host} ${group}`;
    const previousUse = lastUses.get(key);
    const use = Promise.withResolvers<void>();
    lastUses.set(key, use.promise);

    await previousUse;
    return use.resolve;
  };
}
