import { refused } from '../../lib/index.ts';

/** What is wrong, and what the operator can do about it. */
export interface Complaint {
  readonly what: string;
  readonly mend: string;
}

/** @throws Refused with everything that is wrong at once */
export function refuse(complaints: readonly Complaint[]): void {
  const [first] = complaints;
  if (first === undefined) return;
  if (complaints.length === 1) throw refused(first.what, { mend: first.mend });
  throw refused(`${complaints.length} things are wrong with this host`, {
    said: complaints.map(({ what, mend }) => `${what}\n  → ${mend}`).join('\n'),
    mend: 'correct them all, then run again',
  });
}
