import { expect, test } from 'vitest';
import { konvergeVersion } from '../../../lib/core/package-version.ts';
import { createStepFingerprinter } from '../../../lib/state/fingerprint.ts';
import { findRemainingWork } from '../../../lib/state/resume.ts';

const shared = { inventory: [], code: '' };
const host = { name: 'web1' };
const step = (role: string, prepared = {}) => ({ role, prepared: { vars: {}, ...prepared } });

/** Returns the roles that `--resume` runs. Each step has a play of its own. */
function listResumed(steps, completed: readonly string[]) {
  const fingerprint = createStepFingerprinter('salt', shared);
  const plays = steps.map((each) => ({ title: each.role, hosts: [host], stepsOn: () => [each] }));
  const done = steps
    .filter(({ role }) => completed.includes(role))
    .map((each) => ({ host: host.name, play: each.role, role: each.role, nth: 0, inputs: fingerprint(each) }));
  const remaining = findRemainingWork(plays, { salt: 'salt', version: konvergeVersion, done }, shared);
  return remaining.plays.flatMap((play) => play.stepsOn(host).map(({ role }) => role));
}

test('the roles after a declined one run again, because it may undo their work', () => {
  const steps = [step('earlier'), step('declined'), step('later')];
  expect(listResumed(steps, ['earlier', 'later'])).toEqual(['declined', 'later']);
});

test("so do the roles after another program's step, which always runs again", () => {
  const steps = [step('earlier'), step('ansible', { action: {} }), step('later'), step('failed')];
  expect(listResumed(steps, ['earlier', 'ansible', 'later'])).toEqual(['ansible', 'later', 'failed']);
});
