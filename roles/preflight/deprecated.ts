import { assertNoProblems } from '../../lib/internal.ts';

/** @deprecated Use `Diagnostic` from 'konverge'. */
export interface Complaint {
  readonly what: string;
  readonly mend: string;
}

/** @deprecated Throw `refused` from 'konverge'. */
export function refuse(complaints: readonly Complaint[]): void {
  assertNoProblems(complaints.map(({ what, mend }) => ({ message: what, fix: mend })));
}
