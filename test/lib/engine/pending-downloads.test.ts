import { expect, test } from 'vitest';
import { listPendingDownloads } from '../../../lib/engine/pending-downloads.ts';
import { type Step, tasks } from '../../../lib/index.ts';
import { host } from '../../../lib/testing/hosts.ts';
import { fakeHosts } from '../../../lib/testing/test-hosts.ts';
import { fakeDownload } from '../../support/fake-download.ts';

async function listTitles(step: Step): Promise<readonly string[]> {
  let titles: readonly string[] = [];
  const lister = tasks('list', async (context) => {
    const prepare = () => step.prepare(context.host, context.inventory);
    const downloads = await listPendingDownloads(context, { dir: step.dir, prepare });
    titles = downloads.map(({ title }) => title);
    await context.ensure(downloads.map((download) => download.staged()));
  });
  await fakeHosts({ hosts: [host('web1', '192.0.2.31')], answer: () => '' }).run(lister, 'web1');
  return titles;
}

test('no code of a role runs after its first download, not even catch or finally', async () => {
  const reached: string[] = [];
  const step = tasks('app', async ({ ensure }) => {
    try {
      await ensure(fakeDownload('first'));
      reached.push('try');
    } catch {
      reached.push('catch');
      await ensure(fakeDownload('fallback'));
    } finally {
      reached.push('finally');
    }
  });
  expect(await listTitles(step)).toEqual(['first']);
  expect(reached).toEqual([]);
});

test('a role continues after the download of a role that it uses', async () => {
  const step = tasks('app', async ({ ensure, use }) => {
    await use(tasks('runtime', (used) => used.ensure(fakeDownload('runtime'))));
    await ensure(fakeDownload('app'));
  });
  expect(await listTitles(step)).toEqual(['runtime', 'app']);
});
