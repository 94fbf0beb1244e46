import { expect, test } from 'vitest';
import { createRetryAdvisor } from '../../../lib/cli/retry.ts';
import { refused, refusedForFindings } from '../../../lib/core/errors.ts';
import type { RunEvent } from '../../../lib/report/events.ts';

/** A play with two roles on a and b, and none on c. */
const play = {
  hosts: [{ name: 'a' }, { name: 'b' }, { name: 'c' }],
  stepsOn: ({ name }: { name: string }) => (name === 'c' ? [] : [{}, {}]),
};

const done = (host: string): RunEvent => ({ type: 'role-end', host, play: 'p', role: 'r', ms: 0, trips: 0, at: 0 });
const failed = (host: string, error = refused('no')): RunEvent => ({ type: 'host-failed', host, error, at: 0 });
const onlyAFails = [failed('a'), done('b'), done('b')];
const finding = refusedForFindings([{ host: 'a', message: 'not ready' }]);

test.each([
  ['the other hosts have finished', {}, onlyAFails, true],
  ['the failure stopped another host', {}, [failed('a'), done('b')], false],
  ['every host failed', {}, ['a', 'b', 'c'].map((host) => failed(host)), false],
  ['another host may have found the fault', {}, [failed('a', finding), done('b'), done('b')], false],
  ['the playbook has a guard', { guard: {} }, onlyAFails, false],
  ['the playbook needs a confirmation', { needsConsent: true }, onlyAFails, false],
  ['with --plan', { plan: {} }, onlyAFails, false],
  ['with --resume', { resumed: {} }, onlyAFails, false],
])('--limit for the failed hosts: %s', (_, run, events, expected) => {
  const advisor = createRetryAdvisor({ plays: [play], ...run });
  for (const event of events) advisor.show(event);
  expect(advisor.canUseLimit()).toBe(expected);
});
