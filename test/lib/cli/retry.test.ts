import { expect, test } from 'vitest';
import { createRetryAdvisor } from '../../../lib/cli/retry.ts';
import { refused, refusedForFindings } from '../../../lib/core/errors.ts';
import { createWorkTracker } from '../../../lib/engine/remaining-work.ts';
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
  ['the other hosts have finished', {}, onlyAFails, ['a']],
  ['the failure stopped another host', {}, [failed('a'), done('b')], ['a', 'b']],
  ['every host failed', {}, ['a', 'b', 'c'].map((host) => failed(host)), undefined],
  ['no host failed', {}, [done('b')], undefined],
  ['another host may have found the fault', {}, [failed('a', finding), done('b'), done('b')], undefined],
  ['the playbook has a guard', { guard: {} }, onlyAFails, undefined],
  ['the playbook needs a confirmation', { needsConsent: true }, onlyAFails, undefined],
  ['with --plan', { plan: {} }, onlyAFails, undefined],
  ['with --out', { flags: { out: 'plan.json' } }, onlyAFails, undefined],
  ['with --resume', { resumed: {} }, onlyAFails, undefined],
])('the hosts of the --limit hint: %s', (_, run, events, expected) => {
  const work = createWorkTracker([play]);
  const advisor = createRetryAdvisor({ flags: {}, ...run }, work);
  for (const event of events) for (const view of [work, advisor]) view.show(event);
  expect(advisor.limit(undefined)).toEqual(expected);
});
