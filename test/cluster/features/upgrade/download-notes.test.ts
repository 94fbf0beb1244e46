import { expect, test } from 'vitest';
import { checkDownloads } from '../../../../cluster/features/upgrade/download-steps.ts';
import { type Step, tasks } from '../../../../lib/index.ts';
import { fakeHosts } from '../../../../lib/testing/test-hosts.ts';
import { fakeDownload } from '../../../support/fake-download.ts';
import { loadFixture } from '../../../support/inventory.ts';

const install = (title: string, apply?: () => Promise<unknown>): Step =>
  tasks(title, ({ ensure }) => ensure(fakeDownload(title, apply)));
const failing = install('runc', () => Promise.reject(new Error('no route')));

test.each<[string, Step[], boolean, boolean]>([
  ['the run has downloaded the file', [install('runc')], false, false],
  ['--check predicts the download', [install('runc')], true, true],
  ['the download has failed', [failing], false, true],
  ['the run has downloaded only another file', [install('helm')], false, true],
  ['the run has downloaded nothing', [], false, true],
])('the note of an unchecked source, if %s', async (_, later, check, isNoted) => {
  const { hosts } = await loadFixture();
  const fake = fakeHosts({ hosts, answer: () => '' });
  const step = tasks('site', async ({ use }) => {
    for (const each of [checkDownloads([install('runc')]), ...later]) await use(each);
  });
  const error = await fake.run(step, 'mn01', { check }).then(() => '', String);
  expect(error).toMatch(later.includes(failing) ? /no route/ : /^$/);
  expect(fake.notes).toEqual(isNoted ? ['the sources of runc cannot be checked yet: curl is not installed'] : []);
});
