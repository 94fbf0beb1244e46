import { expect, test } from 'vitest';
import { fakeHosts, host, planRole } from '../../../entries/testing.ts';
import { warn } from '../../../lib/core/warning.ts';
import { type Step, tasks } from '../../../lib/index.ts';

const doubtful = tasks('doubtful', async () => warn('a mistake; correct it', 'mistake'));
const correct = tasks('correct', async () => {});

test.each([
  ['planRole', (step: Step) => planRole(step)],
  ['fakeHosts', (step: Step) => fakeHosts({ hosts: [host('a', '192.0.2.1')], state: {} }).run(step, 'a')],
])("%s returns the project's notes of each run, and not those of an earlier one", async (_, run) => {
  expect((await run(doubtful)).notes).toEqual(['a mistake; correct it']);
  expect((await run(correct)).notes).toEqual([]);
  expect((await run(doubtful)).notes).toEqual(['a mistake; correct it']);
});
