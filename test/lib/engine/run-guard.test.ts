import { expect, test } from 'vitest';
import { host } from '../../../entries/testing.ts';
import { refused, unreachable } from '../../../lib/core/errors.ts';
import { withSkipHint } from '../../../lib/engine/run-guard.ts';

const guard = { check: () => Promise.resolve([]), canSkip: ({ name }: { name: string }) => name === 'worker' };
const details = { fix: 'start it' };

test.each([
  ['worker', unreachable('down', details), /^start it; to continue without worker, pass --limit '!worker'/],
  ['leader', unreachable('down', details), /^start it$/],
  ['worker', refused('full', details), /^start it$/],
])('the fix for %s with %s', (name, error, fix) => {
  expect(withSkipHint(error, host(name, '192.0.2.1'), guard).details.fix).toMatch(fix);
});
