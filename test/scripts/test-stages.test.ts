import { expect, test } from 'vitest';
import { runStages, selections } from '../../scripts/test-stages.ts';
import type { Outcome } from '../../scripts/vitest-report.ts';

function summaryOf(...outcomes: readonly Partial<Outcome>[]) {
  let text = '';
  const stages = outcomes.map((outcome) => ({
    title: 'stage',
    run: () => ({ passed: 0, failed: 0, failures: [], skipped: [], ...outcome }),
  }));
  const ok = runStages(stages, (more) => {
    text += more;
  });
  return { ok, summary: text.replaceAll('\n── stage\n', '') };
}

test('`npm test` is `npm run check` followed by the lab', () => {
  expect(selections.get('all')).toEqual(['check', 'lab'].flatMap((name) => selections.get(name)));
});

test('skipped tests are listed and do not fail the run', () => {
  expect(summaryOf({ passed: 2 }, { passed: 1, skipped: ['a.test.ts: x'] })).toEqual({
    ok: true,
    summary: '\nskipped:\n  a.test.ts: x\n\n3 passed, 0 failed\n',
  });
});

test('a failed stage fails the run, and later stages still run', () => {
  expect(summaryOf({ failed: 1, failures: ['npm run lint'] }, { passed: 4 })).toEqual({
    ok: false,
    summary: '\nfailed:\n  npm run lint\n\n4 passed, 1 failed\n',
  });
});
