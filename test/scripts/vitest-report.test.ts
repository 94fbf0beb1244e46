import { expect, it } from 'vitest';
import { outcomeOf } from '../../scripts/vitest-report.ts';

it('a failed test is listed with the start of its error, without the stack trace', () => {
  const error = 'AssertionError: expected 13 to be 3\n\n    at file:///a.test.ts:4:5\n- code: 3';
  const assertionResults = [
    { fullName: 'passes', status: 'passed', failureMessages: [] },
    { fullName: 'exits', status: 'failed', failureMessages: [error] },
  ];
  expect(outcomeOf({ testResults: [{ name: 'a.test.ts', status: 'failed', message: '', assertionResults }] })).toEqual({
    passed: 1,
    failed: 1,
    failures: ['a.test.ts: exits\n    AssertionError: expected 13 to be 3\n    - code: 3'],
    skipped: [],
  });
});
