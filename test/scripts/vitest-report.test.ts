import { expect, it } from 'vitest';
import { outcomeOf } from '../../scripts/vitest-report.ts';

it('a failed test is listed with its error, without the stack trace', () => {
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

it('a long error keeps its start and its end', () => {
  const lines = Array.from({ length: 100 }, (_, i) => `line ${i + 1}`);
  const assertionResults = [{ fullName: 'exits', status: 'failed', failureMessages: [lines.join('\n')] }];
  const { failures } = outcomeOf({
    testResults: [{ name: 'a.test.ts', status: 'failed', message: '', assertionResults }],
  });
  expect(failures[0]?.split('\n    ').slice(1)).toEqual([...lines.slice(0, 6), '[64 more lines]', ...lines.slice(70)]);
});
