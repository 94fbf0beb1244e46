import { type ErrorDetails, type KonvergeError, refused } from '../core/errors.ts';
import { describeVersionChange } from '../core/stored-format.ts';
import type { ResourceChange } from '../engine/context.ts';
import type { Plan, PlannedChange } from './plan-file.ts';

type Expected = Pick<Plan, 'changes' | 'konverge'>;

/** After an update the cause may be konverge and not the host, so the message names both versions. */
function refusal({ konverge }: Expected, message: string, details: Pick<ErrorDetails, 'place'> = {}): KonvergeError {
  const updated = describeVersionChange('the plan', konverge);
  const fix = `${updated === undefined ? 'look at what changed there, then make a new plan' : 'make a new plan with this version'}: --check --out FILE`;
  return refused(updated === undefined ? message : `${message}; ${updated}`, { ...details, fix, touched: false });
}

/** How the hosts differ from the plan, by host: what is planned against what a check finds now. */
export function driftOf(plan: Expected, now: readonly PlannedChange[]): ReadonlyMap<string, KonvergeError> {
  const planned = plan.changes;
  const drift = new Map<string, KonvergeError>();
  const tell = (of: PlannedChange, message: string): void => {
    const place = { host: of.host, role: of.role, resource: nameOf(of) };
    if (!drift.has(of.host)) drift.set(of.host, refusal(plan, message, { place }));
  };
  for (const was of planned) {
    const is = now.find((each) => keyOf(each) === keyOf(was));
    if (is === undefined)
      tell(was, `it has drifted from the plan: planned was ${words(was)}, now there is nothing to change`);
    else if (words(is) !== words(was))
      tell(was, `it has drifted from the plan: planned was ${words(was)}, now it would be ${words(is)}`);
  }
  for (const is of now) {
    if (!planned.some((was) => keyOf(was) === keyOf(is))) {
      tell(is, `it has drifted from the plan: nothing was planned, now it would be ${words(is)}`);
    }
  }
  return drift;
}

/**
 * Lets through what is planned, once for each time it is planned. By resource, not by value: some values exist only when
 * their turn comes (join data). @throws Refused
 */
export function planGuard(plan: Expected): (change: ResourceChange) => void {
  const left = plan.changes.map(keyOf);
  return (change) => {
    const at = left.indexOf(keyOf(change));
    if (at < 0) throw refusal(plan, `${nameOf(change)} is not in the plan, and would be changed`);
    left.splice(at, 1);
  };
}

const nameOf = ({ kind, id }: ResourceChange): string => `${kind} ${id}`;
const keyOf = ({ host, on, role, kind, id }: ResourceChange): string => JSON.stringify([host, on, role, kind, id]);
const words = ({ changes }: PlannedChange): string =>
  changes.map(({ path, from, to }) => `${path} ${from ?? 'absent'} → ${to ?? 'absent'}`).join(', ');
