import type { Change } from '../resources/contract.ts';

const hasValues = ({ from, to }: Change): boolean => from !== undefined || to !== undefined;

/**
 * Whether a change in a plan of an early release is the same as `current`, which may be worded differently. The values
 * must be equal. Only the old placeholder values of edits and commands match a change that now has none.
 */
function isSameChange(planned: Change, current: Change): boolean {
  if (planned.from === current.from && planned.to === current.to) return true;
  return !hasValues(current) && (planned.to === 'as wished' || planned.path === 'command');
}

/** Compares the changes of one resource for a plan that records no konverge version. */
export const matchesLegacyChanges = (planned: readonly Change[], current: readonly Change[]): boolean =>
  planned.length === current.length &&
  planned.every((change, i) => current[i] !== undefined && isSameChange(change, current[i]));
