import type { HostFacts, scopes } from '../facts.ts';

export interface Verdict {
  readonly status: 'pass' | 'fail' | 'not-applicable';
  readonly reason: string;
  /** Set if the control fails because a fact could not be read. No exception covers that. */
  readonly unverified?: true;
  /** Why the failure is accepted. */
  readonly exception?: string;
}

export type Test = (facts: HostFacts) => Verdict;

export interface Control {
  /** The number of the control in the benchmark. */
  readonly id: string;
  readonly title: string;
  /** False for a control that the benchmark assesses manually. */
  readonly automated: boolean;
  readonly scope: keyof typeof scopes;
  readonly test: Test;
}

export type Row = readonly [id: string, title: string, test: Test, assessment?: 'manual'];

export const defineControls = (scope: Control['scope'], rows: readonly Row[]): readonly Control[] =>
  rows.map(([id, title, test, assessment]) => ({ id, title, automated: assessment === undefined, scope, test }));

export const passIf = (isMet: boolean, reason: string): Verdict => ({ status: isMet ? 'pass' : 'fail', reason });
export const notApplicable = (reason: string): Verdict => ({ status: 'not-applicable', reason });
export const unverified = (reason: string): Verdict => ({ status: 'fail', reason, unverified: true });
