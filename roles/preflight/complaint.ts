import { refused } from '../../lib/index.ts';

/** What is wrong, and what the operator can do about it. */
export interface Complaint {
  readonly what: string;
  readonly fix: string;
}

/** @throws Refused with everything that is wrong at once */
export function refuse(complaints: readonly Complaint[]): void {
  const [first] = complaints;
  if (first === undefined) return;
  if (complaints.length === 1) throw refused(first.what, { fix: first.fix });
  throw refused(`${complaints.length} things are wrong with this host`, {
    said: complaints.map(({ what, fix }) => `${what}\n  → ${fix}`).join('\n'),
    fix: 'correct them all, then run again',
  });
}
